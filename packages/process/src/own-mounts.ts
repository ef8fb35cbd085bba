/**
 * Finds out whether a path leads into a mount that this thread serves. Blocking calls cannot look there, because the thread
 * could not reply to itself.
 *
 * O1  a path that enters no such mount waits for none.
 * O2  lookups in mounts run one at a time: each holds one of libuv's four pool threads until the mount replies, which may need another.
 * O3  a lookup fails at its deadline, and is dropped if it has not started by then.
 */
import { readlinkSync } from "node:fs";
import { realpath } from "node:fs/promises";
import { isAbsolute, join } from "node:path";
import { type Clock, realClock } from "@skein/kernel";
import { openMounts } from "@skein/runtime/seam";

const LOOKUP_TIMEOUT_MS = 30_000;
const MAX_LINKS = 40;

/** Whether a blocking call with this path would have to ask such a mount. It would deadlock while a lookup holds the directory's lock. */
export function entersOwnMount(path: string): boolean {
	const mounts: string[] = [];
	for (const mount of openMounts) mounts.push(followLinks(mount.metrics().folder, mounts));
	return mounts.length > 0 && mounts.includes(followLinks(path, mounts));
}

/** False for a path that does not exist. @throws if a mount does not respond */
export const isInOwnMount = async (path: string, clock: Clock = realClock): Promise<boolean> =>
	entersOwnMount(path) && (await findRealPath(path, clock)) !== undefined;

/** Returns the real path, or the first of the mount points that the path reaches. It sends no request to these mounts. */
function followLinks(path: string, mounts: readonly string[]): string {
	const names = path.split("/");
	let reached = "/";
	for (let links = 0; names.length > 0 && links <= MAX_LINKS && !mounts.includes(reached);) {
		const next = join(reached, names.shift()!);
		const target = findLinkTarget(next);
		if (target === undefined) reached = next;
		else {
			links += 1;
			names.unshift(...target.split("/"));
			if (isAbsolute(target)) reached = "/";
		}
	}
	return reached;
}

function findLinkTarget(path: string): string | undefined {
	try {
		return readlinkSync(path);
	} catch {
		return undefined;
	}
}

/** In their order. The first one is running. */
const lookups = new Set<() => void>();

function findRealPath(path: string, clock: Clock): Promise<string | undefined> {
	return new Promise((resolve, reject) => {
		const first = (): (() => void) | undefined => lookups.values().next().value;
		const timer = clock.schedule(LOOKUP_TIMEOUT_MS, () => {
			if (first() !== lookUp) lookups.delete(lookUp);
			reject(new Error(`a mount that this process serves did not respond within ${LOOKUP_TIMEOUT_MS / 1_000} s`));
		});
		async function lookUp(): Promise<void> {
			resolve(await realpath(path).catch(() => undefined));
			timer.cancel();
			lookups.delete(lookUp);
			first()?.();
		}
		if (lookups.add(lookUp).size === 1) void lookUp();
	});
}
