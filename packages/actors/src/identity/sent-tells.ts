/**
 * Keeps the messages of an actor to each receiver in order across its activations or restarts, which send through different references, often
 * from different nodes. This is the thread's part. earlier-tells.ts passes on the reports of keyed actors, and predecessors.ts those of spawned ones.
 *
 * T1  an actor that ends does not wait for its tells, because their receivers may be ending too. It only reports those that are in flight.
 * T2  a later activation accepts and handles messages at once. Its own messages to a reported receiver wait until those tells have arrived.
 *     So they wait only for that receiver, as they would have without the move.
 * T3  both ends of that wait have their own timer. An abort would not settle while the other thread is blocked, and could get it terminated.
 * T4  `pool.recycle` gives the key of a thread to another one when no call with that key is in flight. So the node keeps one in flight as long
 *     as reported tells are, and its requests about them reach the thread that has sent them.
 */
import { type Clock, untilAborted, waitAtMost } from "@skein/kernel";
import { type ActorClass, requireActor } from "@skein/registry";
import { callAt, callHere, findCurrentTask, type LateAddress, type RunningTask } from "@skein/runtime/seam";
import type { ActorEntry, Predecessor, TellsLeft, TellsQuery } from "../actor-call.js";
import { describeActor } from "../cell-errors.js";
import { Turn } from "../turn.js";
import { identityOf } from "./identity.js";
import { ARRIVAL_TIMEOUT_MS, RETENTION_MS, reportTells } from "./tell-reports.js";

const QUERY = { background: true } as const;

interface Sender {
	readonly id: string;
	readonly name: string;
	readonly of: ActorClass;
	readonly isReplaceable: boolean;
	readonly stay: { readonly key: number };
}

interface SentTell {
	readonly receiver: string;
	readonly number: number;
	/** Resolves when the tell has arrived or was dropped. */
	readonly settled: PromiseLike<void>;
}

interface ThreadTells {
	/** The number of the last tell. It starts at the time in microseconds, so that a thread which replaces another has higher ones. */
	last: number;
	readonly bySender: Map<string, Set<SentTell>>;
}

/** By the clocks of their nodes, because simulated nodes share a thread. */
const inFlight = new WeakMap<Clock, ThreadTells>();

interface Hold {
	readonly predecessors: Predecessor[];
	/** From this time on, a first message to the receiver does not wait. */
	readonly expiry: number;
	/** Set by the first message to the receiver. */
	released?: Promise<void>;
}

/** By the cell of the sender, and then by the id of the receiver. */
const holds = new WeakMap<object, Map<string, Hold>>();

/** False until an actor of this thread has had a predecessor with tells in flight. */
let mayHold = false;

const senderOf = (task: RunningTask | undefined): Sender | undefined =>
	task?.heir instanceof Turn ? task.heir.cell : undefined;

/** True if the task belongs to an actor that may have another instance, as every keyed one may. */
export const countsSentTells = (task: RunningTask): boolean => senderOf(task)?.isReplaceable === true;

/** Does nothing unless the sender is an actor that may have another instance. */
export function countSentTell(sent: PromiseLike<unknown>, receiver: string): void {
	const task = findCurrentTask();
	const sender = senderOf(task);
	if (sender?.isReplaceable !== true) return;
	const { id } = sender;
	const { clock } = task!;
	const here = inFlight.get(clock) ?? { last: Math.floor(clock.now() * 1_000), bySender: new Map() };
	const tells = here.bySender.get(id) ?? new Set();
	const onEnd = (): void => {
		tells.delete(tell);
		if (tells.size === 0) here.bySender.delete(id);
	};
	here.last += 1;
	const tell: SentTell = { receiver, number: here.last, settled: sent.then(onEnd, onEnd) };
	here.bySender.set(id, tells.add(tell));
	inFlight.set(clock, here);
}

/** Returns undefined if the actor has no tells in flight. */
export function findTellsLeft(actor: string, clock: Clock): TellsLeft | undefined {
	const here = inFlight.get(clock);
	const tells = here?.bySender.get(actor);
	return tells && { last: here!.last, receivers: [...new Set(Array.from(tells, ({ receiver }) => receiver))] };
}

/** Called before the home learns that the actor has ended (T1). Returns undefined unless it is keyed and has tells in flight. Never rejects. */
export function reportSentTells(
	{ id, stay }: Pick<Sender, "id" | "stay">,
	task: RunningTask,
): Promise<unknown> | undefined {
	const left = identityOf(id) && findTellsLeft(id, task.clock);
	if (left === undefined) return undefined;
	const tells = inFlight.get(task.clock)!.bySender.get(id)!;
	const report = { actor: id, key: stay.key, ...left };
	// If this fails, this node has closed or the owner cannot be reached. Order is not guaranteed then, and the actor has to end anyway.
	const reported = task.successor().enter(() => callHere(undefined, QUERY).spawnFn(reportTells, report).outcome());
	return Promise.race([reported, allSettled([...tells])]);
}

/** Resolves with true when those tells of this thread have arrived or were dropped, or with false after the timeout. */
export function waitForTells({ clock }: RunningTask, { actor, receiver, last }: TellsQuery): Promise<boolean> {
	const tells = [...(inFlight.get(clock)?.bySender.get(actor) ?? [])];
	const awaited = tells.filter((tell) => tell.receiver === receiver && tell.number <= last);
	const haveArrived = allSettled(awaited).then(() => true);
	return waitAtMost(clock, ARRIVAL_TIMEOUT_MS, haveArrived);
}

/** Resolves when the tells that the actor has in flight now have arrived, or their report has expired (T4). */
export function pinThread({ clock, ownSignal }: RunningTask, actor: string): Promise<boolean> {
	const tells = [...(inFlight.get(clock)?.bySender.get(actor) ?? [])];
	const isOver = Promise.race([allSettled(tells), untilAborted(ownSignal)]).then(() => true);
	return waitAtMost(clock, RETENTION_MS, isOver);
}

const allSettled = (tells: readonly SentTell[]): Promise<unknown> => Promise.all(tells.map(({ settled }) => settled));

/** Called before the constructor of an instance, which may send messages, too. */
export function holdMessages(actor: object, predecessors: readonly Predecessor[]): void {
	const byReceiver = new Map<string, Hold>();
	const expiry = findCurrentTask()!.clock.now() + RETENTION_MS;
	for (const predecessor of predecessors)
		for (const receiver of predecessor.receivers) {
			if (!byReceiver.has(receiver)) byReceiver.set(receiver, { predecessors: [], expiry });
			byReceiver.get(receiver)!.predecessors.push(predecessor);
		}
	holds.set(actor, byReceiver);
	mayHold ||= byReceiver.size > 0;
}

/** Called before each message to an actor. If the message has to wait (T2), this blocks the address. */
export function waitIfHeld(receiver: string, address: LateAddress): void {
	if (mayHold) waitForPredecessors(receiver, address);
}

function waitForPredecessors(receiver: string, address: LateAddress): void {
	const task = findCurrentTask();
	const sender = senderOf(task);
	const byReceiver = sender && holds.get(sender);
	const hold = byReceiver?.get(receiver);
	if (hold === undefined || (hold.released === undefined && task!.clock.now() >= hold.expiry)) return;
	hold.released ??= task!
		.detached(() => askPredecessors(sender!, receiver, hold.predecessors))
		.finally(() => byReceiver!.delete(receiver));
	address.use(() => byReceiver!.get(receiver)?.released);
}

async function askPredecessors(sender: Sender, receiver: string, predecessors: readonly Predecessor[]): Promise<void> {
	const task = findCurrentTask()!;
	const entry = requireActor(sender.of).entry as ActorEntry;
	const ask = async ({ node, key, last }: Predecessor): Promise<boolean> => {
		const head = ["arrived", { actor: sender.id, receiver, last }] as const;
		const response = await callAt({ node, key }, QUERY).spawnFn(entry, head).outcome();
		// If the query fails, that thread has ended or cannot be reached.
		return response.status !== "ok" || response.value !== false;
	};
	const haveArrived = Promise.all(predecessors.map(ask)).then((all) => all.every(Boolean));
	if (await waitAtMost(task.clock, ARRIVAL_TIMEOUT_MS, haveArrived)) return;
	const start = identityOf(sender.id) === undefined ? "restart" : "activation";
	const what = `tells that it sent before this ${start} are not confirmed after ${ARRIVAL_TIMEOUT_MS} ms`;
	task.log(`${describeActor(sender)}: ${what}, and its later messages may overtake them`);
}
