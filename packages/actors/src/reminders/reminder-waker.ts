/**
 * Decides which shards of reminders this node fires, and notifies other nodes of new reminders.
 *
 * Version 1 is shared among all nodes, as 0.3.0 does it, and version 2 among those that know it. Nodes with another store take no share.
 */
import { type Clock, errorMessage, type Timer, waitAtMost } from "@skein/kernel";
import { findFunctionById } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { callAt } from "@skein/runtime/seam";
import { identityOf } from "../identity/identity.js";
import { NodeNames, ownersAmong } from "../identity/node-names.js";
import type { StoreCheck } from "../state/store-check.js";
import { nextDue } from "./next-due.js";
import {
	POLL_BUCKET_ID,
	pollBucket,
	pollReminders,
	REMIND_ID,
	TAKE_SHARDS_ID,
	takeShards,
	type Waker,
} from "./reminder-calls.js";
import { RETRY_DELAY_MS, ReminderDelivery, relativeModule, warn } from "./reminder-delivery.js";
import { nameOfPage, type Page, pageOf, SHARD_COUNT, type StoredReminder } from "./reminder-record.js";
import { POLL_MS, ReminderShard, type ShardOptions, WARN_AFTER_POLLS } from "./reminder-shard.js";
import type { StoredReminders } from "./stored-reminders.js";
import { VersionChoice } from "./version-choice.js";

/** How long a node that ends waits for the store to release its leases. Any that are left expire. */
const RELEASE_TIMEOUT_MS = 2_000;

export class ReminderWaker implements Waker {
	readonly delivery: ReminderDelivery;
	readonly #runtime: Runtime;
	readonly #clock: Clock;
	readonly #stored: StoredReminders;
	readonly #storeCheck: StoreCheck;
	/** The nodes that know each version. */
	readonly #nodes: Readonly<Record<1 | 2, NodeNames>>;
	readonly #version: VersionChoice;
	readonly #mayOpen: () => boolean;
	readonly #shards: readonly ReminderShard[];
	#timer: Timer | undefined;
	#failedPolls = 0;
	#isClosed = false;

	/** @param mayOpen whether the store is open, or needs no connection. A program without nodes connects only when an actor needs it */
	constructor(runtime: Runtime, stored: StoredReminders, storeCheck: StoreCheck, mayOpen: () => boolean) {
		this.#runtime = runtime;
		this.#clock = runtime.clock;
		this.#stored = stored;
		this.#storeCheck = storeCheck;
		this.#mayOpen = mayOpen;
		this.#nodes = { 1: new NodeNames(runtime, REMIND_ID), 2: new NodeNames(runtime, POLL_BUCKET_ID) };
		this.#version = new VersionChoice(this.#clock, () => this.#findOldNodes());
		this.delivery = new ReminderDelivery(runtime, stored);
		const options: ShardOptions = {
			stored,
			clock: this.#clock,
			failing: new Set(),
			self: () => this.#nodes[1].self,
			owns: (shard, version) => this.#owners(version)(shard) === this.#nodes[1].self,
			// A program without nodes does not wake actors of other programs that have the same store.
			mayFire: ({ actor }) => runtime.address !== "" || findFunctionById(identityOf(actor)!.entry) !== undefined,
			onHandover: (actor, version) => this.#notify(actor, version),
			deliver: (reminder, isStored) => this.delivery.deliver(reminder, isStored),
		};
		this.#shards = Array.from({ length: SHARD_COUNT }, (_, shard) => new ReminderShard(shard, options));
		this.#clock.schedule(0, () => void this.#watch());
	}

	async add(reminder: StoredReminder): Promise<number> {
		const { actor, repeat, module } = reminder;
		const due = repeat === undefined ? reminder.due : nextDue(repeat, reminder.due);
		const version = repeat === undefined ? this.#version.choose() : 2;
		await this.#stored.set({ ...reminder, due, module: version === 1 ? module : relativeModule(module) }, version);
		void this.#notify(actor, version);
		return due;
	}

	/** Notifies the node that fires the actor's reminders that they have changed. Never rejects. */
	async #notify(actor: string, version: 1 | 2): Promise<void> {
		const node = this.#nodes[version].nameOf(this.#owners(version)(pageOf(actor).shard) ?? "");
		// If the notification is lost, that node finds the reminder at its next poll.
		if (node !== undefined)
			await callAt({ node }, { timeout: RETRY_DELAY_MS, background: true }, this.#runtime.place())
				.spawnFn(version === 1 ? pollReminders : pollBucket, actor)
				.outcome();
	}

	poll(page: Page): void {
		this.#shards[page.shard]!.poll(page);
	}

	/** Polls all shards of this node. */
	async pollAll(): Promise<void> {
		const isAlone = this.#runtime.address === "";
		if (this.#isClosed || this.#owned().length === 0 || (isAlone && !this.#mayOpen())) return;
		try {
			if (await this.#stored.exist()) {
				for (const shard of this.#owned()) shard.poll();
				// The only reminders may be in the share of a node with another store, and then no activation would find that out.
				this.#storeCheck.start();
			} else if (!isAlone) this.#pollIn(POLL_MS);
			this.#failedPolls = 0;
		} catch (error) {
			this.#failedPolls += 1;
			if (this.#failedPolls === WARN_AFTER_POLLS)
				warn(`cannot read the actor store: ${errorMessage(error)}; reminders do not fire until that succeeds`);
			this.#pollIn(RETRY_DELAY_MS);
		}
	}

	/** Resolves when the methods that were called have finished. No others are called any more. */
	async drain(): Promise<void> {
		const finished = this.#stop();
		// Other tasks may keep this node for long. A node that misses the notification takes its shards when this one has left.
		const nodes = new NodeNames(this.#runtime, TAKE_SHARDS_ID);
		const members = nodes.members();
		if (members.includes(nodes.self))
			for (const node of members) if (node !== nodes.self) void nodes.at(node).spawnFn(takeShards).outcome();
		await finished;
	}

	/** Called when the node's calls have ended, and before its store is closed. */
	async close(): Promise<void> {
		await waitAtMost(this.#clock, RELEASE_TIMEOUT_MS, this.#stop());
	}

	#stop(): Promise<unknown> {
		this.#isClosed = true;
		this.#timer?.cancel();
		return Promise.all(this.#shards.map((shard) => shard.drain()));
	}

	#pollIn(delay: number): void {
		this.#timer?.cancel();
		if (!this.#isClosed) this.#timer = this.#clock.schedule(delay, () => void this.pollAll());
	}

	/** Shards get other owners when members join and leave, and when one is cut off or takes part again. */
	async #watch(): Promise<void> {
		await this.#runtime.settled;
		const listMembers = (): string => this.#nodes[1].members().join();
		let members = "";
		const onChange = (): void => {
			members = listMembers();
			this.#version.update();
			void this.pollAll();
		};
		onChange();
		for await (const { kind } of this.#runtime.events()) {
			if (kind === "replaced" || kind === "moved") continue;
			if ((kind !== "suspected" && kind !== "changed") || listMembers() !== members) onChange();
		}
	}

	#findOldNodes(): string[] {
		const current = new Set(this.#nodes[2].members());
		return this.#nodes[1].members().flatMap((node) => (current.has(node) ? [] : [this.#nodes[1].nameOf(node)!]));
	}

	#owned(): readonly ReminderShard[] {
		const { self } = this.#nodes[1];
		const owners = [this.#owners(1), this.#owners(2)];
		return this.#shards.filter((_, shard) => owners.some((ownerOf) => ownerOf(shard) === self));
	}

	#owners(version: 1 | 2): (shard: number) => string | undefined {
		const members = this.#nodes[version].members();
		const stopping = new Set(this.#runtime.nodes().flatMap(({ draining, instance }) => (draining ? [instance] : [])));
		const ownerOf = ownersAmong(
			members.filter((member) => !stopping.has(member) && this.#storeCheck.isSharedWith(member)),
		);
		return (shard) => ownerOf(nameOfPage({ shard }));
	}
}
