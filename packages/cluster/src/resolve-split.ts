/**
 * Decides which members one side of a partition treats as gone. Each side decides for itself and sees only what it
 * knows, and still at most one side continues. The rules are those of Pekko's split brain resolver.
 *
 * S1  Members that are joining do not count. Members that are leaving count. Members that are exiting or down do not.
 * S2  The other side may have seen that a member has finished joining or leaving. If this would change the decision,
 *     the side that would continue ends as well. One case remains in which both of two halves continue: a joining
 *     member has the first name of all, and only its own side has seen that it is up.
 * S3  If two members do not reach each other while others reach both, neither of the two continues.
 */
import { SkeinError } from "@skein/kernel";

export interface SplitMember {
	readonly name: string;
	readonly status: "joining" | "up" | "leaving" | "exiting" | "down";
	/** The order in which members joined. The oldest has 1. */
	readonly joined: number;
	readonly roles: readonly string[];
}

export interface Split {
	readonly strategy: "keep-majority" | "static-quorum" | "keep-oldest" | "down-all" | "lease-majority";
	/**
	 * For `static-quorum`: the number of members that a side needs to continue. The whole cluster must have fewer than
	 * twice as many.
	 */
	readonly quorum?: number | undefined;
	/** If given, only members with this role count. */
	readonly role?: string | undefined;
	/** For `keep-oldest`: whether the oldest member ends when it alone is cut off from two or more. Default true. */
	readonly downIfAlone?: boolean | undefined;
	/** All members, including those of this side. */
	readonly members: readonly SplitMember[];
	/** The names of the members that this side does not reach. */
	readonly unreachable: readonly string[];
	/** Pairs of members of which the first does not reach the second, while others do. */
	readonly indirect?: readonly (readonly [from: string, to: string])[] | undefined;
	/** For `lease-majority`: whether this side has got the lease. */
	readonly leaseHeld?: boolean | undefined;
}

/** The side that ends: the one that decides, the other one, or both. */
type Decision = "here" | "there" | "all";

/** Changes of members that this side may not have seen. */
interface UnseenChanges {
	/** Whether joining members may be up. */
	readonly mayBeUp?: boolean;
	/** Whether leaving members may be gone. */
	readonly mayBeGone?: boolean;
}

/**
 * Returns the names of the members that this side must treat as gone. These may include members of this side. The list
 * is empty if all members reach each other.
 * @throws SKEIN_CONFIG_INVALID if `static-quorum` has no quorum
 */
export function resolveSplit(split: Split): string[] {
	const { members, unreachable, indirect = [], strategy } = split;
	const between = new Set(indirect.flat());
	if (unreachable.length === 0 && between.size === 0) return [];
	const view = new SplitView(split);
	const isCut = unreachable.some((name) => !between.has(name));
	const decision = isCut || between.size === 0 || endsAll(view) ? DECISIONS[strategy](view) : undefined;
	const ends = ({ name, status }: SplitMember): boolean => {
		if (status === "exiting" || status === "down") return false;
		if (between.has(name) || decision === "all") return true;
		// Without the lease, the members that reach each other end, too.
		if (decision === undefined) return strategy === "lease-majority" && !split.leaseHeld && view.isHere(name);
		return decision === (view.isHere(name) ? "here" : "there");
	};
	return members.filter(ends).map(({ name }) => name);
}

class SplitView {
	readonly split: Split;
	readonly #unreachable: ReadonlySet<string>;

	constructor(split: Split) {
		this.split = split;
		this.#unreachable = new Set(split.unreachable);
	}

	isHere(name: string): boolean {
		return !this.#unreachable.has(name);
	}

	/** The members that count (S1). */
	members({ mayBeUp = false, mayBeGone = false }: UnseenChanges = {}): readonly SplitMember[] {
		const { role, members } = this.split;
		return members.filter(({ status, roles }) => {
			if (role !== undefined && !roles.includes(role)) return false;
			return status === "up" || (status === "leaving" && !mayBeGone) || (status === "joining" && mayBeUp);
		});
	}

	here(unseen?: UnseenChanges): number {
		return this.members(unseen).filter(({ name }) => this.isHere(name)).length;
	}

	there(unseen?: UnseenChanges): number {
		return this.members(unseen).length - this.here(unseen);
	}

	/** The member that comes first in this order. The result is undefined if no member counts. */
	first(compare: (one: SplitMember, other: SplitMember) => number, unseen?: UnseenChanges): SplitMember | undefined {
		return this.members(unseen).toSorted(compare)[0];
	}
}

const byName = (one: SplitMember, other: SplitMember): number => (one.name < other.name ? -1 : 1);
const byAge = (one: SplitMember, other: SplitMember): number => one.joined - other.joined || byName(one, other);

const DECISIONS: Readonly<Record<Split["strategy"], (view: SplitView) => Decision>> = {
	"down-all": () => "all",
	"lease-majority": ({ split }) => (split.leaseHeld ? "there" : "here"),
	"static-quorum": (view) => {
		if (endsAll(view)) return "all";
		return view.here() >= quorumOf(view) ? "there" : "here";
	},
	"keep-majority": (view) => {
		const gone = { mayBeGone: true };
		const decide = (first: SplitMember | undefined, here: number, there: number): Decision => {
			if (first === undefined) return "all";
			const isKept = here === there ? view.isHere(first.name) : here > there;
			return isKept ? "there" : "here";
		};
		const decision = decide(view.first(byName), view.here(), view.there());
		if (decision !== "there") return decision;
		return same(decision, decide(view.first(byName, gone), view.here(gone), view.there({ mayBeUp: true })));
	},
	"keep-oldest": (view) => {
		const { downIfAlone = true } = view.split;
		const decide = (unseen: UnseenChanges): Decision => {
			const oldest = view.first(byAge, { ...unseen, mayBeUp: false });
			if (oldest === undefined) return "all";
			const isHere = view.isHere(oldest.name);
			const [own, other] = isHere ? [view.here(unseen), view.there(unseen)] : [view.there(unseen), view.here(unseen)];
			const isAlone = downIfAlone && own === 1 && other >= 2;
			return isHere === isAlone ? "here" : "there";
		};
		const decision = decide({});
		return decision === "there" ? same(decision, decide({ mayBeGone: true, mayBeUp: downIfAlone })) : decision;
	},
};

/** Applies S2. */
const same = (decision: Decision, ifChanged: Decision): Decision => (decision === ifChanged ? decision : "all");

/** Whether both sides could have a quorum, so that no side may continue. */
function endsAll(view: SplitView): boolean {
	const { strategy } = view.split;
	return strategy === "down-all" || (strategy === "static-quorum" && view.members().length > 2 * quorumOf(view) - 1);
}

function quorumOf({ split: { quorum } }: SplitView): number {
	if (quorum !== undefined && Number.isInteger(quorum) && quorum > 0) return quorum;
	throw new SkeinError(
		"SKEIN_CONFIG_INVALID",
		`the strategy static-quorum needs a quorum that is a whole number of 1 or more, not ${quorum}`,
	);
}

interface LeaseRecord {
	/** The instances of the nodes that continue. */
	readonly members: readonly string[];
	readonly revision: number;
}

export interface LeaseStore {
	/** The result is undefined if there is no record, or if its time is over. */
	read(): Promise<LeaseRecord | undefined>;
	/**
	 * Returns false if another node has written a record meanwhile.
	 * @param revision the revision of the record that is replaced; 0 if there was none
	 */
	write(members: readonly string[], revision: number): Promise<boolean>;
}

export interface LeaseClaim {
	/**
	 * The instance of the node that asks. It is undefined for a program, which continues with the nodes that it reaches.
	 */
	readonly own: string | undefined;
	/** The nodes of this side, by instance, and those that do not respond. */
	readonly here: readonly string[];
	readonly lost: readonly string[];
}

/**
 * Gives the lease to one side of a network partition. The sides share a record, which names the nodes that continue.
 *
 * E1  Of several sides that ask within the life of a record, only one gets it.
 * E2  A record that names nodes of both sides was written for an earlier partition, and is replaced.
 * @returns whether this side has the lease
 */
export async function takeLease(store: LeaseStore, { own, here, lost }: LeaseClaim): Promise<boolean> {
	if (here.length === 0) return false;
	for (;;) {
		const record = await store.read();
		if (record !== undefined) {
			const isNamed =
				own === undefined ? here.some((one) => record.members.includes(one)) : record.members.includes(own);
			if (!isNamed) return false;
			if (!lost.some((one) => record.members.includes(one))) return true;
		}
		if (await store.write(here, record?.revision ?? 0)) return true;
	}
}
