/**
 * Validates a node's access rules when it starts, and decides each operation by them.
 *
 * A1  What no rule allows is denied.
 * A2  One rule must allow the whole operation. The limits of a rule apply only to what this rule allows.
 * A3  Only a pattern that ends with `:write` allows writing. `*` does not match this suffix.
 */

import { nearestName } from "@skein/kernel";
import { checkShape, invalid, textOrTexts, texts, whole, yesNo } from "@skein/settings";
import { SECRET_IDENTITY } from "@skein/transport";
import type { SkeinConfig } from "../config/skein-config.js";
import type { AccessRule } from "./access-rule.js";

export interface Operation {
	readonly verb: "call" | "use" | "change" | "read";
	/** The id of a function, or the name of a service. */
	readonly what?: string;
	/** A part of the service, such as one directory of `files`. */
	readonly part?: string;
	/** Whether the part is changed, and not only read. */
	readonly isWrite?: boolean;
	/** True if it is enough to be allowed some part of the service. The service itself then checks which one. */
	readonly isForSomePart?: boolean;
	/** Default 0. */
	readonly priority?: number | undefined;
	/** The number of GPUs that the call holds. Default 0. */
	readonly gpus?: number | undefined;
	/** The keys of the taints that the call tolerates, of those that the node has. */
	readonly taints?: readonly string[];
}

export interface AccessDecision {
	readonly allowed: boolean;
	/** Such as "access[1] allows it". */
	readonly why: string;
}

export function decideAccess(rules: readonly AccessRule[], identity: string, operation: Operation): AccessDecision {
	const own = [...rules.entries()].filter(([, rule]) => fits(rule.identity, identity));
	const allowing = own.filter(([, rule]) => isGranted(rule, operation));
	const problems = allowing.map(([index, { place = {} }]) => ({ index, problem: findLimit(place, operation) }));
	const decisive = problems.find(({ problem }) => problem === undefined) ?? problems[0];
	if (decisive !== undefined) {
		const { index, problem } = decisive;
		return { allowed: problem === undefined, why: `access[${index}] allows it${problem ?? ""}` };
	}
	const named = own.map(([index]) => `access[${index}]`).join(", ");
	const why =
		named === ""
			? `no rule of \`access\` names "${identity}"`
			: `${named} does not allow it, and no other rule names "${identity}"`;
	return { allowed: false, why };
}

export function describeOperation({ verb, what, part, isWrite }: Operation): string {
	if (verb === "call") return `call ${what}`;
	if (verb === "use")
		return part === undefined ? `use the service ${what}` : `use ${what}/${part}${isWrite ? WRITE : ""}`;
	return verb === "change" ? "change labels and taints, or stop other callers' calls" : "inspect other callers' tasks";
}

function isGranted({ call = [], use = [], ...rule }: AccessRule, { verb, what = "", ...asked }: Operation): boolean {
	if (verb === "use") return (asked.isWrite !== true && fits(use, what)) || isPartGranted([use].flat(), what, asked);
	// A peer that may call a class of actors may call its methods: `my-app/Room` covers `my-app/Room#say`, too.
	if (verb === "call") return fits(call, what) || fits(call, what.replace(/#.*/s, ""));
	return rule[verb] === true;
}

const WRITE = ":write";

/** What a pattern of `use` allows writing to, if anything. */
const writtenBy = (pattern: string): string | undefined =>
	pattern.includes("/") && pattern.endsWith(WRITE) ? pattern.slice(0, -WRITE.length) : undefined;

/** `files/data` in a rule means one part of the service `files`. Write access includes read access. */
function isPartGranted(
	use: readonly string[],
	service: string,
	{ part, isWrite = false, isForSomePart }: Pick<Operation, "part" | "isWrite" | "isForSomePart">,
): boolean {
	if (part !== undefined) {
		const writing = use.flatMap((pattern) => writtenBy(pattern) ?? []);
		return fits(isWrite ? writing : [...use, ...writing], `${service}/${part}`);
	}
	const ofParts = use.filter((pattern) => pattern.includes("/"));
	return isForSomePart === true && ofParts.some((pattern) => fits(pattern.slice(0, pattern.indexOf("/")), service));
}

/** Finds the limit of a rule that an operation exceeds, if the rule would allow it otherwise. */
function findLimit(place: NonNullable<AccessRule["place"]>, operation: Operation): string | undefined {
	const { maxPriority = Number.POSITIVE_INFINITY, maxGpus = Number.POSITIVE_INFINITY, tolerations = "*" } = place;
	const { priority = 0, gpus = 0, taints = [] } = operation;
	if (priority > maxPriority) return ` up to priority ${maxPriority}, but not with ${priority}`;
	if (gpus > maxGpus) return ` with up to ${maxGpus} GPUs, but not with ${gpus}`;
	const taint = taints.find((key) => !fits(tolerations, key));
	return taint === undefined ? undefined : `, but not on a node with the taint ${taint}`;
}

/** Whether one of the patterns matches the whole string. `*` stands for any characters. */
export function fits(patterns: string | readonly string[], text: string): boolean {
	return [patterns].flat().some((pattern) => {
		const [first = "", ...others] = pattern.split("*");
		if (others.length === 0) return pattern === text;
		const last = others.pop()!;
		if (!text.startsWith(first) || !text.endsWith(last) || text.length < first.length + last.length) return false;
		let at = first.length;
		const end = text.length - last.length;
		return others.every((part) => {
			const found = text.indexOf(part, at);
			at = found + part.length;
			return found >= 0 && at <= end;
		});
	});
}

const ruleTable = {
	identity: textOrTexts(),
	call: textOrTexts(),
	use: textOrTexts(),
	change: yesNo(),
	read: yesNo(),
	place: { maxPriority: whole(), maxGpus: whole(), tolerations: texts() },
};

/**
 * Checks the rules of the configuration.
 * @throws SKEIN_CONFIG_UNKNOWN_KEY, SKEIN_CONFIG_INVALID
 */
export function resolveAccess({ access, tls, secret }: SkeinConfig, source: string): readonly AccessRule[] | undefined {
	if (access === undefined) return undefined;
	if (tls === undefined && secret === undefined) {
		throw invalid(
			source,
			"access",
			"used together with certificates (`tls`) or a `secret`, which identify peers",
			access,
		);
	}
	for (const [index, rule] of access.entries()) {
		const here = `access[${index}]`;
		checkShape(rule, ruleTable, source, here);
		if ([rule.identity ?? []].flat().length === 0)
			throw invalid(source, `${here}.identity`, "a name or a list of names", rule.identity);
		const isKnown = tls !== undefined || fits(rule.identity, SECRET_IDENTITY);
		if (isKnown) continue;
		const wants = `"${SECRET_IDENTITY}" or "*": without certificates (\`tls\`), all peers that have the secret share one identity`;
		throw invalid(source, `${here}.identity`, wants, rule.identity);
	}
	return access;
}

export interface KnownNames {
	/** All services that nodes can have. */
	readonly services: readonly { readonly name: string; readonly hasParts?: boolean }[];
	/** Names of the directories that this node offers. */
	readonly folders: readonly string[];
	/** Ids of the functions that this node has now. There may be others later, or on other nodes. */
	readonly functions: readonly string[];
}

/**
 * Finds patterns in `access` that can never match. Such a rule admits nobody, and may lock out the peer that it was written for. Returns
 * one message for each problem.
 */
export function findIdleRules(rules: readonly AccessRule[], known: KnownNames): string[] {
	return rules.flatMap((rule, index) => {
		const { identity, call = [], use = [], change, read } = rule;
		const faults = (key: string, patterns: string | readonly string[], find: (pattern: string) => string | undefined) =>
			[patterns].flat().flatMap((pattern) => {
				const fault = find(pattern);
				return fault === undefined ? [] : [`access[${index}].${key}: "${pattern}" matches nothing: ${fault}`];
			});
		const isEmpty = [call, use].flat().length === 0 && change !== true && read !== true;
		return [
			...(isEmpty ? [`access[${index}] allows nothing: it has none of call, use, change and read`] : []),
			...faults("identity", identity, findInIdentity),
			...faults("call", call, (pattern) => findSpace(pattern) ?? findInCall(pattern, known.functions)),
			...faults("use", use, (pattern) => findSpace(pattern) ?? findInUse(pattern, known)),
		];
	});
}

const findSpace = (pattern: string): string | undefined =>
	pattern.trim() === pattern && pattern !== "" ? undefined : "it is empty, or has spaces around it";

const findInIdentity = (pattern: string): string | undefined =>
	/^(?:CN=|DNS:|URI:)/i.test(pattern) ? "write only the name, without its prefix" : findSpace(pattern);

/** A function that is not here may be on other nodes, so only a wrong capital letter is certain. */
function findInCall(pattern: string, ids: readonly string[]): string | undefined {
	if (fits(pattern, "") || ids.some((id) => fits(pattern, id))) return undefined;
	const near = ids.find((id) => fits(pattern.toLowerCase(), id.toLowerCase()));
	return near === undefined ? undefined : `ids are case-sensitive, and the function is ${near}`;
}

function findInUse(pattern: string, { services, folders }: KnownNames): string | undefined {
	// Without the product there are no services to compare with.
	if (services.length === 0 || services.some(({ name }) => fits(pattern, name))) return undefined;
	if (/^[^/]*:write$/.test(pattern)) return `name a directory, or all of them: "${pattern.replace(":", "/*:")}"`;
	const [service = "", ...rest] = (writtenBy(pattern) ?? pattern).split("/");
	const known = services.find(({ name }) => fits(service, name));
	const names = services.map(({ name }) => name);
	if (known === undefined) return `there is no such service${hint(service, names)}`;
	if (known.hasParts !== true) return `the service ${known.name} has no parts, so write "${known.name}"`;
	const part = rest.join("/");
	if (folders.length === 0 || folders.some((directory) => fits(part, directory))) return undefined;
	return `this node serves no such directory${hint(part, folders)}`;
}

function hint(written: string, known: readonly string[]): string {
	const nearest = nearestName(written.toLowerCase(), known);
	return nearest === undefined ? `; there are ${known.join(", ")}` : `; did you mean "${nearest}"?`;
}
