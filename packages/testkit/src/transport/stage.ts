/** Two nodes and the connection between them, for one case. */
import {
	type ControlMessage,
	type Link,
	type LinkHandlers,
	type LinkSetup,
	type Listener,
	realClock,
	type Transport,
} from "@skein/kernel";
import { createSampleSetup, readFrames, type SampleSetup, type SeenFrame } from "./samples.js";
import type { TransportCapabilities, TransportCase, TransportHarness, TransportSuiteOptions } from "./suite-options.js";

export interface Server {
	readonly listener: Listener;
	readonly links: readonly Link[];
	/** The next link that the listener gets. */
	next(): Promise<Link>;
}

export interface Pair {
	/** The link of the node that dialled. */
	readonly near: Link;
	/** The link of the node that listened. */
	readonly far: Link;
	readonly server: Server;
}

export interface Stage {
	readonly harness: TransportHarness;
	readonly transport: Transport;
	readonly stepTimeout: number;
	/** The number of writes to streams so far. */
	writes(): number;
	/** Listens as a node with this name. */
	open(name: string, setup?: SampleSetup, uri?: string): Promise<Server>;
	dial(uri: string, setup: LinkSetup): Promise<Link>;
	/** Two linked nodes, `near` and `far`. */
	pair(near?: SampleSetup, far?: SampleSetup): Promise<Pair>;
	recorder(): Recorder;
	/** Fails with `what` instead of waiting forever. */
	within<T>(what: string, promise: Promise<T>): Promise<T>;
}

const STEP_TIMEOUT_MS = 10_000;

export interface CaseText {
	readonly name: string;
	readonly needs?: keyof TransportCapabilities;
}

/** Creates a case from what it does on a stage. Whatever the case leaves open is closed afterwards. */
export function createCase(text: CaseText | string, act: (stage: Stage) => Promise<void>): TransportCase {
	const head = typeof text === "string" ? { name: text } : text;
	return {
		...head,
		async run(options: TransportSuiteOptions) {
			const cleanups: (() => unknown)[] = [];
			let writes = 0;
			const harness = options.make(() => {
				writes += 1;
			});
			const resources = { harness, cleanups, writes: () => writes };
			try {
				await act(createStage(options.stepTimeout ?? STEP_TIMEOUT_MS, resources));
			} finally {
				const swept = Promise.all(cleanups.map((clean) => clean()));
				await within(options.stepTimeout ?? STEP_TIMEOUT_MS, "closing", swept).catch(() => {});
			}
		},
	};
}

interface Resources {
	readonly harness: TransportHarness;
	readonly cleanups: (() => unknown)[];
	writes(): number;
}

function createStage(stepTimeout: number, { harness, cleanups, writes }: Resources): Stage {
	const { transport } = harness;
	const keep = (link: Link): Link => {
		cleanups.push(() => link.close());
		return link;
	};
	const stage: Stage = {
		harness,
		writes,
		transport,
		stepTimeout,
		recorder: () => createRecorder(stepTimeout),
		within: (what, promise) => within(stepTimeout, what, promise),
		dial: async (uri, setup) => keep(await within(stepTimeout, `dial ${uri}`, transport.dial(uri, setup))),
		async open(name, setup, uri = harness.address()) {
			const links: Link[] = [];
			const waiting: ((link: Link) => void)[] = [];
			const onLink = (link: Link) => {
				links.push(keep(link));
				waiting.shift()?.(link);
			};
			const opened = transport.listen(uri, createSampleSetup(name, setup), onLink);
			const listener = await within(stepTimeout, `listen ${uri}`, opened);
			cleanups.push(() => listener.close());
			const next = () => within(stepTimeout, "a link", new Promise<Link>((resolve) => waiting.push(resolve)));
			return { listener, links, next };
		},
		async pair(near, far) {
			const server = await stage.open("far", far);
			const arrival = server.next();
			const link = await stage.dial(server.listener.address, createSampleSetup("near", near));
			return { near: link, far: await arrival, server };
		},
	};
	return stage;
}

export type SeenEvent =
	| { readonly what: "frame"; readonly frame: SeenFrame }
	| { readonly what: "control"; readonly message: ControlMessage }
	| { readonly what: "all sent" };

/** The handlers of a link, which write a log that a case can wait for. */
export interface Recorder extends LinkHandlers {
	readonly events: readonly SeenEvent[];
	readonly frames: readonly SeenFrame[];
	readonly controls: readonly ControlMessage[];
	readonly timesAllSent: number;
	/** Resolves when `condition` is true. It is checked after each event. */
	until(what: string, condition: () => boolean): Promise<void>;
}

function createRecorder(stepTimeout: number): Recorder {
	const events: SeenEvent[] = [];
	const frames: SeenFrame[] = [];
	const controls: ControlMessage[] = [];
	let timesAllSent = 0;
	let check = (): void => {};
	return {
		events,
		frames,
		controls,
		get timesAllSent() {
			return timesAllSent;
		},
		onFrames(bytes, start, end) {
			for (const frame of readFrames(bytes, start, end)) {
				frames.push(frame);
				events.push({ what: "frame", frame });
			}
			// The bytes are valid only until this returns. A transport that still needs them must have a copy.
			bytes.fill(0xee, start, end);
			check();
		},
		onControl(message) {
			controls.push(message);
			events.push({ what: "control", message });
			check();
		},
		onAllSent() {
			timesAllSent += 1;
			events.push({ what: "all sent" });
			check();
		},
		until(what, condition) {
			const promise = new Promise<void>((resolve) => {
				check = () => condition() && resolve();
				check();
			});
			return within(stepTimeout, what, promise).catch((error: Error) => {
				const seen = `${frames.length} frames, ${controls.length} control messages, all sent ${timesAllSent} times`;
				throw new Error(`${error.message}; seen: ${seen}`);
			});
		},
	};
}

/** Turns an endless wait into an error that says what was waited for. */
export function within<T>(stepTimeout: number, what: string, promise: Promise<T>): Promise<T> {
	return new Promise((resolve, reject) => {
		const timer = realClock.schedule(stepTimeout, () => reject(new Error(`${what}: not within ${stepTimeout} ms`)));
		promise.then(resolve, reject).finally(() => timer.cancel());
	});
}
