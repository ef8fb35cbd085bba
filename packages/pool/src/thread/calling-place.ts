/** Finds the code that has called a wrapped function of Node.js or of a library, for warnings. */
import { fileURLToPath } from "node:url";
import { platform } from "@skein/kernel";

const SKEIN = new URL("../..", import.meta.url);
const FRAME = /(?:at |\()(?:async )?((?:file:|\/|[A-Za-z]:[\\/]).*:\d+:\d+)\)?$/;
const FILE = /^(?:file:|\/|[A-Za-z]:[\\/])/;
const MAX_FRAMES = 30;

/** The nearest line of the program's own code, or else that of a package, as `file:line:column`. */
export function findCallingPlace(): string {
	const { stackTraceLimit } = Error;
	const isRaised = Reflect.set(Error, "stackTraceLimit", MAX_FRAMES);
	const { stack } = new Error();
	if (isRaised) Error.stackTraceLimit = stackTraceLimit;
	const places = String(stack)
		.split("\n")
		.flatMap((line) => FRAME.exec(line)?.[1] ?? [])
		.filter((place) => !isOfSkein(place));
	const place = places.find((one) => !/[\\/]node_modules[\\/]/.test(one)) ?? places[0] ?? "a module";
	return place.replace(/\?skein[^:]*/, "");
}

/** The files on the stack, nearest first, up to the module whose top level is running. Empty if there is no such module. */
export function findTopLevelFiles(): string[] {
	const { prepareStackTrace, stackTraceLimit } = Error;
	// If the built-in objects are frozen, the call sites cannot be read.
	if (!Reflect.set(Error, "prepareStackTrace", (_: Error, sites: NodeJS.CallSite[]) => sites)) return [];
	Error.stackTraceLimit = MAX_FRAMES;
	const sites = new Error().stack as unknown as NodeJS.CallSite[];
	Object.assign(Error, { prepareStackTrace, stackTraceLimit });
	const inFiles = sites.filter((site) => FILE.test(site.getFileName() ?? "") && !isOfSkein(site.getFileName()!));
	return inFiles.slice(0, inFiles.findIndex(isTopLevel) + 1).map((site) => site.getFileName()!);
}

function isTopLevel(site: NodeJS.CallSite): boolean {
	if (site.getFunctionName()) return false;
	// Bun has no enclosing positions, but it prints every function with a name, at least `<anonymous>`.
	if (platform.isBun) return FILE.test(String(site));
	// Deno has none either, and no other sign of a top level.
	return site.getEnclosingLineNumber?.() === 1 && site.getEnclosingColumnNumber() === 1;
}

const isOfSkein = (place: string): boolean => place.startsWith(SKEIN.href) || place.startsWith(fileURLToPath(SKEIN));
