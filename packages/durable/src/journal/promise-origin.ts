/** Tells from the stack at which a promise was made what kind of promise it is. */

/** Where a promise was made. Most promises are settled before anybody reads this. */
export interface Origin {
	readonly hasParent: boolean;
	readonly stack?: unknown;
}

const RACES: ReadonlySet<string | null> = new Set(["any", "race"]);
const PASS_ON: ReadonlySet<string | null> = new Set(["all", "allSettled", ...RACES]);

const isOfLanguage = (site: NodeJS.CallSite | undefined): boolean =>
	site === undefined || site.getLineNumber() === null;

function sitesOf(origin: Origin): readonly NodeJS.CallSite[] | undefined {
	const { prepareStackTrace } = Error;
	Error.prepareStackTrace = (_, sites) => sites;
	const { stack } = origin;
	Error.prepareStackTrace = prepareStackTrace;
	if (!Array.isArray(stack)) return undefined;
	return (stack as NodeJS.CallSite[]).filter((one) => one.getFileName() !== "node:internal/promise_hooks");
}

/** 1 if something must settle the promise, -1 for an `await`, and 0 if it passes on. */
export function weightOf(origin: Origin): number {
	const sites = sitesOf(origin);
	if (sites === undefined) return 1;
	const [site] = sites;
	if (origin.hasParent) return isOfLanguage(site) ? 0 : -1;
	return isOfLanguage(site) && PASS_ON.has(site?.getFunctionName() ?? null) ? 0 : 1;
}

/** Whether `Promise.race` or `Promise.any` has made it: as its result, or to follow one of its promises. */
export function isOfRace(origin: Origin | undefined): boolean {
	for (const site of (origin && sitesOf(origin)) ?? []) {
		if (!isOfLanguage(site)) return false;
		if (RACES.has(site.getFunctionName())) return true;
		if (!origin!.hasParent) return false;
	}
	return false;
}
