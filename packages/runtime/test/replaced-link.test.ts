// Tests that a peer learns what a node has sent into a link that broke, if the peer is never without a link.
import { Member } from "@skein/cluster";
import type { ControlMessage, Link, LinkEnd, LinkSetup, Transport } from "@skein/kernel";
import { type FunctionTable, type RegisteredFunction, realmFunctions } from "@skein/registry";
import { createSeededRandom, createVirtualClock } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
import { resolveConfig } from "../src/config/resolve-config.js";
import { Runtime } from "../src/runtime.js";
import { registeredAs } from "./registered-as.js";
import { SimulatedPool } from "./simulated-pool.js";

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

/** Starts a node. `seen` is that node in the view of its peer. */
async function start() {
	const clock = createVirtualClock();
	const list: RegisteredFunction[] = [];
	const listeners = new Set<(added: RegisteredFunction) => void>();
	const functions: FunctionTable = {
		...realmFunctions,
		list,
		onRegistered(listener) {
			listeners.add(listener);
			return () => listeners.delete(listener);
		},
	};
	let listening!: { setup: LinkSetup; accept: (link: Link) => void };
	const transport: Transport = {
		scheme: "memory",
		async listen(address, setup, accept) {
			listening = { setup, accept };
			return { address, close: async () => undefined };
		},
		dial: () => Promise.reject(new Error("nobody listens")),
	};
	const runtime = new Runtime(resolveConfig({ transport: "memory://a", node: { name: "a" } }, "test"), {
		clock,
		random: createSeededRandom(1),
		functions,
		transports: { get: () => transport },
		createPool: () => new SimulatedPool(() => undefined),
	});
	await runtime.ready;
	onTestFinished(() => runtime.shutdown());
	const hello = listening.setup.hello();
	const seen = new Member({ ...hello, name: "a" }, () => true);
	seen.meet(hello);
	const received: ControlMessage[] = [];
	const openLink = () => {
		let end!: (end: LinkEnd) => void;
		let handlers!: Parameters<Link["attach"]>[0];
		const wire = {
			isBroken: false,
			send: (message: ControlMessage) => handlers.onControl(message),
			fail: () => end({ error: new Error("the connection was reset") }),
		};
		listening.accept({
			peer: { ...hello, instance: "b", address: "", node: { ...hello.node, name: "b" } },
			closed: new Promise((resolve) => {
				end = resolve;
			}),
			send: () => true,
			control(message) {
				if (wire.isBroken) return;
				received.push(message);
				if (message.kind === "description" || message.kind === "functions") seen.receive(message);
			},
			attach(attached) {
				handlers = attached;
			},
			close: async () => end({}),
		});
		return wire;
	};
	const register = (id: string): void => {
		list.push(registeredAs(id, { index: list.length }));
		for (const listener of listeners) listener(list.at(-1)!);
	};
	return { clock, seen, received, openLink, register };
}

it.each(["before", "after"])(
	"what was lost with a link is sent again over one that has opened %s the loss was noticed (W41)",
	async (when) => {
		const { clock, seen, received, openLink, register } = await start();
		const first = openLink();
		if (when === "before") openLink();
		first.isBroken = true;
		const addTaints = [{ key: "old", value: "yes", effect: "NoSchedule" }] as const;
		first.send({ kind: "manage", change: { addTaints, removeTaints: [], setLabels: {}, removeLabels: [] } });
		register("late");
		await turn();
		clock.advance(10_000);
		received.length = 0;
		first.fail();
		await turn();
		if (when === "after") openLink();
		expect({
			taints: seen.taints,
			index: seen.offer("late")?.index,
			hasState: received.some(({ kind }) => kind === "state"),
		}).toEqual({ taints: addTaints, index: 0, hasState: true });
	},
);
