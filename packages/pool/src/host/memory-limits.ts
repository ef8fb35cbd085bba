/**
 * Holds calls back to limit memory use.
 *
 * M1  Unless a limit is configured, a function starts with a limit of one task per thread when it first awaits something. Whenever calls
 *     wait for that reason, the thread is asked for a new limit (`TaskMemory`).
 * M2  A limit that one thread has reached with little memory applies to all threads, permanently. So calls wait only when there are more
 *     of them than ever before, or when their tasks use much memory.
 * M3  A function is paced from when one of its tasks holds large kept values, until one succeeds without holding any. A thread then has at
 *     most one of its calls that holds such values, or may be about to.
 */
import { type Frame, FrameKind } from "@skein/kernel";
import type { MemoryRequest, MemoryResponse } from "../channel-messages.js";
import { encodeJsonFrame } from "../channel-messages.js";

const NO_LIMIT = Number.POSITIVE_INFINITY;

export interface MeasuredChannel {
	activeOf(target: number): number;
	send(frame: Frame): void;
}

interface Limits {
	/** Infinite until the function awaits something. */
	proven: number;
	isPaced: boolean;
	/** The threads in which tasks use much memory, each with its own limit. Undefined if this never happened. */
	lowered?: WeakMap<MeasuredChannel, number>;
	/** The threads that have not responded yet. */
	readonly pending: WeakSet<MeasuredChannel>;
}

/** Whether calls of a function may wait for a long time, so that other calls should overtake them. */
export const waitLong = ({ isPaced, lowered }: Limits): boolean => isPaced || lowered !== undefined;

export class MemoryLimits {
	/** By the index of the function. A function that has never awaited or held anything has no entry. */
	readonly of: (Limits | undefined)[] = [];
	readonly #measures: boolean;

	/** @param measures false if only M3 applies */
	constructor(measures: boolean) {
		this.#measures = measures;
	}

	/** Called when a task awaits something. */
	awaits(target: number): void {
		if (this.#measures && this.#limitsOf(target).proven === NO_LIMIT) this.#limitsOf(target).proven = 1;
	}

	pace(target: number, isPaced: boolean): void {
		this.#limitsOf(target).isPaced = isPaced;
	}

	/** @param coming how many tasks the thread is about to get */
	hasCapacity(channel: MeasuredChannel, target: number, coming = 0): boolean {
		return channel.activeOf(target) + coming < this.#limit(channel, target);
	}

	/** Called when a call of the function waits. */
	requestLimit(channels: readonly MeasuredChannel[], target: number): void {
		const { pending } = this.of[target]!;
		for (const channel of channels) {
			if (pending.has(channel) || this.hasCapacity(channel, target)) continue;
			pending.add(channel);
			const request: MemoryRequest = { target, limit: this.#limit(channel, target) };
			channel.send(encodeJsonFrame(FrameKind.control, request));
		}
	}

	onUpdate(channel: MeasuredChannel, { target, limit, holdsMuch }: MemoryResponse): void {
		const limits = this.of[target]!;
		limits.pending.delete(channel);
		if (holdsMuch) {
			limits.lowered ??= new WeakMap();
			limits.lowered.set(channel, limit);
		} else {
			limits.lowered?.delete(channel);
			limits.proven = Math.max(limits.proven, limit);
		}
	}

	#limit(channel: MeasuredChannel, target: number): number {
		const limits = this.of[target];
		return limits?.lowered?.get(channel) ?? limits?.proven ?? NO_LIMIT;
	}

	#limitsOf(target: number): Limits {
		this.of[target] ??= { proven: NO_LIMIT, isPaced: false, pending: new WeakSet() };
		return this.of[target];
	}
}
