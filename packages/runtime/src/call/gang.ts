/** Calls that are placed together, and their reservations. */
import type { GroupStrategy, Link } from "@skein/kernel";

/** One gang, from its first member until all members are sent. */
export interface Gang<C> {
	readonly strategy: GroupStrategy | undefined;
	readonly size: number;
	readonly members: C[];
	/** What the gang asks for on each node, in the order in which the nodes are asked. Empty while it waits. */
	rooms: Reservation<C>[][];
	/** True after all members were sent, or after the gang has failed. */
	isOver: boolean;
	/** Used only in a thread: its id for the first member that was sent. */
	first: number | undefined;
}

/** What a thread says about each member of a gang that one of its tasks spawns. */
export interface GangMember {
	/** The thread's id for the first member. */
	readonly first: number;
	readonly size: number;
	readonly strategy?: GroupStrategy | undefined;
}

export interface Reservation<C> {
	readonly id: number;
	readonly call: C;
	readonly node: string;
	readonly gpus: readonly number[];
	/** The link over which the request was sent. Undefined on this node. */
	link: Link | undefined;
	state: "wanted" | "asked" | "held";
}

export const createGang = <C>(size: number, strategy: GroupStrategy | undefined): Gang<C> => ({
	strategy,
	size,
	members: [],
	rooms: [],
	isOver: false,
	first: undefined,
});
