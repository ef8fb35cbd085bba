/** The service that each node has for actors. It is the home of the actors that were spawned on the node, and the host of those that live there. */
import { type Clock, callClock, isClusterNode, type StateStore } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import {
	type NodeService,
	type NodeStop,
	onProcessEnd,
	type ServiceSettings,
	serviceFunctions,
	warnOfNewStore,
} from "@skein/runtime/seam";
import { describeUnknown, describeUnsaved } from "./actor-call.js";
import { ActorHome } from "./actor-home.js";
import { ActorMetrics } from "./actor-metrics.js";
import { DeadLetters } from "./dead-letters.js";
import { Dismissals } from "./dismissals.js";
import { NodeEvents } from "./events/node-events.js";
import { SavedNumbering } from "./events/saved-numbering.js";
import "./home-calls.js";
import "./host-actor.js";
import { HostedSessions } from "./host-actor.js";
import { Identities } from "./identity/identities.js";
import "./identity/identity-calls.js";
import "./list-actors.js";
import { isLastNode, NodeNames } from "./identity/node-names.js";
import { awaitLastCalls } from "./last-calls.js";
import { PAGE_ID } from "./page-of-actors.js";
import { warnOfDiscarded, warnOfMailboxes } from "./program-end.js";
import "./topics/topic-calls.js";
import { Topics } from "./topics/topics.js";
import "./reminders/reminder-calls.js";
import { ReminderWaker } from "./reminders/reminder-waker.js";
import { StoredReminders } from "./reminders/stored-reminders.js";
import { ReplacedActors } from "./replaced-actors.js";
import { openStore } from "./state/open-store.js";
import { DEFAULT_STORE } from "./state/store-directory.js";
import "./state/state-calls.js";
import { StoreCheck } from "./state/store-check.js";
import { StoreIdentity } from "./state/store-identity.js";
import { StoreMonitor } from "./state/store-monitor.js";

export { describeUnsaved, type Unsaved } from "./actor-call.js";
export { countRemains, type Remains, vacateNode } from "./identity/identity-calls.js";
export { type ActorList, type ActorView, listActors } from "./list-actors.js";
export { forgetMemoryStore, openDatabaseStore } from "./state/open-store.js";
export { stopForEviction } from "./stop-for-eviction.js";

export class ActorService implements NodeService {
	readonly name = "actors";
	readonly functions = serviceFunctions.actors;
	readonly runsOn = "main";
	readonly asksAtOnce = true;
	readonly module = import.meta.url;
	readonly hosted = new HostedSessions();
	readonly dismissals: Dismissals = new Dismissals();
	readonly replaced = new ReplacedActors(() => this.#runtime!);
	readonly reminders = new StoredReminders(
		async () => (await this.#open()).reminders,
		() => this.#identity,
	);
	#runtime: Runtime | undefined;
	#waker: ReminderWaker | undefined;
	#monitor: StoreMonitor | undefined;
	#metrics: ActorMetrics | undefined;
	#topics: Topics | undefined;
	#events: NodeEvents | undefined;
	readonly #numbering = new SavedNumbering(
		() => this.#runtime!,
		() => this.store(),
	);
	#home: ActorHome | undefined;
	#identities: Identities | undefined;
	readonly #settings: NonNullable<ServiceSettings["actors"]>;
	readonly #cluster: string | undefined;
	#store: Promise<StoreIdentity> | undefined;
	/** Set when the store is open. */
	#identity: StoreIdentity | undefined;
	#storeCheck: StoreCheck | undefined;
	#removeExitListener: (() => void) | undefined;
	#deadLetters: DeadLetters | undefined;
	/** True if the node had keyed actors when it began to stop. Only they can lose states. */
	#hadKeyedActors = false;
	/** True if the node stops with a grace period, and other nodes remain on which siblings of its actors can be. */
	#followsSiblings = false;
	#stop: NodeStop | undefined;

	/** @param settings where actors save their states; default: in files */
	constructor(settings: ServiceSettings["actors"] = { store: DEFAULT_STORE, login: {} }, cluster?: string) {
		this.#cluster = cluster;
		this.#settings = settings;
	}

	start(runtime: Runtime): void {
		this.#runtime = runtime;
		if (isClusterNode(runtime.nodes()[0]!)) void warnOfNewStore(runtime, "actors.store", this.#settings.store);
		this.#deadLetters = new DeadLetters(runtime);
		// A simulated node does not end with the process.
		if (runtime.clock === callClock) this.#removeExitListener = onProcessEnd(() => warnOfMailboxes(this.hosted));
		this.#metrics = new ActorMetrics(runtime);
		this.#monitor = new StoreMonitor(() => this.store(), runtime.clock);
		this.#waker = new ReminderWaker(runtime, this.reminders, this.storeCheck, () => this.#isOpen);
	}

	get waker(): ReminderWaker {
		return this.#waker!;
	}

	get storeCheck(): StoreCheck {
		this.#storeCheck ??= new StoreCheck(
			this.#runtime!,
			async () => (await this.#open()).claim(),
			() => void this.waker.pollAll(),
		);
		return this.#storeCheck;
	}

	get topics(): Topics {
		this.#topics ??= new Topics(this.#runtime!);
		return this.#topics;
	}

	get events(): NodeEvents {
		this.#events ??= new NodeEvents(this.#runtime!, (id) => this.#identities?.hosts(id) === true, this.#numbering);
		return this.#events;
	}

	hosts(): readonly string[] {
		const nodes = new NodeNames(this.#runtime!, PAGE_ID);
		// A program that uses nodes may have actors in its own threads, too.
		return [...new Set([nodes.self, ...nodes.members()])].flatMap((member) => nodes.nameOf(member) ?? []);
	}

	home({ node, clock }: { readonly node: string; readonly clock: Clock }): ActorHome {
		this.#home ??= new ActorHome(this.#runtime!, node, clock);
		return this.#home;
	}

	/** The home of the actors that were spawned on this node. Undefined if there were none. */
	get ownHome(): ActorHome | undefined {
		return this.#home;
	}

	identities(task: { readonly node: string; readonly clock: Clock }): Identities {
		this.#identities ??= new Identities(this.#runtime!, {
			home: this.home(task),
			clock: task.clock,
			store: () => this.store(),
			onActivation: (activation) => this.#metrics!.countActivation(activation),
			onChange: (id, isLost) => this.#events?.onActorChange(id, isLost),
			storeCheck: this.storeCheck,
			handovers: this.topics.handovers,
			maxActive: this.#settings.maxActive,
			revalidate: (duration, id) => this.hosted.revalidate(duration, id),
			onTellsLeft: (key, actor) => this.hosted.onTellsLeft(key, actor),
			onMoved: (node, reason) => this.replaced.add({ node, reason, hasMoved: true }),
		});
		return this.#identities;
	}

	/** The store is opened when the first keyed actor is activated. */
	async store(): Promise<StateStore> {
		return (await this.#open()).states;
	}

	#open(): Promise<StoreIdentity> {
		this.#store ??= this.#openStore();
		return this.#store;
	}

	/** True if the store is open, or needs no connection. */
	get #isOpen(): boolean {
		return this.#store !== undefined || String(this.#settings.store).startsWith("file:");
	}

	async #openStore(): Promise<StoreIdentity> {
		try {
			const opening = openStore(this.#settings);
			this.#monitor?.noteOpening(opening);
			const store = await opening;
			void this.#waker?.pollAll();
			const listens = (): boolean => this.#runtime!.address !== "";
			const { namespace, renamedFrom } = this.#settings;
			this.#identity = new StoreIdentity(store, { cluster: this.#cluster, renamedFrom, namespace, listens });
			return this.#identity;
		} catch (error) {
			// The next actor tries again.
			this.#store = undefined;
			throw error;
		}
	}

	countSave(save: Promise<number | undefined>): Promise<number | undefined> {
		this.#numbering.noteSave();
		return this.#metrics!.countSave(save);
	}

	async measure(): Promise<void> {
		this.findProblem();
		await this.#metrics!.measureMailboxes(this.hosted.size > 0);
	}

	metrics(): Readonly<Record<string, number>> {
		const { attempts, failures, lateSeconds } = this.waker.delivery.counts;
		return {
			active: this.#identities?.count ?? 0,
			threads: new Set(Array.from(this.hosted.values(), ({ key }) => key)).size,
			...this.#metrics!.counts,
			storeUp: this.#monitor!.isUp ? 1 : 0,
			reminderCallsTotal: attempts,
			reminderFailuresTotal: failures,
			reminderDelaySecondsTotal: lateSeconds,
		};
	}

	findProblem(): string | undefined {
		const problem = this.#monitor?.findProblem();
		return problem && `The node cannot reach its actor store: ${problem}`;
	}

	countDeadLetter(print?: () => void, count = 1): void {
		this.#deadLetters!.add(count, print);
	}

	onThreadLost(node: string, error: unknown): void {
		this.#deadLetters!.onThreadLost(node, error);
	}

	/** @internal */
	beforeDrain(stop: NodeStop): void {
		this.#stop = stop;
	}

	/** The last node saves, too, because its actors are activated again when a node restarts. Those of a program without nodes end with it. */
	get #savesStates(): boolean {
		return this.hosts().length > 1 || this.#runtime!.address !== "";
	}

	async drain(): Promise<void> {
		this.#deadLetters!.beginStop();
		this.#hadKeyedActors ||= Boolean(this.#identities?.count);
		this.#home?.disableRestarts();
		const reminded = this.#waker?.drain();
		let delay = 0;
		if (this.#stop !== undefined && this.#stop.grace > 0 && this.hosted.size > 0 && isLastNode(this.#runtime!))
			delay = await awaitLastCalls(this.hosted, this.#stop, this.#runtime!.clock, this.#savesStates);
		const moved = this.hosts().length > 1 ? this.#identities?.departures.follow() : undefined;
		const mode = this.#savesStates ? "moving" : undefined;
		const feeds = this.#topics?.drainFeeds();
		const isLast = isLastNode(this.#runtime!);
		this.#followsSiblings = !isLast;
		const siblings = isLast ? undefined : this.dismissals.follow(this.hosted, this.#runtime!);
		await Promise.all([reminded, this.hosted.leave(mode, isLast, delay), moved, feeds]);
		await Promise.all([this.#topics?.drainHandovers(), this.#events?.drain(), siblings]);
	}

	async losses(): Promise<string | undefined> {
		const { clock } = this.#runtime!;
		const [unsaved, tells] = await Promise.all([this.hosted.countUnsaved(clock), this.hosted.abandon(clock)]);
		this.#deadLetters!.addLast(tells);
		if (this.#followsSiblings) this.dismissals.reportAtStop(this.#runtime!);
		if (unsaved?.isPartial === true && this.#hadKeyedActors) return describeUnknown(unsaved);
		if (unsaved !== undefined) return unsaved.states === 0 ? undefined : describeUnsaved(unsaved);
		const left = this.#identities?.count ?? 0;
		return left === 0 ? undefined : `the states of up to ${left} of its actors were not saved: a thread is blocked`;
	}

	async cleanUp(): Promise<void> {
		this.#followsSiblings = false;
		this.#hadKeyedActors ||= Boolean(this.#identities?.count);
		await this.hosted.leave("short", isLastNode(this.#runtime!));
	}

	async close(): Promise<void> {
		this.#removeExitListener?.();
		const { discarded } = this.hosted;
		warnOfDiscarded({ ...discarded, isPartial: discarded.isPartial === true && this.#hadKeyedActors });
		this.#deadLetters?.close();
		const released = this.#waker?.close();
		this.#home?.close();
		this.#topics?.close();
		if (!this.#identities?.count) await this.#events?.logs.save();
		await released;
		await (await this.#store?.catch(() => undefined))?.states.close();
	}
}
