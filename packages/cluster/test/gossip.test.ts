import { createMembership, type Membership, type MembershipOptions } from "@skein/cluster";
import { type Link, type MemberUpdate, type NodeView, SkeinError } from "@skein/kernel";
import { createVirtualClock, type VirtualClock } from "@skein/testkit";
import { describe, expect, it } from "vitest";
import { type FakeLink, linkTo } from "./fake-link.js";

const SELF: NodeView = {
	name: "self",
	labels: {},
	taints: [],
	capacity: {},
	threads: 1,
	free: {},
	running: 0,
	draining: false,
};

interface Bench {
	readonly membership: Membership;
	readonly clock: VirtualClock;
	readonly dialled: string[];
	readonly unreachable: string[];
	readonly answers: Map<string, () => Promise<Link>>;
	/** Lets time pass in small steps, and lets everything happen that follows. */
	pass(milliseconds: number): Promise<void>;
}

function setUp(options: Partial<MembershipOptions> = {}): Bench {
	const clock = createVirtualClock();
	const dialled: string[] = [];
	const unreachable: string[] = [];
	const answers = new Map<string, () => Promise<Link>>();
	const membership = createMembership({
		self: SELF,
		instance: "self-first",
		address: () => "memory://self",
		fits: () => true,
		seeds: [],
		async dial(uri) {
			dialled.push(uri);
			const answer = answers.get(uri);
			if (answer === undefined) throw new Error("nobody listens");
			return answer();
		},
		onLink: () => undefined,
		onLinkClosed: () => undefined,
		onChange: () => undefined,
		onUnreachable: ({ address }, error) => unreachable.push(`${address}: ${(error as Error).message}`),
		clock,
		random: { next: () => 0.5 },
		...options,
	});
	const pass = async (milliseconds: number): Promise<void> => {
		for (const end = clock.now() + milliseconds; clock.now() < end;) {
			await turn();
			clock.step(end);
		}
		await turn();
	};
	return { membership, clock, dialled, unreachable, answers, pass };
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const member = (name: string, instance = `${name}-first`): MemberUpdate => ({
	instance,
	name,
	address: `memory://${name}`,
});
const talker = (name: string, over = {}): FakeLink => linkTo(name, { tellsMembers: true, ...over });
const announced = (link: FakeLink): string[][] =>
	link.sent.flatMap((one) => (one.kind === "members" ? [one.members.map(({ name }) => name)] : []));
const tell = (membership: Membership, from: string, ...members: MemberUpdate[]): void =>
	membership.receive(membership.find(from)!, { kind: "members", members });

describe("a node with one address", () => {
	it("has met all that the node there knows when it has joined (W119)", async () => {
		const { membership, answers, dialled } = setUp({ seeds: ["memory://a"] });
		for (const name of ["a", "b", "c"]) answers.set(`memory://${name}`, async () => talker(name));
		const joined = membership.join();
		await turn();
		tell(membership, "a", member("b"), member("c"), member("self"));
		await turn();
		for (const name of ["b", "c"]) tell(membership, name, member("a"), member("b"), member("c"));
		await joined;
		expect(membership.peers().map(({ name }) => name)).toEqual(["a", "b", "c"]);
		expect(dialled).toEqual(["memory://a", "memory://b", "memory://c"]);
	});

	it("does so as well when that was reported before the link had an owner", async () => {
		const { membership, answers } = setUp({
			seeds: ["memory://a"],
			onLink: (_link, { name }) => tell(membership, name, ...(name === "a" ? [member("b")] : [])),
		});
		for (const name of ["a", "b"]) answers.set(`memory://${name}`, async () => talker(name));
		await membership.join();
		expect(membership.peers().map(({ name }) => name)).toEqual(["a", "b"]);
	});

	it("does not wait for a node older than 0.2.0, which announces no peers (W120)", async () => {
		const { membership, answers } = setUp({ seeds: ["memory://a"] });
		const old = linkTo("a");
		answers.set("memory://a", async () => old);
		await membership.join();
		expect(old.sent).toEqual([]);
	});
});

describe("a node notifies its peers", () => {
	it("of all others over a new link, and of later nodes in one batch (G1) (W118)", async () => {
		const { membership, pass } = setUp();
		const [a, b, c, program] = [talker("a"), talker("b"), talker("c"), talker("program", { address: "" })];
		membership.accept(a);
		await pass(1_000);
		expect(announced(a)).toEqual([[]]);
		for (const link of [program, b, c]) membership.accept(link);
		expect([announced(program), announced(b), announced(c)]).toEqual([[["a"]], [["a"]], [["a", "b"]]]);
		await pass(1_000);
		expect([announced(a), announced(program)]).toEqual([
			[[], ["b", "c"]],
			[["a"], ["b", "c"]],
		]);
	});

	it("of nobody when it is a program, which may call nodes of two clusters (G4) (W118)", async () => {
		const { membership, pass } = setUp({ address: () => "" });
		const nodes = [talker("a"), talker("b")];
		for (const link of nodes) membership.accept(link);
		await pass(1_000);
		expect(nodes.map(announced)).toEqual([[], []]);
	});

	it("in messages that fit the frame limit of the peer (W118)", () => {
		const { membership } = setUp();
		for (let number = 0; number < 100; number += 1) membership.accept(linkTo(`node-${number}`));
		const link = talker("a", { maxFrame: 4_096 });
		membership.accept(link);
		expect(announced(link).length).toBeGreaterThan(5);
		expect(announced(link).flat()).toHaveLength(100);
		for (const message of link.sent) expect(JSON.stringify(message).length).toBeLessThan(2_048);
	});
});

describe("a node that others announce", () => {
	it("is left to dial itself when it came later, and is dialled when it does not (G2) (W119)", async () => {
		const { membership, answers, dialled, pass } = setUp();
		membership.accept(talker("a"));
		for (const name of ["b", "c"]) answers.set(`memory://${name}`, async () => talker(name));
		tell(membership, "a", member("b"), member("c"));
		await pass(500);
		expect(dialled).toEqual([]);
		membership.accept(talker("b"));
		await pass(2_000);
		expect(dialled).toEqual(["memory://c"]);
	});

	it("is dialled at once by a program, which nobody can dial (G2) (W119)", async () => {
		const { membership, dialled } = setUp({ address: () => "" });
		membership.accept(talker("a"));
		tell(membership, "a", member("b"));
		expect(dialled).toEqual(["memory://b"]);
	});

	it("and cannot be reached is dialled ever more rarely, not forever, and the program is warned once (G3) (W122)", async () => {
		const { membership, dialled, unreachable, pass } = setUp({ address: () => "" });
		membership.accept(talker("a"));
		tell(membership, "a", member("b"));
		await pass(60_000);
		expect(unreachable).toEqual(["memory://b: nobody listens"]);
		expect(dialled.length).toBeLessThan(15);
		tell(membership, "a", member("b"));
		await pass(3 * 86_400_000);
		expect(dialled.length).toBeLessThanOrEqual(115);
		const before = dialled.length;
		await pass(86_400_000);
		expect(dialled.length).toBe(before);
		tell(membership, "a", member("b"));
		await pass(60_000);
		expect(unreachable).toHaveLength(1);
	});

	it("and has ended is not called unreachable, although others announced it for a while (G3)", async () => {
		const { membership, unreachable, pass } = setUp();
		membership.accept(talker("a"));
		const link = talker("b");
		membership.accept(link);
		link.end(new Error("the connection was reset"));
		await pass(100);
		tell(membership, "a", member("b"));
		await pass(60_000);
		expect(unreachable).toEqual([]);
	});

	it("is left at once when another node responds there (W121)", async () => {
		const { membership, answers, dialled, unreachable, pass } = setUp({ address: () => "" });
		const stranger = linkTo("stranger");
		answers.set("memory://b", async () => stranger);
		membership.accept(talker("a"));
		tell(membership, "a", member("b"));
		await pass(600_000);
		expect(membership.peers().map(({ name }) => name)).toEqual(["a"]);
		expect([dialled.length, stranger.closeAsked]).toEqual([1, true]);
		expect(unreachable).toEqual(["memory://b: the node at that address is stranger"]);
	});

	it("is not dialled at an address that means another node here", async () => {
		const { membership, dialled, pass } = setUp({ mayDial: (uri) => uri !== "memory://b" });
		membership.accept(talker("a"));
		tell(membership, "a", member("b"), member("c"));
		await pass(2_000);
		expect(new Set(dialled)).toEqual(new Set(["memory://c"]));
		const program = setUp({ address: () => "", mayDial: () => false });
		program.membership.accept(talker("a"));
		for (let times = 0; times < 3; times += 1) tell(program.membership, "a", member("b"));
		expect(program.unreachable).toEqual(["memory://b: that address is only reachable from its own machine or server"]);
	});

	it("is dialled again when its link was lost, even after it was started again, but not when it left (W123)", async () => {
		const { membership, answers, dialled, pass } = setUp({ address: () => "" });
		const links = [linkTo("b"), linkTo("b", { instance: "b-second" })];
		answers.set("memory://b", async () => links[dialled.length - 1]!);
		membership.accept(talker("a"));
		tell(membership, "a", member("b"));
		await turn();
		links[0]!.end(new Error("lost"));
		await pass(1_000);
		expect(membership.find("b")?.instance).toBe("b-second");
		links[1]!.end();
		await pass(600_000);
		expect(dialled).toHaveLength(2);
	});
});

describe("a node whose end nobody reports", () => {
	/** Links to a node that describes itself, as nodes do since 0.2.0. */
	function linkToB({ membership }: Bench): FakeLink {
		const link = talker("b", { dialsLate: true });
		membership.accept(link);
		tell(membership, "b", { ...member("b"), node: link.peer.node, status: "alive", incarnation: 1 });
		return link;
	}
	const instances = ({ membership }: Bench): string[] =>
		membership.members().map(({ name, instance }) => `${name} ${instance}`);

	it.each([
		["node", "memory://self"],
		["program", ""],
	])("is removed by a %s if it closed its link and does not respond (U1) (W123)", async (_, address) => {
		const bench = setUp({ address: () => address });
		linkToB(bench).end();
		await turn();
		expect(bench.membership.find("b")?.silent).toBe(true);
		await bench.pass(3_000);
		expect(instances(bench)).toEqual([]);
	});

	it("is not suspected if it closed its link and responds (U1) (W123)", async () => {
		const events: string[] = [];
		const bench = setUp({ onEvent: ({ kind }) => events.push(kind) });
		bench.answers.set("memory://b", async () => talker("b", { dialsLate: true }));
		linkToB(bench).end();
		await bench.pass(60_000);
		expect([bench.membership.peers().length, events]).toEqual([1, ["joined"]]);
	});

	it("gives its name to the instance that responds at its address (U2)", async () => {
		const bench = setUp();
		const { membership, answers, pass } = bench;
		membership.accept(talker("a", { dialsLate: true }));
		const link = linkToB(bench);
		link.end(new SkeinError("SKEIN_LINK_TIMEOUT", "no answer"));
		await turn();
		// It refutes the suspicion through the other node, and then restarts.
		tell(membership, "a", { ...member("b"), node: link.peer.node, status: "alive", incarnation: 2 });
		answers.set("memory://b", async () => talker("b", { dialsLate: true, instance: "b-second" }));
		await membership.connect(membership.find("b")!);
		await pass(15_000);
		expect(instances(bench)).toEqual(["a a-first", "b b-second"]);
	});

	it("is removed from a large cluster although calls for it keep resetting the backoff", async () => {
		const { membership, pass } = setUp();
		const { node } = talker("a").peer;
		membership.accept(talker("a", { dialsLate: true }));
		tell(membership, "a", ...Array.from({ length: 40 }, (_, at) => ({ ...member(`n${at}`), node })));
		const ended = membership.find("n0")!;
		for (let second = 0; second < 40 && membership.find("n0") === ended; second += 1) {
			await membership.connect(ended);
			await pass(1_000);
		}
		expect(membership.find("n0")).toBeUndefined();
	});
});

it("a node that leaves says so on links whose handshakes end later (W127)", async () => {
	const { membership, answers } = setUp({ seeds: ["memory://dialled"] });
	const [dialled, accepted] = ["dialled", "accepted"].map((name) => talker(name, { dialsLate: true }));
	answers.set("memory://dialled", () => turn().then(() => dialled!));
	membership.accept(talker("a"));
	const joined = membership.join();
	await membership.leave();
	membership.accept(accepted!);
	await joined;
	for (const link of [dialled, accepted]) {
		const sent = [{ kind: "members", members: [{ instance: "self-first", status: "left" }] }];
		expect(link).toMatchObject({ sent, closeAsked: true });
	}
});

it("nodes that have left dial nobody", async () => {
	const { membership, dialled, pass } = setUp();
	membership.accept(talker("a"));
	tell(membership, "a", member("b"));
	const left = membership.leave();
	tell(membership, "a", member("c"));
	await left;
	await pass(10_000);
	expect(dialled).toEqual([]);
});
