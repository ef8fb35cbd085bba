/** A run with all that belongs to it, in the form in which it goes from one store to another. It is the form of `sql/tables.ts`. */

export interface WholeRun {
	readonly id: string;
	/** A value of `STATE`. */
	readonly state: number;
	readonly due: number;
	readonly since: number;
	readonly queue: string;
	readonly priority: number;
	readonly token: number;
	readonly signals: number;
	readonly waiters: string;
	readonly head: string;
	readonly args: Uint8Array | null;
	readonly result: Uint8Array | null;
	/** Ordered by kind, and then by number. */
	readonly items: readonly WholeItem[];
}

export interface WholeItem {
	/** A value of `ITEM`. */
	readonly kind: number;
	readonly number: number;
	readonly since: number;
	readonly head: string;
	readonly bytes: Uint8Array;
}

export interface WholeRunPage {
	readonly runs: readonly WholeRun[];
	/** The runs that could not be read. */
	readonly problems: readonly { readonly id: string; readonly reason: string }[];
	/** Undefined for the last page. */
	readonly next: string | undefined;
}

/** `known` if the store has this state of the run or a later one, and `conflict` if it has another run or another state with the id. */
export type Imported = "copied" | "known" | "conflict";

/** What `skein durable move` needs of a store. */
export interface RunTransfer {
	/** Whether a node may still be working on a run. */
	isBusy(): Promise<boolean>;
	/** No attempt has had a greater fencing token. */
	lastToken(): Promise<number>;
	/** @param after `next` of the page before */
	exportRuns(after?: string): Promise<WholeRunPage>;
	/** Stores a random mark, by which the source of a move can tell that it is the target. Absent unless `importRuns` is there. */
	readonly setMark?: (mark: string) => Promise<void>;
	readonly hasMark?: (mark: string) => Promise<boolean>;
	/** Absent if the store takes no runs of others. Later attempts get fencing tokens above `token`. */
	readonly importRuns?: (runs: readonly WholeRun[], token: number) => Promise<readonly Imported[]>;
}

/** A page ends with the run that reaches this size. */
export const PAGE_BYTES = 8 * 1024 * 1024;

export const sizeOf = ({ head, args, result, items }: WholeRun): number =>
	items.reduce((sum, { bytes }) => sum + bytes.length, head.length + (args?.length ?? 0) + (result?.length ?? 0));

export const ITEM_COLUMNS = ["kind", "number", "since", "head", "bytes"] as const;
