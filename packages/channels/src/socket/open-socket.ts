/** Opens a channel over a socket. The first process that opens an address hosts the ring, and all others connect to it. */
import { realClock, SkeinError, wait } from "@skein/kernel";
import type { ChannelSettings } from "../channel.js";
import { Datagrams, type DatagramTarget } from "../datagram/datagrams.js";
import type { MappedFile } from "../mapped/map-file.js";
import { Sharer } from "../mapped/sharer.js";
import type { MessageType } from "../message/message-type.js";
import { RingChannel } from "../ring-channel.js";
import { handshake } from "./connect.js";
import { host, openAtOwnPort } from "./host.js";
import { Peer } from "./peer.js";
import type { OpenSocket, SocketOptions } from "./socket-target.js";
import { socketTarget } from "./socket-target.js";

/** Between a refusal and the next attempt, other processes may come and go. */
const MAX_ATTEMPTS = 10;
/** The delay between attempts to reach a program on another machine, and the number of attempts before a warning. */
const [RETRY_DELAY_MS, ATTEMPTS_BEFORE_WARNING] = [250, 20];

/** If the address is that of another machine, it waits for the program there until `isGivenUp`. */
export async function openSocket<T, V>(
	options: SocketOptions<T, V>,
	isGivenUp: () => boolean = () => false,
): Promise<OpenSocket<T, V>> {
	if ("group" in options.target) return openDatagrams(options, options.target);
	for (let tries = 0, waits = 0; tries < MAX_ATTEMPTS;) {
		const opened =
			openAtOwnPort(options) ?? (await dial(options)) ?? (options.mayHost ? await host(options) : undefined);
		if (typeof opened === "object") return opened;
		if (!options.mayHost) break;
		if (opened === undefined) tries += 1;
		else if (isGivenUp()) break;
		else {
			if (++waits === ATTEMPTS_BEFORE_WARNING) {
				const message = `the channel ${options.address} is waiting for a program on that machine to open it`;
				process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_CHANNEL_LOST" });
			}
			await wait(realClock, RETRY_DELAY_MS);
		}
	}
	throw new SkeinError(
		"SKEIN_CHANNEL_LOST",
		`no program hosts the channel ${options.address}; is its program still running?`,
	);
}

async function openDatagrams<T, V>(options: SocketOptions<T, V>, target: DatagramTarget): Promise<OpenSocket<T, V>> {
	const datagrams = await Datagrams.open({ ...options, target });
	const { to, from, port } = datagrams;
	const address = options.address.replace(/\d+$/, String(port));
	const { of, whenFull } = options;
	const close = (): void => datagrams.close();
	const arrived = (): Promise<void> => datagrams.sent;
	const channel = new RingChannel({ address, of, to, from, whenFull, close, arrived, carrier: "socket" });
	return { channel, read: () => undefined };
}

/** Returns undefined if no program hosts the channel, or if it is closed. */
async function dial<T, V>({
	address,
	target,
	of,
	whenFull,
	secret,
	mayHost,
	features,
	slots: wanted,
}: SocketOptions<T, V>): Promise<OpenSocket<T, V> | undefined> {
	if ("port" in target && target.port === 0) return undefined;
	try {
		const options = { address, target, secret, mayHost, features, slots: wanted, of: of as MessageType<unknown> };
		const connection = await handshake(options, "write");
		const { file, slots } = connection;
		const shared = file && shareRing({ address, of, slots, whenFull }, file);
		if (shared !== undefined) {
			connection.socket.destroy();
			return { channel: shared, read: () => undefined };
		}
		const peer = new Peer({ ...options, mayHost: false }, connection);
		const { to, from } = peer;
		const [close, lost, arrived] = [() => peer.close(), () => peer.lost, () => peer.arrived()];
		return {
			position: () => peer.position,
			channel: new RingChannel({ address, of, to, from, whenFull, close, lost, arrived, carrier: "socket" }),
			read: () => peer.read(),
		};
	} catch (error) {
		if (["ECONNREFUSED", "ENOENT", "SKEIN_CHANNEL_CLOSED"].includes((error as NodeJS.ErrnoException).code ?? ""))
			return undefined;
		throw error;
	}
}

/** Uses the ring in the memory of another process. Returns undefined if this process cannot do that. */
export function shareRing<T, V>(settings: ChannelSettings<T, V>, file: MappedFile): RingChannel<T, V> | undefined {
	const { address, of, slots } = settings;
	const target = socketTarget(settings);
	const sharer = Sharer.open({
		address,
		target,
		slots,
		file,
		mayHost: false,
		of: of as unknown as MessageType<unknown>,
	});
	if (sharer === undefined) return undefined;
	const { ring } = sharer;
	const [close, lost] = [() => sharer.close(), () => sharer.findLoss()];
	return new RingChannel({ ...settings, to: ring, from: ring, close, lost, file });
}
