/** The probes of a silent peer, and how they are sent over a NATS server. */
import type { Msg } from "@nats-io/transport-node";
import { type Clock, scheduleResponseTimeout } from "@skein/kernel";
import type { ServerSession } from "./server-session.js";

/** All servers of a cluster respond to this. A user needs the right to publish to it. */
export const CONNECTIONS = "$SYS.REQ.ACCOUNT.PING.CONNZ";
/** The id of the server, and the number that it gave to the connection. */
const CONNECTION = /^(\w{1,100}) (\d{1,15})$/;

interface ConnectionsResponse {
	readonly server?: { readonly id?: string };
	readonly data?: { readonly connections?: readonly unknown[] };
}

/**
 * Whether the connection of a peer still exists. The server itself responds to this, for the connections of the account
 * that asks. So the response also helps when another client subscribes to all subjects, and the server therefore never
 * reports that nobody listens.
 *
 * @param connection as the peer's own session described it
 * @returns undefined if it is not described like that
 */
export function connectionProbe(connection: string): Probe<boolean> | undefined {
	const [, server, number] = CONNECTION.exec(connection) ?? [];
	if (server === undefined) return undefined;
	return {
		to: CONNECTIONS,
		text: JSON.stringify({ cid: Number(number) }),
		read(text) {
			const { server: from, data } = parse(text);
			return from?.id === server && data !== undefined ? (data.connections ?? []).length > 0 : undefined;
		},
	};
}

/** Whether the main loop of a peer is busy. A thread of the peer responds to this. */
export const heartbeatProbe = (to: string): Probe<"busy" | "turns"> => ({
	to,
	read: (text) => (text === "busy" || text === "turns" ? text : undefined),
});

/** If nobody can respond to the probe, the server sends an empty message. */
function parse(text: string): ConnectionsResponse {
	try {
		return JSON.parse(text) as ConnectionsResponse;
	} catch {
		return {};
	}
}

const PROBE_TIMEOUT_MS = 1_000;
const NO_RESPONDERS = 503;

/** Whether the server says with this message that nobody listens on the subject of a probe. */
export const isNoResponders = ({ data, headers }: Msg): boolean => data.length === 0 && headers?.code === NO_RESPONDERS;

export interface Prober {
	readonly session: ServerSession;
	readonly clock: Clock;
	/** The subject for the responses, which only this probe uses. */
	readonly subject: string;
}

export interface Probe<T> {
	/** The subject on which somebody may respond. */
	readonly to: string;
	readonly text?: string;
	/** Returns undefined for a response that does not count. */
	read(text: string): T | undefined;
}

/**
 * Sends a probe over a NATS server, and waits a moment for the response.
 * Undefined if nobody responds in time. Never rejects.
 */
export function sendProbe<T>(
	{ session, clock, subject }: Prober,
	{ to, text = "", read }: Probe<T>,
): Promise<T | undefined> {
	return new Promise((resolve) => {
		const end = (response: T | undefined): void => {
			timer.cancel();
			unsubscribe();
			resolve(response);
		};
		const timer = scheduleResponseTimeout(clock, PROBE_TIMEOUT_MS, () => end(undefined));
		const unsubscribe = session.subscribe(subject, (message) => {
			const response = read(Buffer.from(message.data).toString("utf8"));
			if (response !== undefined || isNoResponders(message)) end(response);
		});
		session.publish(to, Buffer.from(text), subject);
	});
}
