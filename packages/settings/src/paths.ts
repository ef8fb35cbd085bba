/** Settings with paths. They are relative to the configuration file that names them. */
import { accessSync, constants, existsSync, statSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, resolve } from "node:path";
import { fromUrlPath, isRecord, nearestFileHint } from "@skein/kernel";
import { readPairs, refined, text, textMap, textOrTexts } from "./kinds.js";
import { invalid, type Setting } from "./setting.js";

const warn = (message: string): void =>
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_FILES_MISSING" });

type Anchor = (path: string) => string;

const OF_HOME = /^~(?=$|[/\\])/;
/** The check that follows shows a path of the home directory as it was written. */
const anchored = (path: string, anchor: Anchor): string => (path === "" || OF_HOME.test(path) ? path : anchor(path));

/** For addresses of which some are a file: `file:revoked.txt`. */
export const anchorFile = (written: string, anchor: Anchor): string =>
	/^file:(?!\/\/)/.test(written) ? `file:${anchored(fromUrlPath(written.slice("file:".length)), anchor)}` : written;

/** Takes addresses as well: `file:~/a`. @throws SKEIN_CONFIG_INVALID */
export function checkPath(written: string, source: string, key: string): string {
	const path = written.replace(/^(?:file|sqlite):/, "");
	if (!OF_HOME.test(path)) return written;
	const whole = written.replace("~", homedir());
	throw invalid(source, key, `written without "~", which only a shell replaces: "${whole}"`, written);
}

/** Also warns if it is a directory that Skein cannot create when it needs it. @throws SKEIN_CONFIG_INVALID */
export function checkOwnDirectory(written: string, source: string, key: string): string {
	const directory = resolve(fromUrlPath(checkPath(written, source, key).replace(/^file:/, "")));
	let place = directory;
	// On Windows, the drive itself may be missing.
	while (!existsSync(place) && place !== dirname(place)) place = dirname(place);
	if (!mayWriteTo(place))
		warn(
			`${source}: ${key}: ${directory} cannot be used, because ${place} is not a directory that this user can write to`,
		);
	return written;
}

function mayWriteTo(place: string): boolean {
	try {
		accessSync(place, constants.W_OK);
		return statSync(place).isDirectory();
	} catch {
		return false;
	}
}

export const path = (options: Pick<Setting, "flag"> & { removes?: true } = {}): Setting<string, string | undefined> =>
	refined(text({ anchor: anchored, ...options }), checkPath);

export const paths = (options: Pick<Setting, "flag"> = {}): Setting<string | readonly string[], readonly string[]> =>
	refined(
		textOrTexts({
			anchor: (written, anchor) => [written].flat().map((one) => anchored(one, anchor)),
			default: [],
			...options,
		}),
		(all, source, key) => all.map((one) => checkPath(one, source, key)),
	);

type ServedDirectory = string | { readonly folder: string; readonly write?: boolean };
type ServedDirectories = Readonly<Record<string, ServedDirectory>>;

const directoryOf = (offered: ServedDirectory): string => (typeof offered === "string" ? offered : offered.folder);

function isOffered(value: unknown): boolean {
	if (!isRecord(value)) return typeof value === "string" && value !== "";
	const { folder, write = false, ...others } = value;
	return typeof folder === "string" && folder !== "" && typeof write === "boolean" && Object.keys(others).length === 0;
}

/** Paths by names of the user's choice. A variable gives only paths, so it allows no writing. */
export const folders: Setting<ServedDirectories, ServedDirectories | undefined> = {
	read: readPairs,
	split: textMap().split!,
	wants: "an object that maps names without a slash to paths; a writable directory is { folder: path, write: true }",
	fits: (value) =>
		isRecord(value) && Object.entries(value).every(([name, one]) => /^[^/]+$/.test(name) && isOffered(one)),
	anchor: (written, anchor) =>
		Object.fromEntries(
			Object.entries(written).map(([name, one]) => {
				const folder = anchored(directoryOf(one), anchor);
				return [name, typeof one === "string" ? folder : { ...one, folder }];
			}),
		),
	resolve(written, source, key) {
		for (const [name, one] of Object.entries(written)) {
			const directory = checkPath(directoryOf(one), source, `${key}.${name}`);
			// Somebody may mount it later, so this is not an error.
			if (!existsSync(directory))
				warn(`${source}: ${key}.${name}: there is no directory ${directory}${nearestFileHint(directory)}`);
		}
		return written;
	},
};
