/** The CPU profile of one thread in V8's format, and the mapping of its positions back to source files. */
import { readFileSync } from "node:fs";
import type { Profiler } from "node:inspector";
import { SourceMap, type SourceMapPayload, type SourceMapping } from "node:module";

export type CpuProfile = Profiler.Profile;

export type Frame = Profiler.ProfileNode["callFrame"];

export interface ThreadProfile {
	readonly node: string;
	/** The main thread has 0. */
	readonly thread: number;
	readonly profile: CpuProfile;
}

/**
 * Changes the positions in a profile to those of the source files, and names the anonymous functions that `distributed` wraps.
 * @param findLoadedMap returns the source map of a script that a loader has changed. Other scripts name theirs in their file
 */
export function applySourceMaps(
	profile: CpuProfile,
	findLoadedMap: (url: string) => SourceMapPayload | undefined,
): void {
	const read = memoized(readText);
	const findMap = memoized((url) => {
		const loaded = findLoadedMap(url);
		return loaded === undefined ? findMapOnDisk(url, read(url)) : { map: new SourceMap(loaded), base: url };
	});
	for (const node of profile.nodes) {
		const frame = node.callFrame;
		if (!frame.url.startsWith("file:")) continue;
		const found = findMap(frame.url);
		if (found !== undefined) mapNode(node, found);
		// The slice of an entry is the same file.
		frame.url = frame.url.split("?", 1)[0]!;
		if (frame.functionName === "" && !frame.url.includes("/node_modules/"))
			frame.functionName = findDeclaredName(read(frame.url), frame);
	}
}

/** The value of an inline source map. */
export const readDataUrl = (url: string): SourceMapPayload =>
	JSON.parse(Buffer.from(url.slice(url.indexOf(",") + 1), "base64").toString()) as SourceMapPayload;

interface FoundMap {
	readonly map: SourceMap;
	/** The URL to which its sources are relative. */
	readonly base: string;
}

function mapNode(node: Profiler.ProfileNode, { map, base }: FoundMap): void {
	const { callFrame: frame, positionTicks = [] } = node;
	const start = findStart(map, frame);
	if (start?.originalSource === undefined) return;
	frame.url = new URL(start.originalSource, base).href;
	frame.lineNumber = start.originalLine;
	frame.columnNumber = start.originalColumn;
	// These lines count from 1, and have no column.
	node.positionTicks = positionTicks.flatMap(({ line, ticks }) => {
		const last = map.findEntry(line - 1, Number.MAX_SAFE_INTEGER);
		const isMapped = "originalLine" in last && last.originalSource === start.originalSource;
		return isMapped ? [{ line: last.originalLine + 1, ticks }] : [];
	});
}

/** An anonymous function starts at a parenthesis, which maps often leave out. The token before it may be on another line. */
function findStart(map: SourceMap, { functionName, lineNumber, columnNumber }: Frame): SourceMapping | undefined {
	const entryAt = (offset: number) => map.findEntry(lineNumber, columnNumber + offset) as SourceMapping;
	for (let offset = 0; functionName === "" && offset <= "() => ".length; offset += 1) {
		const entry = entryAt(offset);
		if (entry.generatedLine === lineNumber && entry.generatedColumn >= columnNumber) return entry;
	}
	return entryAt(0);
}

/** A missing or broken map leaves the positions of the script that ran. */
function findMapOnDisk(url: string, code: string): FoundMap | undefined {
	const target = /^\/\/# sourceMappingURL=(\S+)/.exec(code.slice(code.lastIndexOf("//# sourceMappingURL=")))?.[1];
	if (target === undefined) return undefined;
	try {
		const isInline = target.startsWith("data:");
		const place = isInline ? url : new URL(target, url).href;
		const payload = isInline ? readDataUrl(target) : (JSON.parse(readText(place)) as SourceMapPayload);
		const root = payload.sourceRoot ? payload.sourceRoot.replace(/\/?$/, "/") : ".";
		return { map: new SourceMap(payload), base: new URL(root, place).href };
	} catch {
		return undefined;
	}
}

/** What stands between `const name` and the first token of its function that a source map has. */
const DECLARATION =
	/([\p{ID_Continue}$]+)\s*(?::[^=;]*)?=\s*distributed\(\s*(?:\{(?:[^{}]|\{[^{}]*\})*\},\s*)?(?:async\s*)?(?:function\s*\*?\s*)?(?:<[^()]*>)?(?:\(\s*|\(\)[^{};=]*(?:=>\s*)?)?$/u;

/** JavaScript gives no name to the function in `const fib = distributed((n) => …)`. */
function findDeclaredName(source: string, { lineNumber, columnNumber }: Frame): string {
	const lines = source.split("\n", lineNumber + 1);
	const before = [...lines.slice(-20, -1), lines[lineNumber]?.slice(0, columnNumber)].join("\n");
	return DECLARATION.exec(before.slice(-1_000))?.[1] ?? "";
}

/** The text is empty if the file is gone, as sources often are on a server. */
function readText(url: string): string {
	try {
		return readFileSync(new URL(url), "utf8");
	} catch {
		return "";
	}
}

function memoized<T>(compute: (key: string) => T): (key: string) => T {
	const known = new Map<string, T>();
	return (key) => {
		if (!known.has(key)) known.set(key, compute(key));
		return known.get(key) as T;
	};
}
