/** Two ends of a stream. The test controls the messages between them. */
import type { Clock } from "@skein/kernel";
import type { SeededRandom } from "@skein/testkit";
import { createTextMessage, MessageType, readMessage, WINDOW_BYTES } from "../../dist/nats-message.js";
import { NatsStream } from "../../dist/nats-stream.js";

type Side = "near" | "far";
type TypeName = keyof typeof MessageType;

export interface StreamEnd {
	readonly stream: NatsStream;
	readonly data: Uint8Array[];
	readonly closes: (Error | undefined)[];
	readonly holds: boolean[];
	ends: number;
	timesAllSent: number;
}

/** About one message of `every` is disturbed. */
export interface Trouble {
	readonly random: SeededRandom;
	readonly every: number;
}

export interface StreamPairOptions {
	readonly clock: Clock;
	readonly maxMessageBytes?: number;
	/** What the server replies when a side asks whether the other is connected. */
	readonly isConnected?: (connection: string) => Promise<boolean | undefined>;
	/** The window of the far side, as the near side knows it. */
	readonly farWindow?: number;
	readonly trouble?: Trouble;
}

export interface StreamPair {
	readonly near: StreamEnd;
	readonly far: StreamEnd;
	readonly sent: { readonly type: TypeName; readonly bytes: number }[];
	trouble: Trouble | undefined;
	/** Delivers the oldest messages, at most `count`. */
	pass(count: number): void;
	dropNext(): void;
	inject(to: Side, fields: { readonly type: TypeName; readonly delivered?: number; readonly text?: string }): void;
	/** Stops the server, which loses all messages that were not delivered yet. */
	disconnect(): void;
	reconnect(): void;
}

export function createStreamPair(options: StreamPairOptions): StreamPair {
	let bytesInFlight: { readonly to: Side; readonly message: Buffer }[] = [];
	let isUp = true;
	const wireTo = (to: Side) => ({
		get isUp() {
			return isUp;
		},
		maxMessageBytes: options.maxMessageBytes ?? 250_000,
		connectionId: `SERVER ${to === "far" ? 1 : 2}`,
		publish(_subject: string, message: Uint8Array) {
			const copy = Buffer.from(message);
			pair.sent.push({ type: nameOf(copy[0]!), bytes: copy.length });
			bytesInFlight.push({ to, message: copy });
		},
	});
	const deliver = ({ to, message }: (typeof bytesInFlight)[number]) => {
		const read = readMessage(message);
		if (read !== undefined) pair[to].stream.receive(read);
	};
	const pair: StreamPair = {
		near: createEnd(wireTo("far"), options),
		far: createEnd(wireTo("near"), options),
		sent: [],
		trouble: options.trouble,
		pass(count) {
			for (let passed = 0; passed < count && bytesInFlight.length > 0; passed += 1) {
				const next = bytesInFlight.shift()!;
				const { trouble } = pair;
				if (trouble === undefined || trouble.random.integer(trouble.every) > 0) deliver(next);
				else spoil(next, trouble.random);
			}
		},
		dropNext: () => void bytesInFlight.shift(),
		inject: (to, { type, text = "", ...fields }) =>
			deliver({ to, message: createTextMessage({ type: MessageType[type], ...fields }, text) }),
		disconnect() {
			isUp = false;
			bytesInFlight = [];
			for (const { stream } of [pair.near, pair.far]) stream.disconnected();
		},
		reconnect() {
			isUp = true;
			for (const { stream } of [pair.near, pair.far]) stream.reconnected();
		},
	};
	/** Loses, repeats, delays or shortens the message, or ends the whole connection. */
	function spoil(message: (typeof bytesInFlight)[number], random: SeededRandom): void {
		const outcome = random.integer(5);
		if (outcome === 1) for (let times = 0; times < 2; times += 1) deliver(message);
		if (outcome === 2) bytesInFlight.splice(random.integer(bytesInFlight.length + 1), 0, message);
		if (outcome === 3) deliver({ ...message, message: message.message.subarray(0, random.integer(24)) });
		if (outcome === 4) {
			pair.disconnect();
			pair.reconnect();
		}
	}
	pair.near.stream.open("far", { window: options.farWindow ?? WINDOW_BYTES, bytes: Buffer.from("SERVER 2") });
	pair.far.stream.open("near", { window: WINDOW_BYTES, bytes: Buffer.from("SERVER 1") });
	return pair;
}

const nameOf = (type: number): TypeName =>
	(Object.keys(MessageType) as TypeName[]).find((name) => MessageType[name] === type)!;

type Wire = ConstructorParameters<typeof NatsStream>[0]["wire"];

function createEnd(wire: Wire, { clock, isConnected = async () => undefined }: StreamPairOptions): StreamEnd {
	const holds: boolean[] = [];
	const onHold = (on: boolean) => void holds.push(on);
	const askThread = async () => undefined;
	const stream = new NatsStream({ wire, here: "here", clock, isConnected, askThread, onGone() {}, onHold });
	const end: StreamEnd = { stream, data: [], closes: [], holds, ends: 0, timesAllSent: 0 };
	stream.attach({
		onData: (bytes) => void end.data.push(Uint8Array.from(bytes)),
		onAllSent: () => {
			end.timesAllSent += 1;
		},
		onEnd: () => {
			end.ends += 1;
		},
		onClose: (error) => void end.closes.push(error),
	});
	return end;
}
