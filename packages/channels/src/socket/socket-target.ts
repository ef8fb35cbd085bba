/** Finds the socket of a channel, for `ipc://NAME`, `tcp://HOST:PORT` and `ws://HOST:PORT`. */
import { lstatSync, mkdirSync } from "node:fs";
import { isIP } from "node:net";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { SkeinError, socketEndpoint } from "@skein/kernel";
import type { ChannelSettings } from "../channel.js";
import type { DatagramTarget } from "../datagram/datagrams.js";
import type { RingChannel } from "../ring-channel.js";

export type SocketTarget =
	| { readonly path: string }
	| {
			readonly host: string;
			readonly port: number;
			readonly isWeb?: true;
			readonly isFar?: boolean;
			readonly name?: string;
	  }
	| DatagramTarget;

/** The longest socket path that every supported operating system accepts. */
const MAX_PATH_BYTES = 103;

/** The shortest secret that resists brute force. */
const MIN_SECRET_LENGTH = 16;

/** @throws SKEIN_CHANNEL_INVALID */
export function socketTarget({
	address,
	secret,
}: {
	readonly address: string;
	readonly secret?: string | undefined;
}): SocketTarget {
	if (secret !== undefined && secret.trim().length < MIN_SECRET_LENGTH) {
		throw refusal(address, `its secret must have at least ${MIN_SECRET_LENGTH} characters`);
	}
	const [, scheme, rest] = /^(ipc|tcp|ws|udp):\/\/(.+)$/.exec(address) ?? [];
	if (scheme !== "tcp" && scheme !== "udp" && secret !== undefined)
		throw refusal(address, "only tcp:// and udp:// take a secret");
	if (scheme === "ipc") return { path: socketPath(address, rest!) };
	if (scheme === "tcp") return portOf(address, rest!, secret !== undefined);
	if (scheme === "ws") return { ...portOf(address, rest!.replace(/\/$/, "")), isWeb: true };
	if (scheme === "udp") return groupOf(address, rest!);
	throw refusal(address, "write memory://NAME, ipc://NAME, tcp://HOST:PORT, ws://127.0.0.1:PORT or udp://GROUP:PORT");
}

/** A name becomes a file in a directory that only this user can use. A path is used as it is. */
function socketPath(address: string, rest: string): string {
	if (!rest.startsWith("/") && !/^[\w.-]+$/.test(rest)) {
		throw refusal(
			address,
			"a name may contain only letters, digits, dots, dashes and underscores; a path must begin with /",
		);
	}
	const path = socketEndpoint(rest.startsWith("/") ? rest : join(ownDirectory(address), `${rest}.sock`));
	if (Buffer.byteLength(path) <= MAX_PATH_BYTES) return path;
	throw refusal(address, `its socket would be ${path}, but a socket path can have at most ${MAX_PATH_BYTES} bytes`);
}

/** If other users could write to the directory, they could put their own socket there. */
function ownDirectory(address: string): string {
	const { uid } = userInfo();
	const directory = join(process.env.XDG_RUNTIME_DIR ?? tmpdir(), `skein-channels-${uid}`);
	mkdirSync(directory, { recursive: true, mode: 0o700 });
	const found = lstatSync(directory);
	if (found.isDirectory() && (uid < 0 || (found.uid === uid && (found.mode & 0o077) === 0))) return directory;
	throw refusal(address, `${directory} must be a directory that only this user can access`);
}

function portOf(
	address: string,
	rest: string,
	isEncrypted?: boolean,
): { readonly host: string; readonly port: number; readonly isFar: boolean; readonly name?: string } {
	const [, authority = "", name] = /^([^/]*)(?:\/(.*))?$/s.exec(rest) ?? [];
	if (name !== undefined && !/^[\w.-]{1,100}$/.test(name)) {
		throw refusal(address, "a channel name may contain up to 100 letters, digits, dots, dashes and underscores");
	}
	const { host, port } = hostAndPort(address, authority);
	const isLocal = host === "localhost" || host === "::1" || (isIP(host) === 4 && host.startsWith("127."));
	if (isLocal || isEncrypted) return { host, port, isFar: !isLocal, ...(name !== undefined && { name }) };
	if (isEncrypted === undefined) {
		throw refusal(
			address,
			"it is not encrypted: write ws://127.0.0.1:PORT, and put a reverse proxy with TLS in front of it",
		);
	}
	throw refusal(
		address,
		"other machines can reach it. Give all its programs the same `secret`, or write tcp://127.0.0.1:PORT",
	);
}

/** Every program that has joined a multicast group gets the datagrams sent to its address. */
function groupOf(address: string, rest: string): DatagramTarget {
	const { host: group, port } = hostAndPort(address, rest);
	const isGroup = isIP(group) === 4 ? /^(?:22[4-9]|23\d)\./.test(group) : isIP(group) === 6 && /^ff/i.test(group);
	if (isGroup) return { group, port };
	throw refusal(
		address,
		"write a multicast address, such as udp://239.7.5.0:7500; to reach a single program, use tcp://",
	);
}

function hostAndPort(address: string, rest: string): { readonly host: string; readonly port: number } {
	const [, host = "", port = ""] = /^(.+):(\d{1,5})$/.exec(rest) ?? [];
	if (port === "" || Number(port) > 65_535) throw refusal(address, "it must end with :PORT");
	return { host: host.replace(/^\[(.*)\]$/, "$1"), port: Number(port) };
}

const refusal = (address: string, reason: string): SkeinError =>
	new SkeinError("SKEIN_CHANNEL_INVALID", `the address ${JSON.stringify(address)} cannot be used: ${reason}`);

/** What is needed to open a channel over a socket. */
export interface SocketOptions<T, V> extends ChannelSettings<T, V> {
	readonly target: SocketTarget;
	/** Whether this process may host the ring if no other does. */
	readonly mayHost: boolean;
	readonly origins?: readonly string[] | undefined;
}

export interface OpenSocket<T, V> {
	readonly channel: RingChannel<T, V>;
	/** Must be called before the first message is read. */
	read(): void;
	/** See `Channel.position`. */
	position?(): number | undefined;
	/** Only the end that hosts the ring has this. */
	readonly noteSecondEnd?: () => void;
}
