/**
 * Remembers where actors by identity live: those whose id this node owns. It does not know how they are made.
 *
 * I1  an id has one activation at a time, however many ask for it at once.
 * I2  when nodes come or go, entries move to their new owners and actors stay where they are: before an owner makes anything, every node
 *     has told it what lives there.
 * I3  an activation that fails leaves no entry: who asks next tries anew.
 * I4  of two activations of one id, as after a network that was cut, the one on the node with the lower instance stays, whoever finds them.
 */
import type { Clock } from "@skein/kernel";
import { ownersAmong } from "./node-names.js";

/** The address of an actor. */
export interface Spot {
	/** The instance of the node. */
	readonly host: string;
	/** The number of the thread there. */
	readonly key: number;
}

export type Entry = readonly [id: string, spot: Spot];

export interface Answer {
	/** False if another node owns the id by now. That node has to be asked. */
	readonly isOwner: boolean;
	readonly spot?: Spot;
}

export interface DirectoryOptions {
	/** The instance of this node. */
	readonly self: string;
	/** Returns the instances of the nodes that can own ids now. */
	readonly members: () => readonly string[];
	/** Asks `member`, which may be this node, what it knows of the ids that this node owns among `members`. Rejects if that node is gone. */
	readonly ask: (member: string, members: readonly string[]) => PromiseLike<readonly Entry[]>;
	/** Resolves with true if the actor is no longer there. If its end has begun, this waits for the end. */
	readonly hasLeft: (id: string, spot: Spot) => PromiseLike<boolean>;
	readonly end: (id: string, spot: Spot) => void;
	readonly clock: Pick<Clock, "now">;
}

/**
 * For so many milliseconds a node still tells of entries that it has handed over. Another node may take the place of the new owner before
 * that one has heard of them, and would hear of them from nobody else.
 */
const TOLD = 60_000;

interface Known {
	readonly spot: Promise<Spot>;
	/** Set while the node of the actor is asked, because somebody did not find the actor there. */
	check?: Promise<void> | undefined;
	/** The time at which the entry was handed over to another owner. */
	givenAt?: number;
}

export class Directory {
	readonly #options: DirectoryOptions;
	readonly #known = new Map<string, Known>();
	/** The nodes that have told what lives there since a node has gone. */
	readonly #heard = new Set<string>();
	#members: readonly string[] = [];
	#hearing: Promise<void> = Promise.resolve();

	constructor(options: DirectoryOptions) {
		this.#options = options;
	}

	/** Returns the node that remembers the id, as this node sees the cluster. */
	ownerOf(id: string): string {
		const { members, self } = this.#options;
		return ownersAmong(members())(id) ?? self;
	}

	/**
	 * Finds the address of the actor. If it does not live, `activate` makes it. Without `activate` the answer then has no address.
	 * @param isMissed true if the caller did not find the actor where it was said to be
	 */
	async find(id: string, activate: (() => Promise<Spot>) | undefined, isMissed: boolean): Promise<Answer> {
		await this.hear();
		if (isMissed) await this.#check(id).then(() => this.hear());
		if (this.ownerOf(id) !== this.#options.self) return { isOwner: false };
		const known = this.#known.get(id) ?? (activate && this.#remember(id, activate()));
		if (known === undefined) return { isOwner: true };
		delete known.givenAt;
		return { isOwner: true, spot: await known.spot };
	}

	/**
	 * Lets an actor live elsewhere. Who asks for it meanwhile waits. Nothing happens if the actor does not live at `from`.
	 * @param move resolves with the address that the actor has then
	 */
	async move(id: string, from: Spot, move: () => Promise<Spot>): Promise<boolean> {
		await this.hear();
		const known = this.#known.get(id);
		const spot = await known?.spot.catch(() => undefined);
		const isThere = spot?.host === from.host && spot.key === from.key && this.#known.get(id) === known;
		if (!isThere || this.ownerOf(id) !== this.#options.self) return false;
		return (await this.#remember(id, move()).spot).host !== from.host;
	}

	/** Removes the entry of an actor that has ended. */
	async forget(id: string, { host, key }: Spot): Promise<void> {
		const known = this.#known.get(id);
		const spot = await known?.spot.catch(() => undefined);
		if (spot?.host === host && spot.key === key && this.#known.get(id) === known) this.#known.delete(id);
	}

	/** Hands over the entries that `owner` has now. */
	async give(owner: string, members: readonly string[]): Promise<Entry[]> {
		if (owner === this.#options.self) return [];
		const now = this.#options.clock.now();
		const ownerAmong = ownersAmong(members);
		const spots: Promise<Entry | undefined>[] = [];
		for (const [id, known] of this.#known) {
			if (ownerAmong(id) !== owner) continue;
			known.givenAt ??= now;
			if (now - known.givenAt > TOLD) this.#known.delete(id);
			else
				spots.push(
					known.spot.then(
						(spot) => [id, spot],
						() => undefined,
					),
				);
		}
		return (await Promise.all(spots)).filter((entry) => entry !== undefined);
	}

	/** Returns a function that tells whether the nodes have been asked again since now. */
	watchHearing(): () => boolean {
		const hearing = this.#hearing;
		return () => hearing !== this.#hearing;
	}

	/** Another node has acted as the owner of ids of this one. All nodes are asked again before the next answer. */
	invalidate(): void {
		this.#members = [];
	}

	/** Resolves when every node has told what lives there. */
	async hear(): Promise<void> {
		for (;;) {
			const members = [...this.#options.members()].sort();
			if (members.join() !== this.#members.join()) {
				// The other nodes are asked for what only a node that has gone knew.
				if (this.#members.some((member) => !members.includes(member))) this.#forgetLost(members);
				// While it was cut off it owned nothing, so it was told of nothing.
				if (!this.#members.includes(this.#options.self)) this.#heard.clear();
				this.#members = members;
				this.#hearing = this.#hearAll(members);
			}
			const hearing = this.#hearing;
			await hearing;
			if (hearing === this.#hearing && members.join() === [...this.#options.members()].sort().join()) return;
		}
	}

	#forgetLost(members: readonly string[]): void {
		this.#heard.clear();
		for (const [id, known] of this.#known) {
			known.spot.then(
				({ host }) => {
					if (!members.includes(host) && this.#known.get(id) === known) this.#known.delete(id);
				},
				() => undefined,
			);
		}
	}

	async #hearAll(members: readonly string[]): Promise<void> {
		const { ask } = this.#options;
		await Promise.all(
			members.map(async (member) => {
				if (this.#heard.has(member)) return;
				try {
					await Promise.all((await ask(member, members)).map(([id, spot]) => this.#learn(id, spot)));
					this.#heard.add(member);
				} catch (error) {
					// If the node lives, it has to be asked again.
					if (this.#options.members().includes(member)) throw error;
				}
			}),
		).catch((error: unknown) => {
			this.#members = [];
			throw error;
		});
	}

	async #learn(id: string, spot: Spot): Promise<void> {
		const { hasLeft, end } = this.#options;
		const known = this.#known.get(id);
		const before = await known?.spot.catch(() => undefined);
		if (before?.host === spot.host && before.key === spot.key) return;
		if (before !== undefined && !(await hasLeft(id, before))) {
			// What was told may be older than the end of that actor.
			if (await hasLeft(id, spot)) return;
			// Nodes that meet again may both be the owner for a moment, and have to choose the same one.
			const stays = before.host < spot.host;
			end(id, stays ? spot : before);
			if (stays) return;
		}
		if (this.#known.get(id) === known) this.#remember(id, Promise.resolve(spot));
	}

	#remember(id: string, spot: Promise<Spot>): Known {
		const known: Known = { spot };
		this.#known.set(id, known);
		spot.catch(() => {
			if (this.#known.get(id) === known) this.#known.delete(id);
		});
		return known;
	}

	/** Asks the node of the actor once, however many callers did not find the actor. */
	#check(id: string): Promise<void> {
		const known = this.#known.get(id);
		if (known === undefined) return Promise.resolve();
		known.check ??= this.#ask(id, known);
		return known.check;
	}

	async #ask(id: string, known: Known): Promise<void> {
		try {
			if ((await this.#options.hasLeft(id, await known.spot)) && this.#known.get(id) === known) this.#known.delete(id);
		} finally {
			known.check = undefined;
		}
	}
}
