/** Refuses options of a distributed function that are unknown, have the wrong type or contradict each other. */
import { SkeinError } from "../skein-error.js";
import { isRecord } from "../type-guards.js";
import type { DistributedOptions } from "./distributed-options.js";
import { nearestName } from "./nearest-name.js";
import { parseDuration, parseQuantity } from "./parse-amounts.js";
import type { CallAffinity, GpuRequest, Toleration, TopologySpread } from "./placement.js";
import { unknownOptionCheck } from "./unknown-options.js";

/** @throws SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID; `details.option` or `details.where` names the option */
export function checkOptions(id: string, options: DistributedOptions): void {
	checkOptionValues(id, options);
	if (options.idempotent === true) return;
	const refuse = (option: string, because: string): never => {
		const why = `${option} needs idempotent: true, because ${because}; set it if the function is safe to run twice`;
		throw new SkeinError("SKEIN_FUNCTION_OPTIONS", `${id}: ${why}`, { details: { id, option } });
	};
	if ((options.retries ?? 0) > 0) refuse("retries", "a lost call may have run");
	if (options.preemptible === true) refuse("preemptible", "a preempted call is retried");
}

/** Throws, or says what the value should be. Returns undefined if the value is right. */
type Check = (value: unknown, where: string) => string | undefined;

const isText = (value: unknown): boolean => typeof value === "string";

const wants =
	(what: string, fits: (value: unknown) => boolean): Check =>
	(value) =>
		fits(value) ? undefined : what;

const text = wants("a string", isText);

const duration: Check = (value, where) => void parseDuration(value as number | string, where);

const quantity: Check = (value, where) => void parseQuantity(value as number | string, where);

/** Also warns of unknown fields in the value, or in the objects that it lists. */
function withFields<T>(check: Check, known: Record<keyof T, true>): Check {
	const warn = unknownOptionCheck<T>(known);
	return (value, where) => {
		const wanted = check(value, where);
		if (wanted === undefined)
			for (const one of Array.isArray(value) ? value : [value]) if (isRecord(one)) warn(one as T, where);
		return wanted;
	};
}

const TERMS = { required: true, preferred: true } as const;
const warnOfGpu = unknownOptionCheck<Partial<GpuRequest>>({ count: true, model: true, memory: true });

const gpu: Check = (value, where) => {
	if (!isRecord(value)) return quantity(value, where);
	warnOfGpu(value, where);
	const { count, model, memory } = value;
	parseQuantity(count as number, `${where}.count`);
	if (memory !== undefined) parseQuantity(memory as number | string, `${where}.memory`);
	return model === undefined || isText(model) ? undefined : "a request whose model is a string";
};

const resources: Check = (value, where) => {
	if (!isRecord(value)) return "an object of amounts";
	for (const [name, amount] of Object.entries(value)) {
		const check = name === "gpu" ? gpu : quantity;
		if (amount !== undefined) refuseUnless(check, amount, `${where}.${name}`);
	}
	return undefined;
};

const isAffinity = (value: unknown): boolean => {
	if (!isRecord(value)) return false;
	const { required, preferred } = value;
	const terms = isRecord(required) ? required.terms : required;
	return [terms, preferred].every((list) => list === undefined || list === null || Array.isArray(list));
};

const isTolerations = (value: unknown): boolean =>
	Array.isArray(value) && value.every((one) => isText(one) || isRecord(one));

const isNeighbours = (value: unknown): boolean =>
	isRecord(value) && [value.required, value.preferred].every((list) => list === undefined || Array.isArray(list));

const neighbours = withFields<CallAffinity>(
	wants("an object with `required: []` or `preferred: []`", isNeighbours),
	TERMS,
);
const yesOrNo = wants("true or false", (value) => typeof value === "boolean");
const texts = wants("an object of strings", (value) => isRecord(value) && Object.values(value).every(isText));

/** The number must fit into the frame of a call. */
const isPriority = (value: unknown): boolean => Number.isInteger(value) && ((value as number) | 0) === value;

const STRATEGIES: readonly unknown[] = ["spread", "pack", "balanced", "locality"];

const CHECKS: Readonly<Record<keyof DistributedOptions, Check>> = {
	id: text,
	module: text,
	aliases: wants("a list of strings", (value) => Array.isArray(value) && value.every(isText)),
	version: text,
	service: wants("a name", (value) => isText(value) && value !== ""),
	timeout: duration,
	runTimeout: duration,
	stopGrace: duration,
	tasks: wants("a whole number of 1 or more", (value) => Number.isInteger(value) && (value as number) >= 1),
	retries: wants("a whole number of 0 or more", (value) => Number.isInteger(value) && (value as number) >= 0),
	idempotent: yesOrNo,
	checkpoints: yesOrNo,
	resources,
	cpu: quantity,
	memory: quantity,
	gpu,
	nodeSelector: texts,
	affinity: withFields(wants("an object with `required: { terms: [] }` or `preferred: []`", isAffinity), TERMS),
	tolerations: withFields<Toleration>(wants("a list of tolerations or strings", isTolerations), {
		key: true,
		operator: true,
		value: true,
		effect: true,
		tolerationSeconds: true,
	}),
	spread: wants("one of spread, pack, balanced, locality", (value) => STRATEGIES.includes(value)),
	priority: wants("a 32-bit integer", isPriority),
	preemptible: yesOrNo,
	labels: texts,
	topologySpread: withFields<TopologySpread>(
		wants("a list of constraints", (value) => Array.isArray(value) && value.every(isRecord)),
		{ maxSkew: true, topologyKey: true, whenUnsatisfiable: true, selector: true, minDomains: true },
	),
	callAffinity: neighbours,
	callAntiAffinity: neighbours,
	tenant: wants("a name", (value) => isText(value) && value !== ""),
	pendingTimeout: duration,
	waitForNodes: yesOrNo,
};

/**
 * Refuses options that are unknown or have the wrong type, one at a time. `checkOptions` checks whether they fit
 * together, and the scheduler checks labels, operators and effects.
 * The message names the field and shows the value.
 * @throws SKEIN_FUNCTION_OPTIONS, SKEIN_CONFIG_INVALID; `details.option` or `details.where` names the option
 */
export function checkOptionValues(id: string, options: DistributedOptions): void {
	for (const [key, value] of Object.entries(options)) {
		if (!Object.hasOwn(CHECKS, key)) {
			const nearest = nearestName(key, Object.keys(CHECKS));
			const hint = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
			throw new SkeinError("SKEIN_FUNCTION_OPTIONS", `${id}: unknown option "${key}"${hint}`, {
				details: { id, option: key },
			});
		}
		if (value !== undefined) refuseUnless(CHECKS[key as keyof DistributedOptions], value, `${id}: ${key}`);
	}
}

function refuseUnless(check: Check, value: unknown, where: string): void {
	const wanted = check(value, where);
	if (wanted === undefined) return;
	const message = `${where}: ${shown(value)} is not ${wanted}`;
	throw new SkeinError("SKEIN_FUNCTION_OPTIONS", message, { details: { where, value } });
}

/** Lists and objects are clearer as JSON, numbers and functions as `String` writes them. */
function shown(value: unknown): string {
	if (typeof value !== "string" && (typeof value !== "object" || value === null)) return String(value);
	try {
		return JSON.stringify(value);
	} catch {
		return Object.prototype.toString.call(value);
	}
}
