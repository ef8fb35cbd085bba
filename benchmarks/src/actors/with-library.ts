/** The workloads on an actor library of npm. Options: `library` and `workload`. Both use one thread, and copy no message. */
import type { ContestantOptions, Runner } from "../harness/contestant.js";
import { requireActorPeer } from "../peers/installed.js";
import { CHILDREN, FIB_OF, LEAVES, RING_SIZE, ROUND_TRIPS, repeatBatch, TOKENS } from "./workloads.js";

export function open({ library, workload }: ContestantOptions): Runner {
	const name = workload as keyof typeof WORKLOADS;
	let finish: Done;
	const start = WORKLOADS[name](library === "xstate" ? openXState() : openNact(), (result) => finish(result));
	const batch = (): Promise<number> =>
		new Promise((resolve) => {
			finish = resolve;
			start();
		});
	return repeatBatch(name, batch);
}

type Done = (result: number) => void;

interface Library<Actor = unknown> {
	spawn(receive: (value: number) => void): Actor;
	send(to: Actor, value: number): void;
	stop(actor: Actor): void;
}

/** Custom actor logic is XState's cheapest kind: it has a mailbox, and no state machine. */
function openXState(): Library<{ send(event: object): void }> {
	const { createActor } = requireActorPeer("xstate");
	const logic = {
		getInitialSnapshot: (_: unknown, receive: Done) => ({ status: "active", receive }),
		transition(snapshot: { receive: Done }, event: { type: string; value: number }) {
			if (event.type === "value") snapshot.receive(event.value);
			return snapshot;
		},
	};
	const parent = createActor(logic).start();
	return {
		spawn: (input) => createActor(logic, { input, parent }).start(),
		send: (to, value) => to.send({ type: "value", value }),
		stop: (actor) => actor.send({ type: "xstate.stop" }),
	};
}

function openNact(): Library {
	const { start, spawn, dispatch, stop } = requireActorPeer("nact");
	const system = start();
	let count = 0;
	return {
		spawn: (receive) => spawn(system, (_: unknown, value: number) => receive(value), `actor-${count++}`),
		send: dispatch,
		stop,
	};
}

/** Each returns the function that starts a batch. */
const WORKLOADS = {
	pingPong({ spawn, send }, done) {
		const pong: unknown = spawn((count) => send(ping, count + 1));
		const ping = spawn((count) => (count < ROUND_TRIPS ? send(pong, count) : done(count)));
		return () => send(ping, 0);
	},
	ring({ spawn, send }, done) {
		let [back, total] = [0, 0];
		let first = spawn((hops) => {
			total += hops;
			back += 1;
			if (back === TOKENS) done(total);
		});
		for (let i = 1; i < RING_SIZE; i += 1) {
			const next = first;
			first = spawn((hops) => send(next, hops + 1));
		}
		return () => {
			[back, total] = [0, 0];
			for (let i = 0; i < TOKENS; i += 1) send(first, 1);
		};
	},
	skynet(library, done) {
		const sum = (from: number, size: number, reply: Done): void =>
			forkAndJoin(library, reply, (add) => {
				if (size === 1) return { sum: from, children: 0 };
				for (let i = 0; i < CHILDREN; i += 1) sum(from + (i * size) / CHILDREN, size / CHILDREN, add);
				return { sum: 0, children: CHILDREN };
			});
		return () => sum(0, LEAVES, done);
	},
	fib(library, done) {
		const fib = (n: number, reply: Done): void =>
			forkAndJoin(library, reply, (add) => {
				if (n < 2) return { sum: n, children: 0 };
				fib(n - 1, add);
				fib(n - 2, add);
				return { sum: 0, children: 2 };
			});
		return () => fib(FIB_OF, done);
	},
} satisfies Record<string, (library: Library, done: Done) => () => void>;

interface Join {
	sum: number;
	children: number;
}

/** Starts an actor that forks at its first message, adds up the messages of its children, replies and stops. */
function forkAndJoin({ spawn, send, stop }: Library, reply: Done, fork: (add: Done) => Join): void {
	let join: Join | undefined;
	const self = spawn((value) => {
		if (join === undefined) join = fork((sum) => send(self, sum));
		else {
			join.sum += value;
			join.children -= 1;
		}
		if (join.children > 0) return;
		reply(join.sum);
		stop(self);
	});
	send(self, 0);
}
