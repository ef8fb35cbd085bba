/** If arguments belong to value kinds, some nodes may already have their data. The call then prefers these nodes. */
import { findValueKind } from "@skein/codec";
import type { CallPlan } from "./call-plan.js";

/** How many bytes each node has, by the node's name. */
export type Copies = Readonly<Record<string, number>>;

/** Plans are cached by the copies and by the original plan, so that the scheduler recognises a request that it has seen. */
const plans = new WeakMap<Copies, WeakMap<CallPlan, CallPlan>>();
/** Caches the sum of two, for the same reason. */
const sums = new WeakMap<Copies, WeakMap<Copies, Copies>>();

/** The plan for a call with these arguments. The node that has most of their bytes is preferred most. */
export function preferCopies(plan: CallPlan, args: readonly unknown[]): CallPlan {
	const copies = copiesOf(args);
	return copies === undefined ? plan : planWith(plan, copies);
}

/** Undefined if no node is known to have anything. */
export function copiesOf(args: readonly unknown[]): Copies | undefined {
	let all: Copies | undefined;
	for (const value of args) {
		const copies = typeof value === "object" && value !== null ? findValueKind(value)?.copies?.(value) : undefined;
		if (copies === undefined || Object.keys(copies).length === 0) continue;
		all = all === undefined ? copies : known(sums, all, copies, add);
	}
	return all;
}

export const planWith = (plan: CallPlan, copies: Copies): CallPlan =>
	known(plans, copies, plan, () => ({ ...plan, request: Object.freeze({ ...plan.request, copies }) }));

function add(one: Copies, other: Copies): Copies {
	const sum = { ...one };
	for (const [node, bytes] of Object.entries(other)) sum[node] = (sum[node] ?? 0) + bytes;
	return sum;
}

/** Memoizes `make` for this pair, as long as both exist. */
function known<A extends object, B extends object, V>(
	table: WeakMap<A, WeakMap<B, V>>,
	one: A,
	other: B,
	make: (one: A, other: B) => V,
): V {
	let inner = table.get(one);
	if (inner === undefined) {
		inner = new WeakMap();
		table.set(one, inner);
	}
	let value = inner.get(other);
	if (value === undefined) {
		value = make(one, other);
		inner.set(other, value);
	}
	return value;
}
