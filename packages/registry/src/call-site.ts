/**
 * Finds the call site of `distributed(…)`. The call itself only captures its stack, which takes a few microseconds. The position is
 * resolved lazily.
 */

export interface CallSite {
	/** A path, or a URL for an ES module, as the engine names the script. */
	readonly file: string;
	/** Line and column are 1-based. They refer to the code that runs, which a tool may have generated from the file. */
	readonly line: number;
	readonly column: number;
	/**
	 * The same position as `file:line:column` in the original file, if the tool that generated the code also maps stack traces.
	 */
	readonly told: string | undefined;
}

/** A captured stack that has not been read yet. */
export interface CapturedStack {
	readonly stack?: unknown;
}

/** Records the position at which `below` was called. */
export function captureCallSite(below: (...args: never[]) => unknown): CapturedStack {
	const site: CapturedStack = {};
	const { stackTraceLimit } = Error;
	// If the built-in objects are frozen, the limit cannot be set and the whole stack is recorded.
	const isLimited = Reflect.set(Error, "stackTraceLimit", 1);
	Error.captureStackTrace(site, below);
	if (isLimited) Error.stackTraceLimit = stackTraceLimit;
	return site;
}

/** Undefined if the engine records no stacks. */
export function readCallSite(taken: CapturedStack): CallSite | undefined {
	const format = Error.prepareStackTrace;
	const isOurs = Reflect.set(Error, "prepareStackTrace", (error: Error, sites: NodeJS.CallSite[]) =>
		siteOf(sites[0], () => format?.(error, sites)),
	);
	try {
		// The engine calls the function above when `stack` is read for the first time, and caches its result.
		const site = taken.stack;
		return typeof site === "object" ? (site as CallSite) : undefined;
	} finally {
		if (isOurs) Error.prepareStackTrace = format;
	}
}

/** Matches the last frame of a stack: `    at make (file:///app/jobs.js:3:14)`. */
const POSITION = /\s\(?((?:file:|\/|[A-Za-z]:[\\/]).*:\d+:\d+)\)?\s*$/;

function siteOf(site: NodeJS.CallSite | undefined, readStack: () => unknown): CallSite | undefined {
	const file = site?.getFileName() ?? undefined;
	const line = site?.getLineNumber() ?? undefined;
	const column = site?.getColumnNumber() ?? undefined;
	if (file === undefined || line === undefined || column === undefined) return undefined;
	const told = readStack();
	return {
		file,
		line,
		column,
		told: typeof told === "string" ? POSITION.exec(told)?.[1] : undefined,
	};
}
