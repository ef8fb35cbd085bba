/**
 * The messages that nodes send each other through a NATS server: a header of 24 bytes, and then the content. Numbers
 * are little-endian.
 *
 * ```
 *  0 u8  type       MessageType
 *  1 u8  flags      DATA: 1 if this is the last message · RESUME, HERE: 1 if the sender wants a response
 *  2 u16 version    1
 *  4 u32 window     OPEN, ACCEPT: the highest cost of unconfirmed messages that the sender of this message accepts
 *  8 u64 sequence   DATA: the number of the message, counted from 1 in each direction
 * 16 u64 delivered  the last sequence that the sender of this message has delivered
 * 24     bytes      DATA: bytes of the stream · RESET: the reason as a string · HERE: the name of the node ·
 *                   OPEN, ACCEPT, RESUME: the id of the sender's server, a space, and the number of its connection there
 * ```
 */

export const MESSAGE_HEADER_BYTES = 24;
const VERSION = 1;
const UINT32_RANGE = 2 ** 32;

export const MessageType = {
	/** Sent to a listener. The reply subject is that of the dialling side's stream. */
	open: 1,
	/** The response to OPEN. The reply subject is that of the listening side's stream. */
	accept: 2,
	data: 3,
	/** Contains only `delivered`. */
	ack: 4,
	/** Sent after a lost connection or message. It asks for everything after `delivered`. */
	resume: 5,
	/** The stream no longer exists. */
	reset: 6,
	/** Asks whether a node listens on the subject. */
	claim: 7,
	/** The response to CLAIM if a node listens there. */
	held: 8,
	/** Announces a node to all others. */
	here: 9,
} as const;
export type MessageType = (typeof MessageType)[keyof typeof MessageType];

const LAST_TYPE: number = MessageType.here;

export interface NatsMessage {
	readonly type: MessageType;
	readonly flag: boolean;
	readonly window: number;
	readonly sequence: number;
	readonly delivered: number;
	/** A view of the message's content, which is not copied. */
	readonly bytes: Uint8Array;
}

export interface MessageFields {
	readonly type: MessageType;
	readonly flag?: boolean;
	readonly window?: number;
	readonly sequence?: number;
	readonly delivered?: number;
}

/** Creates a message with space for `size` bytes after the header. */
export function createMessage(fields: MessageFields, size = 0): Buffer {
	const message = Buffer.allocUnsafe(MESSAGE_HEADER_BYTES + size);
	message[0] = fields.type;
	message[1] = fields.flag === true ? 1 : 0;
	message.writeUInt16LE(VERSION, 2);
	message.writeUInt32LE(fields.window ?? 0, 4);
	writeCount(message, 8, fields.sequence ?? 0);
	writeCount(message, 16, fields.delivered ?? 0);
	return message;
}

/** Creates a message that contains a string. */
export function createTextMessage(fields: MessageFields, text: string): Buffer {
	const bytes = Buffer.from(text);
	const message = createMessage(fields, bytes.length);
	message.set(bytes, MESSAGE_HEADER_BYTES);
	return message;
}

/** Decodes the string in a message. Only its first bytes are read, because a peer may send anything. */
export const textIn = ({ bytes }: Pick<NatsMessage, "bytes">): string =>
	Buffer.from(bytes.subarray(0, 200)).toString("utf8");

export const setDelivered = (message: Buffer, delivered: number): void => writeCount(message, 16, delivered);

/** Returns undefined if `data` is not a message of this version. Never throws. */
export function readMessage(data: Uint8Array): NatsMessage | undefined {
	if (data.length < MESSAGE_HEADER_BYTES) return undefined;
	const view = new DataView(data.buffer, data.byteOffset, data.byteLength);
	const type = view.getUint8(0);
	if (type === 0 || type > LAST_TYPE || view.getUint16(2, true) !== VERSION) return undefined;
	const sequence = readCount(view, 8);
	const delivered = readCount(view, 16);
	if (!Number.isSafeInteger(sequence) || !Number.isSafeInteger(delivered)) return undefined;
	return {
		type: type as MessageType,
		flag: (view.getUint8(1) & 1) !== 0,
		window: view.getUint32(4, true),
		sequence,
		delivered,
		bytes: data.subarray(MESSAGE_HEADER_BYTES),
	};
}

const readCount = (view: DataView, at: number): number =>
	view.getUint32(at, true) + view.getUint32(at + 4, true) * UINT32_RANGE;

function writeCount(message: Buffer, at: number, value: number): void {
	message.writeUInt32LE(value % UINT32_RANGE, at);
	message.writeUInt32LE(Math.floor(value / UINT32_RANGE), at + 4);
}

/**
 * The cost of unconfirmed messages that this side accepts in a stream. Each message counts more than its bytes, so that the
 * number of small messages is limited, too.
 * A peer states its own limit in OPEN or ACCEPT.
 */
export const WINDOW_BYTES = 1024 * 1024;

/** The longest message, even if the server allows longer ones. Four of them fill a window. */
export const MAX_MESSAGE_BYTES = WINDOW_BYTES / 4 - 4096;

/** The smallest window that a peer may have. A smaller one would not have space for one message. */
export const MIN_WINDOW_BYTES = WINDOW_BYTES / 4;

/** What each message costs in addition to its bytes. */
const MESSAGE_OVERHEAD_BYTES = 256;

export const costOf = (message: Uint8Array): number => message.length + MESSAGE_OVERHEAD_BYTES;

/** OPEN or ACCEPT, which sends the peer the window of this side, and its connection to the server. */
export const createOpening = (type: MessageType, connection: string): Buffer =>
	createTextMessage({ type, window: WINDOW_BYTES }, connection);

/** Whether it is such a message, with a window that can be used. */
export const isOpening = (message: NatsMessage, type: MessageType): boolean =>
	message.type === type && message.window >= MIN_WINDOW_BYTES;
