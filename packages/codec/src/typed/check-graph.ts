/**
 * Runs a generated check on a value with cycles. The check of a recursive type would follow a cycle forever, so it calls
 * `visit` instead while that is set.
 *
 * An object is assumed to fit while it is being checked, or while its check is postponed to keep the stack shallow. If an
 * assumption proves wrong, the check runs again with what is known by then.
 */
import { SkeinError } from "@skein/kernel";
import { graphCount, isGraph } from "../graph.js";
import { codecKit, type RecursiveCheck } from "./codec-kit.js";
import type { Violation } from "./violation.js";

const MAX_DEPTH = 1000;
/** A check that gets deeper than this is probably following a cycle. */
const SHALLOW_DEPTH = 32;
const TOO_DEEP = Symbol("a value that may have a cycle");

/** Wraps a generated check. In a thread that has seen no cycle it adds two comparisons. */
export const withCycles =
	<T, V>(id: string, check: (value: T) => V | undefined) =>
	(value: T): V | undefined => {
		const found = graphCount === 0 ? checkPlain(check, value) : isGraph(value) ? TOO_DEEP : checkShallow(check, value);
		return found === TOO_DEEP ? checkGraph(id, () => check(value)) : found;
	};

/** The stack overflows if the value has a cycle that no encoder has seen yet. */
function checkPlain<T, V>(check: (value: T) => V | undefined, value: T): V | undefined | typeof TOO_DEEP {
	try {
		return check(value);
	} catch (error) {
		if (error instanceof RangeError) return TOO_DEEP;
		throw error;
	}
}

let shallowDepth = 0;

/**
 * A value that is not the root of a graph may still contain one that was decoded separately: the contents of a shared
 * value, or the variables that a map has captured.
 */
function checkShallow<T, V>(check: (value: T) => V | undefined, value: T): V | undefined | typeof TOO_DEEP {
	const outer = codecKit.visit;
	const outerDepth = shallowDepth;
	codecKit.visit = visitShallow;
	try {
		return check(value);
	} catch (error) {
		if (error === TOO_DEEP) return TOO_DEEP;
		throw error;
	} finally {
		codecKit.visit = outer;
		shallowDepth = outerDepth;
	}
}

function visitShallow(check: RecursiveCheck, value: unknown): Violation | undefined {
	if (++shallowDepth > SHALLOW_DEPTH) throw TOO_DEEP;
	const found = check(value, true);
	shallowDepth -= 1;
	return found;
}

function checkGraph<V>(id: string, checkRoot: () => V | undefined): V | undefined {
	const outer = codecKit.visit;
	const failed = new Results();
	try {
		for (;;) {
			const before = failed.size;
			const found = runOnce(checkRoot, failed);
			if (found !== undefined || failed.size === before) return found;
		}
	} catch (cause) {
		if (!(cause instanceof RangeError)) throw cause;
		const message = `${id}: the value has a cycle, which the checks of an earlier build cannot follow; build the program again with Skein 0.4.0 or later`;
		throw new SkeinError("SKEIN_CODEC_UNSENDABLE", message, { cause, details: { id } });
	} finally {
		codecKit.visit = outer;
	}
}

function runOnce<V>(checkRoot: () => V | undefined, failed: Results): V | undefined {
	const visited = new Results();
	const postponed: [RecursiveCheck, unknown][] = [];
	let depth = 0;
	const run = (check: RecursiveCheck, value: unknown): Violation | undefined => {
		depth += 1;
		const found = check(value, true);
		depth -= 1;
		if (found !== undefined) failed.set(check, value, found);
		return found;
	};
	codecKit.visit = (check, value) => {
		if (typeof value !== "object" || value === null) return check(value, true);
		if (failed.has(check, value) || visited.has(check, value)) return failed.get(check, value);
		visited.set(check, value, undefined);
		if (depth < MAX_DEPTH) return run(check, value);
		postponed.push([check, value]);
		return undefined;
	};
	const found = checkRoot();
	if (found === undefined) for (const [check, value] of postponed) run(check, value);
	return found;
}

/** Results by check and object. */
class Results {
	size = 0;
	readonly #byCheck = new Map<RecursiveCheck, Map<unknown, Violation | undefined>>();

	has(check: RecursiveCheck, value: unknown): boolean {
		return this.#byCheck.get(check)?.has(value) === true;
	}

	get(check: RecursiveCheck, value: unknown): Violation | undefined {
		return this.#byCheck.get(check)?.get(value);
	}

	set(check: RecursiveCheck, value: unknown, found: Violation | undefined): void {
		const results = this.#byCheck.get(check) ?? new Map();
		this.#byCheck.set(check, results.set(value, found));
		this.size += 1;
	}
}
