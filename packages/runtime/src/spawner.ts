/** Turns a function and its arguments into a handle: it finds the registration and the plan, and starts the call. */
import { unmark, ValueNotReady, type WaitingCall } from "@skein/codec";
import { type DistributedOptions, exploreWatch, stationWatch } from "@skein/kernel";
import { findCurrentTask } from "@skein/pool/thread";
import { type AnyFunction, type RegisteredFunction, requireFunction, useNameFinder } from "@skein/registry";
import type { Cluster, ClusterSchema } from "@skein/scheduler";
import { Address, type Use } from "./call/address.js";
import type { CallPlan } from "./call/call-plan.js";
import { createGang } from "./call/gang.js";
import { fromCaller, SpawnSites } from "./call/join-stacks.js";
import { KnownPlans } from "./call/known-plans.js";
import { LateArguments } from "./call/late-arguments.js";
import { inTime, LateCall } from "./call/late-call.js";
import type { PlanOverrides } from "./call/merge-options.js";
import type { OutgoingCall } from "./call/outgoing-call.js";
import { SpawnedCall } from "./call/spawned-call.js";
import { startGang } from "./call/start-gang.js";
import { createHandle, type JoinHandle } from "./call/task-handle.js";
import type { Caller } from "./caller.js";
import { findNames, loadNameFinder } from "./find-names.js";
import { copyArguments } from "./kept/call-arguments.js";
import { setCallerOf } from "./map/caller-of.js";
import type { MapHandle, MapInput, MapOptions, Mappable } from "./map/map-types.js";
import { type MapSpawner, startMap } from "./map/start-map.js";
import {
	type AddressedSpawns,
	type AnyAddress,
	createPlacer,
	type Placer,
	type Spawnable,
	type Spawns,
	type Streamable,
} from "./place/placer.js";
import type { ArgumentsOf, Arrived } from "./place/stand-in.js";
import { createStreamHandle, type StreamHandle } from "./stream/stream-handle.js";
import { findArgumentStreams, StreamedCall, type StreamedCallOptions } from "./stream/streamed-call.js";

const LOCAL: PlanOverrides = { local: true };
const HERE: PlanOverrides = { local: true, background: true };
const NO_OPTIONS: PlanOverrides = {};

useNameFinder(findNames, loadNameFinder);

/** False if calls for the address have to wait. */
const isOpen = (to: AnyAddress): boolean => to instanceof Address || to.open !== undefined;

export class Spawner {
	readonly #caller: Caller;
	#plans = new KnownPlans({});
	readonly #placers = new WeakMap<object, Placer>();
	readonly #sites: SpawnSites;

	constructor(caller: Caller) {
		this.#caller = caller;
		this.#sites = new SpawnSites(caller.clock);
		caller.placer = () => this.place();
		caller.begin = (call: SpawnedCall, args) => this.#beginWhenReady(call, args, undefined);
	}

	/** Applies the options of functions from the configuration. Earlier plans are forgotten. */
	configure(functions: Readonly<Record<string, DistributedOptions>>): void {
		this.#plans = new KnownPlans(functions);
	}

	spawnFn<A extends unknown[], R>(fn: Spawnable<A, R>, ...args: ArgumentsOf<A>): JoinHandle<Arrived<Awaited<R>>> {
		return this.#spawn(undefined, fn as AnyFunction, args, "spawnFn");
	}

	spawnBlocking<A extends unknown[], R>(fn: Spawnable<A, R>, ...args: ArgumentsOf<A>): JoinHandle<Arrived<Awaited<R>>> {
		return this.#spawn(LOCAL, fn as AnyFunction, args, "spawnBlocking");
	}

	spawnStream<A extends unknown[], T, R>(
		fn: Streamable<A, T, R>,
		...args: ArgumentsOf<A>
	): StreamHandle<Arrived<T>, Arrived<R>> {
		return this.#stream(undefined, fn as AnyFunction, args, "spawnStream");
	}

	spawnMap<T, R>(fn: Mappable<T, R>, items: MapInput<T>, options?: MapOptions): MapHandle<T, Arrived<Awaited<R>>> {
		return startMap(this.#maps, undefined, [fn, items, options]);
	}

	/** Makes calls for one address, whatever the scheduler would choose. */
	at(to: AnyAddress | undefined, options: PlanOverrides = NO_OPTIONS): AddressedSpawns {
		return {
			spawnFn: (fn, ...args) => this.#spawn(options, fn as AnyFunction, args, "spawnFn", to),
			spawnStream: (fn, ...args) => this.#stream(options, fn as AnyFunction, args, "spawnStream", to),
		};
	}

	/** The schema exists only in the type. The methods are the same with and without it. */
	place<S extends ClusterSchema = ClusterSchema>(cluster?: Cluster<S>): Placer<S> {
		const key = cluster ?? this;
		let placer = this.#placers.get(key);
		if (placer === undefined) {
			placer = createPlacer(this.#place, cluster as Cluster<ClusterSchema> | undefined);
			this.#placers.set(key, placer);
			setCallerOf(placer, this.#caller);
		}
		return placer as unknown as Placer<S>;
	}

	/** The plan of a call that a thread has asked for. */
	planFor(entry: RegisteredFunction, overrides: PlanOverrides | undefined): CallPlan {
		return overrides === undefined ? this.#plans.default(entry) : this.#plans.compile(entry, overrides);
	}

	#spawn<T>(
		overrides: PlanOverrides | undefined,
		fn: AnyFunction,
		args: unknown[],
		asked: string,
		to?: AnyAddress,
	): JoinHandle<T> {
		stationWatch.pass?.("runtime");
		const entry = requireFunction(fn, asked, this.#caller.functions);
		const plan = overrides === undefined ? this.#plans.default(entry) : this.#plans.with(entry, overrides);
		// The arguments of this call are not encoded now, so nothing else would find the streams among them.
		const early = to === undefined || isOpen(to) ? undefined : findArgumentStreams(args);
		if (early !== undefined) return this.#start<T>({ entry, plan, isStream: false, sent: early }, to).handle;
		const call = new SpawnedCall(entry, plan, this.#caller, this.#sites.take(this.#spawn));
		const handle = createHandle<T>(this.#caller, call);
		try {
			if (to === undefined) this.#caller.start(call, args);
			else this.#begin(call, args, to);
		} catch (error) {
			if (ValueNotReady.in(error) !== undefined) {
				this.#beginWhenReady(call, copyArguments(args), to);
				return handle;
			}
			// Streams are searched only here, so that calls without streams do not pay for it.
			const sent = findArgumentStreams(args);
			if (sent === undefined) throw fromCaller(refused(error, args), this.#spawn);
			return this.#start<T>({ entry, plan, isStream: false, sent }, to).handle;
		}
		exploreWatch.spawned?.(call);
		return handle;
	}

	#stream<T, R>(
		overrides: PlanOverrides | undefined,
		fn: AnyFunction,
		args: unknown[],
		asked: string,
		to?: AnyAddress,
	): StreamHandle<T, R> {
		stationWatch.pass?.("runtime");
		const entry = requireFunction(fn, asked, this.#caller.functions);
		const plan = overrides === undefined ? this.#plans.default(entry) : this.#plans.with(entry, overrides);
		const sent = findArgumentStreams(args) ?? { args: [], sources: [], values: args };
		const { call, handle } = this.#start<R>({ entry, plan, isStream: true, sent }, to);
		return createStreamHandle<T, R>(call, handle);
	}

	#start<T>(
		options: Pick<StreamedCallOptions, "entry" | "plan" | "isStream" | "sent">,
		to: AnyAddress | undefined,
	): { readonly call: StreamedCall; readonly handle: JoinHandle<T> } {
		const caller = this.#caller;
		const call = new StreamedCall({ ...options, caller, spawned: this.#sites.take(this.#start) });
		const handle = createHandle<T>(caller, call);
		const settled = (): void => call.settled();
		handle.then(settled, settled);
		// The caller has not awaited the handle yet. For a stream, its reader gets the error.
		call.awaited = options.isStream;
		try {
			this.#begin(call, options.sent.values, to);
		} catch (error) {
			if (ValueNotReady.in(error) === undefined) throw fromCaller(refused(error, options.sent.values), this.#start);
			this.#beginWhenReady(call, copyArguments(options.sent.values), to);
		}
		return { call, handle };
	}

	/** A call for an address that is not known yet is made when it is known. */
	#begin(call: SpawnedCall, args: readonly unknown[], to: AnyAddress | undefined): void {
		if (to === undefined || to instanceof Address) {
			call.to = to;
			this.#caller.start(call, args);
			if (to !== undefined) to.last = call.sequence;
			return;
		}
		const { clock, countTell } = this.#caller;
		const kept = LateArguments.of(args);
		const begin: Use = (address) => this.#beginAt(address, call, kept?.read(call.entry) ?? args);
		const count = countTell && to.finder?.receiver?.isTell(args[0]) ? countTell : undefined;
		if (to.finder !== undefined) call.late = new LateCall(call, to, clock, begin, count);
		const { open } = to;
		// The frame of a call with streams cannot be decoded without them.
		if (open === undefined || call instanceof StreamedCall) kept?.keep();
		else if (kept !== undefined) call.lateArguments = kept;
		if (open !== undefined) this.#begin(call, args, open);
		else to.use(inTime(call, clock, inCurrentTask(begin)));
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
				this.#begin(call, args, address);
			} catch (error) {
				const waitsFor = ValueNotReady.in(error);
				if (waitsFor === undefined) fail(error as Error);
				else if (typeof waitsFor.ready !== "function") {
					call.ownExtras().waiting = () => ({
						summary: `it is waiting until ${waitsFor.what} is ready`,
						scores: {},
						rejections: {},
					});
					return waitsFor.ready.then(undefined, fail);
				} else {
					const prepared = waitsFor.ready(args, this.#waiting(call) as never);
					prepared.then((ready) => this.#beginWhenReady(call, ready, address), fail);
				}
			}
		}
		return undefined;
	}

	/** Makes a call with an argument that cannot be sent yet. At a late address, later calls wait for it. */
	#beginWhenReady(call: SpawnedCall, args: readonly unknown[], to: AnyAddress | undefined): void {
		if (to === undefined || to instanceof Address)
			void this.#beginAt(to, call, args)?.then(() => this.#beginWhenReady(call, args, to));
		else to.use(inTime(call, this.#caller.clock, (address) => this.#beginAt(address, call, args)));
		call.late?.made();
	}

	#waiting(call: SpawnedCall): WaitingCall<AddressedSpawns> {
		return { here: this.at(undefined, HERE), over: call.ended() };
	}

	/** Each member's plan has space for the id of its reservation. */
	readonly #placeGroup: Spawns["group"] = (overrides, members, strategy) => {
		const gang = createGang<OutgoingCall>(members.length, strategy);
		const calls = members.map(([fn]) => {
			const entry = requireFunction(fn as AnyFunction, "place().spawnGroup", this.#caller.functions);
			const plan = this.#plans.compile(entry, { ...overrides, gang: true });
			const call = new SpawnedCall(entry, plan, this.#caller, this.#sites.take(this.#spawn));
			call.ownExtras().gang = gang;
			return call;
		});
		const handles = calls.map((call) => createHandle<unknown>(this.#caller, call));
		startGang(
			this.#caller,
			calls.map((call, at) => ({ call, handle: handles[at]!, args: members[at]!.slice(1) })),
		);
		return handles;
	};

	readonly #maps: MapSpawner = {
		caller: () => this.#caller,
		plans: () => this.#plans,
		spawn: (overrides, fn, args) => this.#spawn(overrides, fn, args, "spawnMap"),
	};

	readonly #place: Spawns = {
		value: (overrides, fn, args) => this.#spawn(overrides, fn as AnyFunction, args, "place().spawnFn"),
		stream: (overrides, fn, args) => this.#stream(overrides, fn as AnyFunction, args, "place().spawnStream"),
		map: (overrides, ...given) => startMap(this.#maps, overrides, given),
		group: (overrides, members, strategy) => this.#placeGroup(overrides, members, strategy),
		at: (to, options) => this.at(to, options),
	};
}

function refused(error: unknown, args: readonly unknown[]): unknown {
	unmark(args);
	return error;
}

/** The address may be found in another task. A call that waits for it must be aborted with its own task, and not with that one. */
function inCurrentTask(use: Use): Use {
	const task = findCurrentTask();
	return task === undefined ? use : (address) => task.enter(() => use(address));
}
