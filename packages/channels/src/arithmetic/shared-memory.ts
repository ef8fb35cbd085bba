/**
 * Memory that threads share and that WebAssembly can read and write. A ring in such memory needs no copies for arithmetic.
 * Node's types do not declare WebAssembly, so this file does.
 */

interface SharedMemory {
	readonly buffer: SharedArrayBuffer;
}

interface WebAssemblyNames {
	readonly Memory: new (options: { initial: number; maximum: number; shared: true }) => SharedMemory;
	readonly Module: new (bytes: Uint8Array) => object;
	readonly Instance: new (
		module: object,
		imports: { readonly ring: { readonly memory: SharedMemory } },
	) => { readonly exports: object };
}

/** Node has no WebAssembly if it was started with `--jitless`. */
export const webAssembly: WebAssemblyNames | undefined = Reflect.get(globalThis, "WebAssembly");

const WASM_PAGE_BYTES = 65_536;

/** The memory of each buffer. It cannot be found from the buffer in any other way. */
const memories = new WeakMap<ArrayBufferLike, SharedMemory>();

export const memoryOf = (buffer: ArrayBufferLike): SharedMemory | undefined => memories.get(buffer);

/**
 * Whether address space has run out: each WebAssembly memory reserves several gigabytes. V8 collects garbage for half a second before it
 * fails, so the allocation is not retried.
 */
let isOutOfAddressSpace = false;

/** Returns at least this many bytes. They are plain shared memory if there is too little address space for WebAssembly. */
export function allocateShared(bytes: number): SharedArrayBuffer {
	const pages = Math.ceil(bytes / WASM_PAGE_BYTES);
	if (webAssembly === undefined || pages > WASM_PAGE_BYTES || isOutOfAddressSpace) return new SharedArrayBuffer(bytes);
	try {
		return remember(new webAssembly.Memory({ initial: pages, maximum: pages, shared: true }));
	} catch {
		isOutOfAddressSpace = true;
		return new SharedArrayBuffer(bytes);
	}
}

/** What another thread gets, so that it can do arithmetic in the same memory. */
export type SentMemory = ArrayBufferLike | SharedMemory;

export const toSend = (buffer: ArrayBufferLike): SentMemory => memories.get(buffer) ?? buffer;

export const fromSent = (sent: SentMemory): ArrayBufferLike => ("buffer" in sent ? remember(sent) : sent);

function remember(memory: SharedMemory): SharedArrayBuffer {
	memories.set(memory.buffer, memory);
	return memory.buffer;
}
