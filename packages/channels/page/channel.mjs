// Lets a web page use a channel of a program: `const prices = await channel("ws://127.0.0.1:7500")`. The module needs no
// other file.

/** Sentinels in place of a length: end of stream, and the channel is closed for all ends. */
const END = 0xffff_ffff;
const CLOSE = 0xffff_fffe;
/** Flow control: how many unread messages may be in flight to the page. */
const AHEAD = 64;

/** With `trace: true`, this many bytes follow each message. A page neither reads nor sends traces. */
const TRACE_BYTES = 56;

const ARRAYS = {
	f16: Uint16Array,
	f32: Float32Array,
	f64: Float64Array,
	i8: Int8Array,
	u8: Uint8Array,
	i16: Int16Array,
	u16: Uint16Array,
	i32: Int32Array,
	u32: Uint32Array,
	i64: BigInt64Array,
	u64: BigUint64Array,
};
/** How the messages of a channel are written and read. @param {any} of its description */
function formatOf(of) {
	if (of.trace) {
		const { read, write } = formatOf({ ...of, trace: false });
		return {
			read: (bytes) => read(bytes.subarray(0, -TRACE_BYTES)),
			write(values) {
				const own = write(values);
				const message = new Uint8Array(own.length + TRACE_BYTES);
				message.set(own);
				return message;
			},
		};
	}
	if (of.kind === "bytes") return { read: (bytes) => bytes, write: (values) => new Uint8Array(values) };
	if (of.kind === "tensor" || of.kind === "complex") {
		const Numbers = ARRAYS[of.element];
		const length = of.shape.reduce((product, size) => product * size, of.kind === "complex" ? 2 : 1);
		return {
			read: (bytes) => new Numbers(bytes.slice().buffer),
			write(values) {
				if (values.length !== length) throw new Error(`a message of this channel must have ${length} numbers`);
				return new Uint8Array(Numbers.from(values).buffer);
			},
		};
	}
	if (of.kind === "struct" && of.fields.every(([, element]) => element !== "f16" && element in ARRAYS))
		return structFormat(of.fields);
	throw new Error(`a page cannot use messages of the kind ${of.kind}`);
}

/** The longest fields come first, as in the program. @param {[string, keyof typeof ARRAYS][]} fields */
function structFormat(fields) {
	const sizeOf = ([, element]) => ARRAYS[element].BYTES_PER_ELEMENT;
	/** DataView methods are named after the typed arrays: `getFloat32`, `setFloat32`. */
	const typeOf = (element) => ARRAYS[element].name.replace("Array", "");
	const placed = new Map();
	let size = 0;
	for (const field of [...fields].sort((a, b) => sizeOf(b) - sizeOf(a))) {
		placed.set(field[0], size);
		size += sizeOf(field);
	}
	return {
		read(bytes) {
			const view = new DataView(bytes.buffer, bytes.byteOffset, size);
			return Object.fromEntries(fields.map(([name, of]) => [name, view[`get${typeOf(of)}`](placed.get(name), true)]));
		},
		write(values) {
			const view = new DataView(new ArrayBuffer(size));
			for (const [name, of] of fields) view[`set${typeOf(of)}`](placed.get(name), values[name], true);
			return new Uint8Array(view.buffer);
		},
	};
}

/** A connection and its incoming bytes. */
class Bytes {
	#chunks = [];
	#length = 0;
	#isOver = false;
	#more = () => {};

	/** @param {string} address */
	constructor(address) {
		this.socket = new WebSocket(address);
		this.socket.binaryType = "arraybuffer";
		this.socket.onmessage = ({ data }) => {
			this.#chunks.push(new Uint8Array(data));
			this.#length += data.byteLength;
			this.#more();
		};
		this.opened = new Promise((resolve, reject) => {
			this.socket.onopen = resolve;
			this.socket.onclose = () => {
				this.#isOver = true;
				this.#more();
				reject(new Error(`${address} is not a channel, or it does not list this page's origin in its "origins"`));
			};
		});
	}

	/** Undefined if the connection has ended. @param {number} length */
	async take(length) {
		while (this.#length < length && !this.#isOver) {
			await new Promise((resolve) => {
				this.#more = resolve;
			});
		}
		if (this.#length < length) return undefined;
		const taken = new Uint8Array(length);
		for (let at = 0; at < length;) {
			const [first] = this.#chunks;
			const part = first.subarray(0, length - at);
			taken.set(part, at);
			at += part.length;
			if (part.length === first.length) this.#chunks.shift();
			else this.#chunks[0] = first.subarray(part.length);
		}
		this.#length -= length;
		return taken;
	}

	async takeNumber() {
		const four = await this.take(4);
		return four && new DataView(four.buffer).getUint32(0, true);
	}

	/** @param {number} number @param {Uint8Array} [bytes] */
	send(number, bytes = new Uint8Array()) {
		const message = new Uint8Array(4 + bytes.length);
		new DataView(message.buffer).setUint32(0, number, true);
		message.set(bytes, 4);
		this.socket.send(message);
	}
}

/**
 * Performs the handshake, and returns the message type.
 * @param {string} address @param {"read" | "write"} does @param {ReadOptions} [options]
 */
async function handshake(address, does, options) {
	const bytes = new Bytes(address);
	await bytes.opened;
	const name = new URL(address).pathname.slice(1) || undefined;
	const hello = new TextEncoder().encode(
		JSON.stringify({ channel: 1, does, name, wishes: options }, (_, one) =>
			typeof one === "bigint" ? String(one) : one,
		),
	);
	bytes.send(hello.length, hello);
	const length = await bytes.takeNumber();
	const answer = length && JSON.parse(new TextDecoder().decode(await bytes.take(length)));
	if (answer?.of === undefined) throw new Error(answer?.refused ?? `${address} is not a channel`);
	if (options?.from !== undefined && !answer.offers.includes("replay")) {
		throw new Error(`${address} retains no earlier messages: its program needs the option "replay"`);
	}
	return { bytes, of: answer.of };
}

/**
 * Which messages a page reads: a filter on their fields, and the sequence number to start at. The same as in a
 * program.
 * @typedef {{ where?: object, from?: "start" | number }} ReadOptions
 */

/** Opens a channel that a program hosts. @param {string} address such as `ws://127.0.0.1:7500` @param {ReadOptions} [options] */
export async function channel(address, options) {
	const { bytes: outgoing, of } = await handshake(address, "write");
	const format = formatOf(of);
	// The program sends one byte here when the channel is closed, and waits until nobody writes any more.
	outgoing.take(1).then(() => {
		if (outgoing.socket.readyState !== WebSocket.OPEN) return;
		outgoing.send(END);
		outgoing.socket.close();
	});
	return {
		of,
		/** @param {any} values what a message of the channel has */
		send(values) {
			if (outgoing.socket.readyState !== WebSocket.OPEN) throw new Error(`the channel ${address} is closed`);
			const message = format.write(values);
			outgoing.send(message.length, message);
		},
		/** The messages that no other reader gets. */
		async *values() {
			const { bytes } = await handshake(address, "read", options);
			try {
				bytes.send(AHEAD);
				for (let length = await bytes.takeNumber(); length !== END; length = await bytes.takeNumber()) {
					const message = length === undefined ? undefined : await bytes.take(length);
					if (message === undefined) throw new Error(`the program that hosts the channel ${address} is gone`);
					yield format.read(message);
					bytes.send(1);
				}
			} finally {
				bytes.socket.close();
			}
		},
		/** Closes the channel for all ends. */
		close() {
			outgoing.send(CLOSE);
		},
	};
}
