/** Reacts for the keyed actors of a node when other nodes join or leave, or when it is cut off from them. */
import type { Timer } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { PartitionGuard } from "@skein/runtime/seam";
import type { ActorHome } from "../actor-home.js";
import type { NodeNames } from "./node-names.js";

/** How long an actor has to stop when its node is cut off by a network partition. */
const STOP_GRACE_MS = 1_000;
/** A node that joins may bring duplicate activations. Within this time the directory has ended one of each pair. */
const REVALIDATE_AFTER_JOIN_MS = 5_000;
/** How often revalidation is required again while a lost or unreached node may be running the same actors. */
const RENEW_INTERVAL_MS = 5_000;
/** How long a node that has reached nobody checks each message. Its seeds may be gone for good. */
const MAX_ALONE_MS = 600_000;

export interface MemberWatchOptions {
	readonly home: ActorHome;
	readonly nodes: NodeNames;
	readonly partition: PartitionGuard;
	/** The actors that are active or activating here, with a value of its own for each activation. */
	readonly activations: ReadonlyMap<string, unknown>;
	/** Makes the actors here, or one of them, check their revisions for this many milliseconds and once after that. */
	readonly revalidate: (duration: number, id?: string) => void;
	/** Called when nodes may have joined or left. */
	readonly onChange: () => void;
	/** Called instead when a node's labels or taints may have changed. */
	readonly onNodeChange: () => void;
}

export class MemberWatch {
	/** How often the members have changed. */
	changes = 0;
	readonly #options: MemberWatchOptions;
	/** True if the last change of the members included a join. */
	#hasGrown = false;
	/** True while a lost or unreached node may be running the same actors. */
	#isRenewing = false;
	#timer: Timer | undefined;
	#firstActivationAt: number | undefined;

	constructor(runtime: Runtime, options: MemberWatchOptions) {
		this.#options = options;
		void this.#watch(runtime);
	}

	/** @param changes as it was before the actor's state was loaded */
	onActivated(id: string, changes: number): void {
		const { home, partition, revalidate } = this.#options;
		if (this.#firstActivationAt === undefined) {
			this.#firstActivationAt = home.clock.now();
			// No event reports that a seed does not respond.
			if (!this.#isRenewing) this.#renewRevalidation();
		}
		if (this.#isRenewing && (partition.mayBeSplit || this.#hasStartedAlone)) revalidate(2 * RENEW_INTERVAL_MS, id);
		else if (changes !== this.changes) revalidate(REVALIDATE_AFTER_JOIN_MS, id);
	}

	async #watch(runtime: Runtime): Promise<void> {
		const { nodes, partition, onChange, onNodeChange } = this.#options;
		let members = new Set(nodes.members());
		this.#renewRevalidation();
		for await (const { kind } of runtime.events()) {
			const { changes } = this;
			if (kind !== "replaced" && kind !== "moved") members = this.#compare(members);
			if (!this.#isRenewing || changes !== this.changes) this.#renewRevalidation();
			if (partition.isCutOff) this.#endAll();
			if (kind === "suspected" || kind === "replaced" || kind === "moved") continue;
			// A suspicion also changes the standing of this node. If it is refuted, the directory need not have been rebuilt.
			const isSuspicion = partition.isUnsure && !this.#hasGrown;
			// A node that was cut off becomes a member again by a change of its labels.
			if (kind !== "changed" || (changes !== this.changes && !isSuspicion)) onChange();
			else onNodeChange();
		}
		this.#timer?.cancel();
	}

	/**
	 * Where both sides of a partition continue, only the store knows what the other side has saved, so each message is checked. A dead
	 * machine looks the same and never returns. So once another node has joined, there is only one check in each interval.
	 */
	#renewRevalidation(): void {
		const { home, nodes, partition, revalidate } = this.#options;
		this.#timer?.cancel();
		this.#isRenewing = partition.mayBeSplit || this.#hasUnreachedSeed;
		// No event reports a node that others reach, and that this one has never reached.
		if (this.#isRenewing || (this.#firstActivationAt !== undefined && nodes.members().length > 1))
			this.#timer = home.clock.schedule(RENEW_INTERVAL_MS, () => this.#renewRevalidation());
		if (!this.#isRenewing) return;
		revalidate((partition.mayBeSplit && !this.#hasGrown) || this.#hasStartedAlone ? 2 * RENEW_INTERVAL_MS : 0);
	}

	/** A node that has never had a keyed actor has nothing to check. */
	get #hasUnreachedSeed(): boolean {
		return this.#firstActivationAt !== undefined && this.#options.partition.hasUnreachedSeeds;
	}

	/** Whether an unreached seed is worth a check of each message. Many healthy clusters list a seed that is down. */
	get #hasStartedAlone(): boolean {
		const { home, nodes } = this.#options;
		return (
			this.#hasUnreachedSeed &&
			home.clock.now() < this.#firstActivationAt! + MAX_ALONE_MS &&
			nodes.members().length === 1
		);
	}

	/** Makes the actors here revalidate their states if the members have changed. Returns the current members. */
	#compare(before: ReadonlySet<string>): Set<string> {
		const members = this.#options.nodes.members();
		const hasJoined = members.some((member) => !before.has(member));
		if (hasJoined || members.length !== before.size) {
			this.changes += 1;
			this.#hasGrown = hasJoined;
			this.#options.revalidate(hasJoined ? REVALIDATE_AFTER_JOIN_MS : 0);
		}
		return new Set(members);
	}

	/** The surviving side of the partition may activate them again soon. */
	#endAll(): void {
		const { home, activations } = this.#options;
		for (const [id, activation] of activations) {
			void home.stop(id, false);
			home.clock.schedule(STOP_GRACE_MS, () => {
				// If the partition has healed, the key may have another activation here.
				if (activations.get(id) === activation) home.kill(id);
			});
		}
	}
}
