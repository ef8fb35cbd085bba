/** Programs and nodes with real links, over connections whose frames the test moves. */
import type { Link, LinkSetup } from "@skein/kernel";
import { type ByteStream, createStreamTransport } from "@skein/transport";
import type { RunLink } from "./calls-run.js";
import { SimulatedCluster } from "./simulated-cluster.js";
import { SimulatedWire } from "./simulated-wire.js";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** The link between a program and a node. */
export class WiredLink extends SimulatedWire implements RunLink {
	/**
	 * True after one frame was lost, repeated or swapped with another. This happens only once, so that two faults
	 * cannot cancel each other out.
	 */
	isSpoiled = false;
	/** The errors with which its ends were closed. */
	readonly errors: Error[] = [];
	/** True after a frame to the node may have been lost. The node notices this with the next frame. */
	#isLossy = false;

	get isQuiet(): boolean {
		return this.ends[1].isEmpty && !this.#isLossy;
	}

	to(max: number): void {
		this.ends[1].arrive(max);
	}

	fro(max: number): void {
		this.ends[0].arrive(max);
	}

	spoil(how: number): boolean {
		if (this.isSpoiled) return false;
		const end = this.ends[how % 2]!;
		this.isSpoiled = end.spoil((["lose", "double", "swap"] as const)[how % 3]!, how);
		if (this.isSpoiled && end === this.ends[1]) this.#isLossy = true;
		return this.isSpoiled;
	}

	/** Lets everything that is on its way arrive. */
	async settle(): Promise<void> {
		await turn();
		for (const end of this.ends) end.arrive(Number.POSITIVE_INFINITY);
		await turn();
	}
}

export class WiredCluster extends SimulatedCluster {
	/** Every connection that was ever created. */
	readonly wires: WiredLink[] = [];

	protected override async connect(dialling: LinkSetup, listening: LinkSetup): Promise<readonly [Link, Link]> {
		const wire = new WiredLink();
		let accept: (link: Link) => void = () => undefined;
		const accepted = new Promise<Link>((resolve) => {
			accept = resolve;
		});
		let welcome: (stream: ByteStream) => void = () => undefined;
		const transport = createStreamTransport({
			scheme: "simulated",
			clock: this.clock,
			connect: async () => wire.ends[0],
			listen: async (address, onStream) => {
				welcome = onStream;
				return { address, close: async () => undefined };
			},
		});
		await transport.listen("simulated://", listening, (link) => accept(link));
		const dialled = transport.dial("simulated://", dialling);
		welcome(wire.ends[1]);
		for (let i = 0; i < 3; i += 1) await wire.settle();
		const ends = await Promise.all([dialled, accepted]);
		for (const link of ends) {
			void link.closed.then(({ error }) => {
				if (error !== undefined) wire.errors.push(error);
			});
		}
		this.wires.push(wire);
		return ends;
	}
}
