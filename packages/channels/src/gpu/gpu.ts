/**
 * Runs kernels on an NVIDIA GPU. They read and write the slots of channels in place: a ring's memory is registered with the driver when a
 * kernel first uses it.
 */
import { SkeinError } from "@skein/kernel";
import { checkCount } from "../message/elements.js";
import { type Driver, loadDriver, type Parameter, Parameters, type ParametersOf } from "./driver.js";

/** The options of `openGpu`. */
export interface GpuOptions {
	/** The number of the device. Default: 0. */
	readonly device?: number;
	/** The library of the driver. Default: "libcuda.so.1". */
	readonly library?: string;
}

/** The launch configuration of a CUDA kernel. */
export interface KernelSize {
	/** The number of blocks in the grid. */
	readonly blocks: number;
	/** The number of threads in each block. */
	readonly threads: number;
}

/** A CUDA device that runs kernels directly on the slots of channels. `openGpu` returns it. */
export interface Gpu extends Disposable {
	/**
	 * Loads a kernel from source in PTX. The returned function runs it, and returns when it has finished.
	 * @param types the types of its parameters. "data" is the address of numbers in a slot
	 * @example
	 * const brighten = gpu.kernel(source, "brighten", ["data", "data", "f32"]);
	 * brighten({ blocks: 480, threads: 640 }, frame.data, slot.data, 1.5);
	 */
	kernel<const P extends readonly Parameter[]>(
		source: string,
		name: string,
		types: P,
	): (size: KernelSize, ...values: ParametersOf<P>) => void;
	/** Unregisters the memory of channels from the device. Its kernels cannot be used afterwards. */
	close(): void;
}

/** The memory can be used by all contexts, and by kernels. */
const FOR_ALL_KERNELS = 1 | 2;
/** Another thread of this process has registered the memory. */
const ALREADY_REGISTERED = 712;
const PAGE_BYTES = 4096n;

/**
 * Opens a GPU for this thread. `koffi` must be installed, and no CUDA toolkit. If the thread has opened it before, both
 * use the same context and the same registered memory.
 * @throws SKEIN_CHANNEL_GPU if there is no driver, no device or no `koffi`
 */
export function openGpu({ device = 0, library = "libcuda.so.1" }: GpuOptions = {}): Gpu {
	const name = `${device} of ${library}`;
	const context = contexts.get(name) ?? new Context(loadDriver(library), device, () => contexts.delete(name));
	contexts.set(name, context);
	return new OpenGpu(context);
}

/** The devices that this thread uses. */
const contexts = new Map<string, Context>();

/** A device that this thread has opened. If the thread opens it again, both uses share this object. */
class Context {
	readonly driver: Driver;
	uses = 0;
	readonly #device: number;
	readonly #handle: bigint;
	/** The device address of each buffer. The buffer must stay alive while it is registered. */
	readonly #memories = new Map<ArrayBufferLike, { readonly address: bigint; readonly isOwn: boolean }>();
	readonly #closed: () => void;

	constructor(driver: Driver, index: number, closed: () => void) {
		this.driver = driver;
		this.#closed = closed;
		driver.call("init", [0]);
		const device = new Int32Array(1);
		driver.call("device", [device, index]);
		this.#device = device[0]!;
		const context = new BigUint64Array(1);
		driver.call("retainContext", [context, this.#device]);
		this.#handle = context[0]!;
	}

	/** Makes this device current for the following driver calls. */
	enter(): Driver {
		this.driver.call("useContext", [this.#handle]);
		return this.driver;
	}

	addressOf({ buffer, byteOffset }: ArrayBufferView): bigint {
		const { address } = this.#memories.get(buffer) ?? this.#register(buffer);
		return address + BigInt(byteOffset);
	}

	/** Called when one of its uses ends. */
	release(): void {
		this.uses -= 1;
		if (this.uses > 0) return;
		this.#closed();
		const driver = this.enter();
		for (const [memory, { isOwn }] of this.#memories) {
			if (isOwn) driver.call("unregister", [new Uint8Array(memory)]);
		}
		driver.call("releaseContext", [this.#device]);
	}

	#register(buffer: ArrayBufferLike) {
		const memory = new Uint8Array(buffer);
		if (this.driver.addressOf(memory) % PAGE_BYTES !== 0n) {
			throw new SkeinError("SKEIN_CHANNEL_GPU", "a kernel can only use data in the slots of a channel");
		}
		const isOwn = this.driver.call("register", [memory, memory.length, FOR_ALL_KERNELS], ALREADY_REGISTERED) === 0;
		const address = new BigUint64Array(1);
		this.driver.call("addressOnDevice", [address, memory, 0]);
		const known = { address: address[0]!, isOwn };
		this.#memories.set(buffer, known);
		return known;
	}
}

class OpenGpu implements Gpu {
	readonly #context: Context;
	#isClosed = false;

	constructor(context: Context) {
		this.#context = context;
		context.uses += 1;
	}

	kernel<const P extends readonly Parameter[]>(source: string, name: string, types: P) {
		const context = this.#context;
		const driver = context.enter();
		const [module, found] = [new BigUint64Array(1), new BigUint64Array(1)];
		driver.call("loadModule", [module, Buffer.from(`${source}\0`)]);
		driver.call("findFunction", [found, module[0], name]);
		const parameters = new Parameters(types, (memory) => driver.addressOf(memory));
		return ({ blocks, threads }: KernelSize, ...values: ParametersOf<P>): void => {
			if (this.#isClosed) throw new SkeinError("SKEIN_CHANNEL_GPU", `${name}: the GPU was closed`);
			checkCount("the number of blocks", blocks);
			checkCount("the number of threads in a block", threads, 1024);
			context.enter();
			const pointers = parameters.write(values, (data) => context.addressOf(data));
			driver.call("launch", [found[0], blocks, 1, 1, threads, 1, 1, 0, 0, pointers, null]);
			driver.call("finish", []);
		};
	}

	close(): void {
		if (this.#isClosed) return;
		this.#isClosed = true;
		this.#context.release();
	}

	[Symbol.dispose](): void {
		this.close();
	}
}
