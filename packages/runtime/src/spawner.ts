/** Turns a function and its arguments into a handle: it finds the registration and the plan, and starts the call. */
import { unmark, ValueNotReady } from "@skein/codec";
import { type DistributedOptions, exploreWatch } from "@skein/kernel";
import { type AnyFunction, type RegisteredFunction, requireFunction, useNameFinder } from "@skein/registry";
import type { Cluster, ClusterSchema } from "@skein/scheduler";
import { Address } from "./call/address.js";
import type { CallPlan } from "./call/call-plan.js";
import { createGang } from "./call/gang.js";
import { fromCaller, SpawnSites } from "./call/join-stacks.js";
import { KnownPlans } from "./call/known-plans.js";
import type { PlanOverrides } from "./call/merge-options.js";
import type { OutgoingCall } from "./call/outgoing-call.js";
import { SpawnedCall } from "./call/spawned-call.js";
import { startGang } from "./call/start-gang.js";
import { createHandle, type JoinHandle } from "./call/task-handle.js";
import { CallStarter } from "./call-starter.js";
import type { Caller } from "./caller.js";
import { findNames, loadNameFinder } from "./find-names.js";
import { copyArguments } from "./kept/call-arguments.js";
import { setCallerOf } from "./map/caller-of.js";
import type { MapHandle, MapInput, MapOptions, Mappable } from "./map/map-types.js";
import { type MapSpawner, startMap } from "./map/start-map.js";
import {
	type AddressedSpawns,
	type AnyAddress,
	type CallListener,
	createPlacer,
	type Placer,
	type Spawnable,
	type Spawns,
	type Streamable,
} from "./place/placer.js";
import type { ArgumentsOf, Received } from "./place/stand-in.js";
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
	readonly #starter: CallStarter;

	constructor(caller: Caller) {
		this.#caller = caller;
		this.#sites = new SpawnSites(caller.clock);
		this.#starter = new CallStarter(caller, () => this.at(undefined, HERE));
		caller.placer = () => this.place();
		caller.begin = (call: SpawnedCall, args) => this.#starter.beginWhenReady(call, args, undefined);
	}

	/** Applies the options of functions from the configuration. Earlier plans are forgotten. */
	configure(functions: Readonly<Record<string, DistributedOptions>>, node?: string): void {
		this.#plans = new KnownPlans(functions, node);
	}

	spawnFn<A extends unknown[], R>(fn: Spawnable<A, R>, ...args: ArgumentsOf<A>): JoinHandle<Received<Awaited<R>>> {
		return this.#spawn(undefined, fn as AnyFunction, args, "spawnFn");
	}

	spawnBlocking<A extends unknown[], R>(
		fn: Spawnable<A, R>,
		...args: ArgumentsOf<A>
	): JoinHandle<Received<Awaited<R>>> {
		return this.#spawn(LOCAL, fn as AnyFunction, args, "spawnBlocking");
	}

	spawnStream<A extends unknown[], T, R>(
		fn: Streamable<A, T, R>,
		...args: ArgumentsOf<A>
	): StreamHandle<Received<T>, Received<R>> {
		return this.#stream(undefined, fn as AnyFunction, args, "spawnStream");
	}

	spawnMap<T, R>(fn: Mappable<T, R>, items: MapInput<T>, options?: MapOptions): MapHandle<T, Received<Awaited<R>>> {
		return startMap(this.#maps, undefined, [fn, items, options]);
	}

	/** Makes calls for one address, whatever the scheduler would choose. */
	at(to: AnyAddress | undefined, options: PlanOverrides = NO_OPTIONS): AddressedSpawns {
		const tells = options.oneWay ? this.#caller.tells : undefined;
		return {
			spawnFn: (fn, ...args) => {
				const handle = this.#spawn<never>(options, fn as AnyFunction, args, "spawnFn", to);
				tells?.add(handle, this.#caller.clock);
				return handle;
			},
			spawnStream: (fn, ...args) => this.#stream(options, fn as AnyFunction, args, "spawnStream", to),
			countsTells: tells !== undefined,
			send:
				options.oneWay && to && !tells
					? (fn, args, listener) => this.#send(options, fn, args, to, listener)
					: undefined,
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
		caller: string,
		to?: AnyAddress,
	): JoinHandle<T> {
		const entry = requireFunction(fn, caller, this.#caller.functions);
		let plan: CallPlan;
		if (overrides === undefined) plan = this.#plans.default(entry);
		else plan = to === undefined ? this.#plans.with(entry, overrides) : this.#plans.recent(entry, overrides);
		// The arguments of this call are not encoded now, so nothing else would find the streams among them.
		const early = to === undefined || isOpen(to) ? undefined : findArgumentStreams(args);
		if (early !== undefined) return this.#start<T>({ entry, plan, isStream: false, sent: early }, to).handle;
		const now = to === undefined || to instanceof Address ? undefined : this.#caller.clock.now();
		const call = new SpawnedCall(entry, plan, this.#caller, this.#sites.take(this.#spawn, now));
		const handle = createHandle<T>(this.#caller, call);
		try {
			if (to === undefined) this.#caller.start(call, args);
			else this.#starter.begin(call, args, to, now);
		} catch (error) {
			// Streams are searched only here, so that calls without streams do not pay for it.
			const sent = findArgumentStreams(args);
			if (sent !== undefined) return this.#start<T>({ entry, plan, isStream: false, sent }, to).handle;
			if (ValueNotReady.in(error) === undefined) throw fromCaller(refused(error, args), this.#spawn);
			this.#starter.beginWhenReady(call, copyArguments(args), to);
			return handle;
		}
		exploreWatch.spawned?.(call);
		return handle;
	}

	#send(options: PlanOverrides, fn: AnyFunction, args: unknown[], to: AnyAddress, listener: CallListener): void {
		const { onValue, onError } = listener;
		// The checks of `explore()` follow the promise of each call.
		if (exploreWatch.spawned !== undefined)
			return void this.#spawn(options, fn, args, "spawnFn", to).then(onValue, onError);
		const entry = requireFunction(fn, "spawnFn", this.#caller.functions);
		const call = new SpawnedCall(entry, this.#plans.recent(entry, options), this.#caller, undefined);
		call.awaited = true;
		call.resolve = onValue;
		call.reject = onError;
		try {
			this.#starter.begin(call, args, to, this.#caller.clock.now());
		} catch (error) {
			throw fromCaller(error, this.#send);
		}
	}

	#stream<T, R>(
		overrides: PlanOverrides | undefined,
		fn: AnyFunction,
		args: unknown[],
		caller: string,
		to?: AnyAddress,
	): StreamHandle<T, R> {
		const entry = requireFunction(fn, caller, this.#caller.functions);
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
			this.#starter.begin(call, options.sent.values, to);
		} catch (error) {
			if (ValueNotReady.in(error) === undefined) throw fromCaller(refused(error, options.sent.values), this.#start);
			this.#starter.beginWhenReady(call, copyArguments(options.sent.values), to);
		}
		return { call, handle };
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
