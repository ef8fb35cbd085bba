/** Turns the paths that users write into addresses, and finds the files of a source. */
import { resolve } from "node:path";
import { listMatches, type Match } from "@skein/files";
import { addressWithSlashes, BoundedMap, SkeinError, toFileAddress, withSlashes } from "@skein/kernel";
import type { Source } from "./format.js";

/** A directory has this file while its parts are not the whole output of one dataset. */
export const INCOMPLETE_MARKER = ".skein-incomplete";

/** Returns an address that does not depend on the working directory. Wildcards and a trailing slash are preserved. */
export function toAddress(written: string): string {
	// A single letter before a colon is a drive.
	if (/^(?:[a-z][a-z0-9+.-]+:\/\/|file:\/)/i.test(written)) return addressWithSlashes(written);
	const path = /^file:/i.test(written) ? written.slice("file:".length) : written.replaceAll("%", "%25");
	const directory = process.cwd().replace(/[%*?[\]{}]/g, (special) => `%${special.charCodeAt(0).toString(16)}`);
	return `${toFileAddress(resolve(directory, path))}${withSlashes(path).endsWith("/") ? "/" : ""}`;
}

/** A file is compared with this many earlier ones, to find links. */
const MAX_COMPARED_FILES = 100_000;

/**
 * @throws SKEIN_FILES_MISSING if an address matches no file, which is usually a mistake; SKEIN_DATA_INVALID if a link
 * would double the rows of a file, or a marker shows that the files are not the rows of their directory
 */
export async function* filesOf({ addresses, format }: Source, signal: AbortSignal): AsyncGenerator<Match> {
	// Tools put markers such as `_SUCCESS` and checksums next to their output. `_year=2026` is data.
	const ignored = format === "files" ? /\/\./ : /\/(?:\.|_(?![^/]*=))|_\$folder\$$/;
	// The marker is not ignored, so that a job that has written no part yet is noticed too.
	const isIgnored = (path: string): boolean => ignored.test(`/${path}`.replace(INCOMPLETE_MARKER, ""));
	const includes = (path: string): boolean => format !== "files" && !isIgnored(path);
	for (const address of addresses) {
		const directory = address.replace(/\/*$/, "/");
		let isMissing = true;
		const onMissing = (path: string): never => {
			throw noMatch(`${path} in ${address}`);
		};
		const { onUnmatched, onMatched } = watchMarkers(format);
		const earlier = new BoundedMap<string, string>(MAX_COMPARED_FILES);
		for await (const file of listMatches(address, { signal }, { includes, onUnmatched, onMissing })) {
			const { version } = file;
			if (file.address.startsWith(directory) && isIgnored(file.address.slice(directory.length))) {
				onUnmatched(file.address);
				continue;
			}
			onMatched(file.address);
			if (version && file.size > 0 && format !== "files" && isOnDisk(address)) {
				if (earlier.has(version)) throw linked(earlier.get(version)!, file.address);
				earlier.set(version, file.address);
			}
			isMissing = false;
			yield file;
		}
		if (isMissing) throw noMatch(address);
	}
}

/** The logs of Delta Lake, Hudi and Iceberg. */
const TABLE_LOG = /^(.*?\/)(?:(?:_delta_log|\.hoodie)(?:\/|$)|metadata\/[^/]*\.metadata\.json$)/s;

/** Refuses the files of an unfinished job or of a table format. Addresses must arrive in the order of the listing. */
function watchMarkers(format: Source["format"]) {
	const incomplete = new Set<string>();
	const tables = new Set<string>();
	let latest = "";
	function onMatched(address: string): void {
		latest = address;
		const directory = address.slice(0, address.lastIndexOf("/") + 1);
		const name = address.slice(directory.length);
		if (name === INCOMPLETE_MARKER || (name.startsWith("part-") && incomplete.has(directory)))
			throw new SkeinError(
				"SKEIN_DATA_INVALID",
				`${directory} is incomplete: the dataset that writes it has not finished; run that again, or remove ${INCOMPLETE_MARKER} to read the parts as they are`,
			);
		for (const table of tables)
			if (address.startsWith(table))
				throw new SkeinError(
					"SKEIN_DATA_INVALID",
					`${table} is a Delta, Hudi or Iceberg table, whose files may have deleted rows; export it, or pass its current files as an array`,
				);
	}
	function onUnmatched(address: string): void {
		if (address.endsWith(`/${INCOMPLETE_MARKER}`)) incomplete.add(address.slice(0, -INCOMPLETE_MARKER.length));
		const table = format === "parquet" ? TABLE_LOG.exec(address)?.[1] : undefined;
		if (table === undefined) return;
		tables.add(table);
		// The log may be listed after the table's files.
		onMatched(latest);
	}
	return { onMatched, onUnmatched };
}

const noMatch = (what: string): SkeinError =>
	new SkeinError("SKEIN_FILES_MISSING", `ENOENT: no file matches ${what}`, { details: { errno: "ENOENT" } });

const linked = (first: string, second: string): SkeinError =>
	new SkeinError(
		"SKEIN_DATA_INVALID",
		`${first} and ${second} are one file, so its rows would be read twice; use a glob that leaves out the link, or an array to read both`,
	);

export const isOnDisk = (address: string): boolean => /^(?:file|skein):/i.test(address);
export const isOnWeb = (address: string): boolean => /^https?:/i.test(address);
export const isInBucket = (address: string): boolean => /^s3:/i.test(address);
