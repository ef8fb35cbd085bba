/** Starts a call as soon as its address is known and its arguments can be sent. */
import { ValueNotReady, type WaitingCall } from "@skein/codec";
import { waitWatch } from "@skein/kernel";
import { currentTaskStore, findCurrentTask } from "@skein/pool/thread";
import { Address, type AddressCallback, type LateAddress } from "./call/address.js";
import { LateArguments } from "./call/late-arguments.js";
import { inTime, LateCall } from "./call/late-call.js";
import type { SpawnedCall } from "./call/spawned-call.js";
import type { Caller } from "./caller.js";
import { waitInside } from "./kept/fetch-inside.js";
import type { AddressedSpawns, AnyAddress } from "./place/placer.js";
import { StreamedCall } from "./stream/streamed-call.js";

export class CallStarter {
	readonly #caller: Caller;
	readonly #here: () => AddressedSpawns;

	/** @param here makes the calls that prepare arguments */
	constructor(caller: Caller, here: () => AddressedSpawns) {
		this.#caller = caller;
		this.#here = here;
	}

	/**
	 * A call for an address that is not known yet is made when it is known.
	 * @param now the time, if the caller has just read it
	 */
	begin(call: SpawnedCall, args: readonly unknown[], to: AnyAddress | undefined, now?: number): void {
		if (to === undefined || to instanceof Address) this.#start(call, args, to, now);
		else this.#beginLate(call, args, to, now);
	}

	#start(call: SpawnedCall, args: readonly unknown[], to: Address | undefined, now?: number): void {
		call.to = to;
		this.#caller.start(call, args, now);
		if (to !== undefined) to.last = call.sequence;
	}

	#beginLate(call: SpawnedCall, args: readonly unknown[], to: LateAddress, now: number | undefined): void {
		const { clock, countTell } = this.#caller;
		const kept = LateArguments.of(args);
		const begin: AddressCallback = (address) => this.#beginAt(address, call, kept?.read(call.entry) ?? args);
		const count = countTell && to.finder?.receiver?.isTell(args[0]) ? countTell : undefined;
		if (to.finder !== undefined) call.late = new LateCall(call, to, clock, begin, count, now);
		const { open } = to;
		if (kept !== undefined) {
			// The frame of a call with streams cannot be decoded without them.
			if (open === undefined || call instanceof StreamedCall) kept.keep();
			else call.lateArguments = kept;
		}
		if (open !== undefined) this.#start(call, args, open, now);
		else {
			announceEffect(call);
			to.use(inTime(call, to, clock, inCurrentTask(begin, kept === undefined && !call.hasStreams)));
		}
		call.late?.made();
	}

	/**
	 * Makes the call if its arguments can be sent by now. Otherwise it returns what they wait for. The handle reports
	 * every error, because the caller has it already.
	 */
	#beginAt(
		address: Address | Error | undefined,
		call: SpawnedCall,
		args: readonly unknown[],
	): PromiseLike<unknown> | undefined {
		const fail = (error: Error): void => {
			// It may have been aborted while it waited.
			if (call.state !== "done") call.settleFailure({ kind: "unplaced", error });
		};
		if (call.state === "done") return undefined;
		if (call.abortAsked) call.settleFailure({ kind: "cancelled", deadline: false });
		else if (address instanceof Error) fail(address);
		else {
			try {
				this.#start(call, args, address);
			} catch (error) {
				const waitsFor = ValueNotReady.in(error);
				if (waitsFor === undefined) fail(error as Error);
				else if (typeof waitsFor.ready !== "function") {
					call.ownExtras().waiting = () => ({
						summary: `it is waiting until ${waitsFor.what} is ready`,
						scores: {},
						rejections: {},
					});
					// Otherwise the arguments would be encoded again for each kept result among them.
					const others = (): unknown => (call.state === "done" ? undefined : waitInside(args));
					const ready = waitsFor.ready.then(others).then(undefined, fail);
					// Later calls for its address wait for this one only as long as it has no outcome.
					return address === undefined || call.promise === undefined ? ready : Promise.race([ready, call.ended()]);
				} else {
					const prepared = waitsFor.ready(args, this.#waiting(call) as never);
					prepared.then((ready) => this.beginWhenReady(call, ready, address), fail);
				}
			}
		}
		return undefined;
	}

	/** Makes a call with an argument that cannot be sent yet. At a late address, later calls wait for it. */
	beginWhenReady(call: SpawnedCall, args: readonly unknown[], to: AnyAddress | undefined): void {
		if (to === undefined || to instanceof Address)
			void this.#beginAt(to, call, args)?.then(() => this.beginWhenReady(call, args, to));
		else to.use(inTime(call, to, this.#caller.clock, (address) => this.#beginAt(address, call, args)));
		call.late?.made();
	}

	#waiting(call: SpawnedCall): WaitingCall<AddressedSpawns> {
		return { here: this.#here(), over: call.ended() };
	}
}

/**
 * The address may be found in another task. A call that waits for it must be aborted with its own task, and not with that one.
 * @param isPlain true if no argument can make the call wait again. A direct task then needs no async context for it
 */
function inCurrentTask(use: AddressCallback, isPlain: boolean): AddressCallback {
	const task = findCurrentTask();
	if (task === undefined) return use;
	return (address) =>
		isPlain && task.direct !== undefined && address instanceof Address && address.node === task.node
			? currentTaskStore.runAtOnce(task, () => use(address))
			: task.enter(() => use(address));
}

/** A durable run may have ended by the time that the address is known, so it is notified of the call now. */
function announceEffect({ plan, entry }: SpawnedCall): void {
	if (plan.idempotent || entry.service !== undefined || findCurrentTask()?.fence === undefined) return;
	waitWatch.effect?.(entry.id);
}
