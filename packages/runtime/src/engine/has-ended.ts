/** Finds out whether a node's process has ended, in which case it is not on the other side of a network partition. */

import { connect, type NetConnectOpts } from "node:net";
import { isSilence, type Member } from "@skein/cluster";
import { type Clock, isSkeinError, type Link } from "@skein/kernel";
import { isLoopback, parseAddress } from "@skein/transport";
import type { ResolvedConfig } from "../config/resolved-config.js";
import type { Heartbeats } from "./heartbeats.js";
import { mayDial } from "./may-dial.js";

/** How the latest link to a node ends, and at which address it was made. */
export interface LastLink {
	readonly closed: Link["closed"];
	readonly at: string;
}

interface Observer {
	readonly heartbeats: Heartbeats;
	readonly config: ResolvedConfig;
	readonly clock: Clock;
}

/** A process that is about to end may still take a connection, which then ends, too. */
const MAX_ATTEMPTS = 3;
/** A process is alive if it keeps a connection open for this many milliseconds. */
const ALIVE_AFTER_MS = 1_000;

/** False if the lost node is alive, or if this is unknown. */
export async function hasCrashed(
	lost: Member,
	last: LastLink | undefined,
	{ heartbeats, config, clock }: Observer,
): Promise<boolean> {
	const { error } = (await last?.closed) ?? {};
	const wasBrokenOff = error !== undefined && !isSilence(error);
	// Nobody listens here at the socket or loopback address of a node on another machine, even if that node is alive.
	const isHere = await heartbeats.isHere(lost);
	// A node that crashes as it starts has announced no port, so its link must decide.
	if (!(isHere ?? (last === undefined || wasBrokenOff || mayDial(lost.address, last.at, config)))) return false;
	if (isHere && (await heartbeats.responds(lost))) return false;
	return hasEnded(lost.address, clock, wasBrokenOff);
}

/**
 * Probes the address of a lost node. If its process has ended, nobody listens there any more.
 *
 * A firewall that partitions the network may refuse connections, too, but it usually leaves the open ones silent. So the
 * refusal of an address other than loopback counts only if the link was broken off.
 * @param wasBrokenOff true if the last link ended with an error other than silence
 * @returns false if the node is alive, or if this is unknown
 */
export async function hasEnded(uri: string, clock: Clock, wasBrokenOff = false): Promise<boolean> {
	const target = findTarget(uri, wasBrokenOff);
	if (target === undefined) return false;
	for (let attempt = 1; attempt <= MAX_ATTEMPTS; attempt += 1) {
		const result = await probe(target, clock);
		if (result !== "hung up") return result === "nobody";
	}
	return false;
}

/** Whether a failed dial proves that no node runs at the address. As in `hasEnded`, a refusal from another machine does not. */
export function isVacant({ uri, error }: { readonly uri: string; readonly error: unknown }): boolean {
	return isSkeinError(error) && meansNoListener(error.details.reason) && findTarget(uri, false) !== undefined;
}

const meansNoListener = (code: unknown): boolean => code === "ECONNREFUSED" || code === "ENOENT";

function findTarget(uri: string, mayBeRemote: boolean): NetConnectOpts | undefined {
	if (uri.startsWith("unix:")) return { path: parseAddress(uri, "unix").path };
	if (!uri.startsWith("tcp:")) return undefined;
	const { host, port } = parseAddress(uri, "tcp");
	return mayBeRemote || isLoopback(host) ? { host, port } : undefined;
}

function probe(target: NetConnectOpts, clock: Clock): Promise<"nobody" | "hung up" | "alive"> {
	return new Promise((resolve) => {
		const socket = connect(target);
		const timer = clock.schedule(ALIVE_AFTER_MS, () => {
			resolve("alive");
			socket.destroy();
		});
		let result: "nobody" | "hung up" = "hung up";
		socket.on("error", ({ code }: NodeJS.ErrnoException) => {
			if (meansNoListener(code)) result = "nobody";
		});
		socket.on("close", () => {
			timer.cancel();
			resolve(result);
		});
		socket.resume().unref();
	});
}
