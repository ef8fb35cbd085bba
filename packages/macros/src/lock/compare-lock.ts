/** Compares the functions of a project with the lock: which are missing, which no longer fit, and which are new. */
import { compareContracts } from "../contract/compare-contracts.js";
import type { ProjectFunction } from "../project/describe-project.js";
import { formatPosition } from "../source/position.js";
import { typeText } from "../types/type-text.js";
import { type Lock, type LockedContract, type LockedFunction, MAX_EARLIER } from "./lock.js";

export interface LockProblem {
	readonly kind: "vanished" | "renamed" | "incompatible";
	readonly id: string;
	/** What is wrong and what to do about it, in lines. */
	readonly message: string;
}

export interface LockComparison {
	readonly problems: readonly LockProblem[];
	/** Ids that the lock does not have yet, and ids whose contract has changed in a compatible way. */
	readonly added: readonly string[];
	readonly changed: readonly string[];
	/** The lock that `--accept` writes. */
	readonly accepted: Lock;
}

/** Closures are left out, because only the program that contains them calls them. */
export function compareLock(lock: Lock, all: readonly ProjectFunction[]): LockComparison {
	const functions = all.filter(({ kind }) => kind !== "closure");
	const byName = new Map<string, ProjectFunction>();
	for (const one of functions) for (const name of [one.id, ...aliasesOf(one)]) byName.set(name, one);
	const locked = new Map(lock.functions.map((one) => [one.id, one]));
	const added = functions.filter(({ id }) => !locked.has(id));
	const problems: LockProblem[] = [];
	const changed: string[] = [];
	for (const before of lock.functions) {
		const now = byName.get(before.id);
		if (now === undefined) problems.push(vanished(before, added));
		else if (now.contract.hash !== before.contract.hash) {
			const misfit = compareContracts(before.contract.signature, now.contract.signature);
			if (misfit === undefined) changed.push(before.id);
			else problems.push(incompatible(before, now, misfit));
		}
	}
	return { problems, added: added.map(({ id }) => id), changed, accepted: accept(functions, lock) };
}

const aliasesOf = ({ options }: ProjectFunction): string[] =>
	Array.isArray(options.aliases) ? options.aliases.filter((one): one is string => typeof one === "string") : [];

function vanished(before: LockedFunction, added: readonly ProjectFunction[]): LockProblem {
	const { id, contract } = before;
	const twin =
		added.find((one) => one.contract.hash === contract.hash && !isTrivial(contract)) ?? likelyRename(before, added);
	if (twin !== undefined) {
		const lines = [
			`${id} was removed, and ${twin.id} (${formatPosition(twin)}) has the same contract.`,
			`  Renamed? Keep old callers: distributed({ aliases: [${JSON.stringify(id)}] }, …)`,
			"  Not the same function? Accept that callers of the old one fail: skein check --accept",
		];
		return { kind: "renamed", id, message: lines.join("\n") };
	}
	const lines = [
		`${id} was removed; it was ${typeText(contract.signature.parameters)} => ${typeText(contract.signature.result)}.`,
		"  Earlier builds still call it. Restore it until none of them is running, or accept that they fail: skein check --accept",
	];
	return { kind: "vanished", id, message: lines.join("\n") };
}

/** So many functions have the type `() => void` that equal types would mean nothing. */
const isTrivial = ({ signature }: LockedContract): boolean =>
	signature.parameters.items.length === 0 && signature.result.kind === "undefined";

/** Finds an id with the same last part, in another class or package. */
function likelyRename(
	{ id, contract }: LockedFunction,
	added: readonly ProjectFunction[],
): ProjectFunction | undefined {
	const last = (name: string): string | undefined => name.split(/[./]/).at(-1);
	return added.find((one) => one.contract.hash === contract.hash && last(one.id) === last(id));
}

function incompatible(before: LockedFunction, now: ProjectFunction, misfit: string): LockProblem {
	const { signature } = before.contract;
	const lines = [
		`${before.id} (${formatPosition(now)}) is no longer compatible with earlier builds:`,
		`  ${misfit}`,
		`  recorded: ${typeText(signature.parameters)} => ${typeText(signature.result)}`,
		"  Make the additions optional, or keep this function unchanged and give the new one another name; or accept that old callers are refused: skein check --accept",
	];
	return { kind: "incompatible", id: before.id, message: lines.join("\n") };
}

function accept(functions: readonly ProjectFunction[], lock: Lock): Lock {
	const accepted = functions.map((one): LockedFunction => {
		const { id, contract } = one;
		const earlier = otherContracts(lock, one).filter(({ signature }) => fitsSomehow(signature, contract.signature));
		return { id, contract, earlier: earlier.slice(0, MAX_EARLIER) };
	});
	return { functions: accepted.sort((a, b) => (a.id < b.id ? -1 : 1)) };
}

/** The contracts that the lock has for a function's id and aliases, other than its present one. */
function otherContracts(lock: Lock, fn: ProjectFunction): LockedContract[] {
	const before = [fn.id, ...aliasesOf(fn)].flatMap((name) => byId(lock).get(name) ?? []);
	const known = before.flatMap((old) => [old.contract, ...old.earlier]);
	return known.filter(
		({ hash }, at) => hash !== fn.contract.hash && known.findIndex((other) => other.hash === hash) === at,
	);
}

const fitsSomehow = (a: LockedContract["signature"], b: LockedContract["signature"]): boolean =>
	compareContracts(a, b) === undefined || compareContracts(b, a) === undefined;

/** Finds the earlier contracts that are compatible with a function's present one, in either direction. */
export function compatibleContracts(
	lock: Lock | undefined,
	fn: ProjectFunction,
): { serves: string[]; calls: string[] } {
	const { contract } = fn;
	const earlier = lock === undefined ? [] : otherContracts(lock, fn);
	const hashes = (fits: (one: LockedContract) => boolean): string[] => earlier.filter(fits).map(({ hash }) => hash);
	return {
		serves: hashes(({ signature }) => compareContracts(signature, contract.signature) === undefined),
		calls: hashes(({ signature }) => compareContracts(contract.signature, signature) === undefined),
	};
}

const indexes = new WeakMap<Lock, ReadonlyMap<string, Lock["functions"][number]>>();

/** A build asks the same lock about each of its functions. */
function byId(lock: Lock): ReadonlyMap<string, Lock["functions"][number]> {
	const index = indexes.get(lock) ?? new Map(lock.functions.map((one) => [one.id, one]));
	indexes.set(lock, index);
	return index;
}
