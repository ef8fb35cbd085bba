/** Determines from the stack at which a promise was created what kind of promise it is. */
import { runInNewContext } from "node:vm";

/**
 * Without a parent, a promise is that of an `async` function (or of an addon), the result of a `race` or of `all`, or `plain`.
 * With a parent, it stands for an await in an `async` function, for an input of a `race` or of `all`, or it lets another promise
 * `adopt` the outcome of the parent. The result of `then` is `plain`.
 */
export interface Origin {
	readonly kind: "async" | "race" | "all" | "adopt" | "plain" | "unknown";
	/** The nearest code that is not built into the language. */
	readonly site?: NodeJS.CallSite | undefined;
}

/** The name of a method that only calls the `then` of the language. */
export const OWN_THEN = "thenOfWait";

const COMBINATORS: ReadonlyMap<string | null | undefined, Origin["kind"]> = new Map([
	["race", "race"],
	["any", "race"],
	["all", "all"],
	["allSettled", "all"],
]);
const MAX_ASYNC_FRAMES = 200;
const LIMITERS = /node_modules[\\/](?:p-limit|p-queue|bottleneck|async-mutex)[\\/]/;

/** Under `--frozen-intrinsics`, only the `Error` of another context can be configured. It formats the stacks of that context's objects. */
const realm: Pick<typeof globalThis, "Error" | "Object"> = Object.isFrozen(Error)
	? runInNewContext("({ Error, Object })")
	: { Error, Object };

const keepSites = (_: Error, sites: NodeJS.CallSite[]): unknown => sites;
/** An `async` frame only awaits the code that runs. Node 26 also adds these where the engine lets one promise adopt another. */
const isShown = (site: NodeJS.CallSite): boolean =>
	!site.isAsync() && site.getFileName() !== "node:internal/promise_hooks" && site.getFunctionName() !== OWN_THEN;

/** It has no stack, so its origin is `unknown`. */
export const NO_TRACE: object = {};

/** Records the given number of frames below the call of `hook`. */
export function captureTrace(hook: (...args: never[]) => void, frames: number): object {
	const trace = new realm.Object();
	const { stackTraceLimit } = realm.Error;
	realm.Error.stackTraceLimit = frames;
	realm.Error.captureStackTrace(trace, hook);
	realm.Error.stackTraceLimit = stackTraceLimit;
	return trace;
}

function readSites(trace: { readonly stack?: unknown }): NodeJS.CallSite[] | undefined {
	const { prepareStackTrace } = realm.Error;
	realm.Error.prepareStackTrace = keepSites;
	const { stack } = trace;
	realm.Error.prepareStackTrace = prepareStackTrace;
	return Array.isArray(stack) ? stack : undefined;
}

/** Whether a call of this async function awaits the running callback, through any chain of pending promises that does not fork. */
export const isAwaitedBy = ({ name }: (...args: never[]) => Promise<unknown>): boolean =>
	readSites(captureTrace(isAwaitedBy, MAX_ASYNC_FRAMES))?.at(-1)?.getFunctionName() === name;

export function readOrigin(trace: object, hasParent: boolean): Origin {
	const sites = readSites(trace)?.filter(isShown);
	if (sites === undefined) return { kind: "unknown" };
	const builtIn = sites.findIndex((one) => one.getLineNumber() !== null);
	const site = sites[builtIn];
	if (builtIn === 0) return { kind: "async", site };
	const maker = sites[hasParent ? 1 : 0];
	const combinator = maker === site ? undefined : COMBINATORS.get(maker?.getFunctionName());
	// These call `then`, so the trace may end before the code that has called them.
	const isCutOff = ["catch", "finally"].includes(maker?.getFunctionName() ?? "");
	const isOfEngine = hasParent && (site === undefined ? !isCutOff : site.getFileName()?.startsWith("node:") === true);
	return { kind: combinator ?? (isOfEngine ? "adopt" : "plain"), site };
}

/** 1 if something must settle the promise, -1 for an `await`, and 0 if it passes on. */
export function weightOf({ kind }: Origin, hasParent: boolean): number {
	if (kind === "unknown") return 1;
	if (hasParent) return kind === "async" ? -1 : 0;
	return kind === "race" || kind === "all" ? 0 : 1;
}

/** Whether the same async function, or the same kind of combinator, has created both. */
export const hasSameMaker = ({ kind, site }: Origin, other: Origin): boolean =>
	kind === other.kind &&
	(kind !== "async" ||
		(site!.getEnclosingLineNumber() === other.site!.getEnclosingLineNumber() &&
			site!.getEnclosingColumnNumber() === other.site!.getEnclosingColumnNumber() &&
			site!.getFileName() === other.site!.getFileName()));

/** Whether Node has created it for a timer, a file, a request or a process. A lock may be built on an event. */
export const isOfNode = ({ site }: Origin): boolean => /^node:(?!events)/.test(site?.getFileName() ?? "");

export const isOfLimiter = ({ site }: Origin): boolean => LIMITERS.test(site?.getFileName() ?? "");
