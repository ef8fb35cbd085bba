/** The functions of NVIDIA's driver that kernels need. `koffi` must be installed to call them. */
import { createRequire } from "node:module";
import { SkeinError } from "@skein/kernel";

/** As the driver API declares them. Handles and addresses are 64-bit integers. */
const FUNCTIONS = {
	init: ["cuInit", ["uint32_t"]],
	device: ["cuDeviceGet", ["void *", "int"]],
	retainContext: ["cuDevicePrimaryCtxRetain", ["void *", "int"]],
	releaseContext: ["cuDevicePrimaryCtxRelease_v2", ["int"]],
	useContext: ["cuCtxSetCurrent", ["uint64_t"]],
	register: ["cuMemHostRegister_v2", ["void *", "size_t", "uint32_t"]],
	unregister: ["cuMemHostUnregister", ["void *"]],
	addressOnDevice: ["cuMemHostGetDevicePointer_v2", ["void *", "void *", "uint32_t"]],
	loadModule: ["cuModuleLoadData", ["void *", "void *"]],
	findFunction: ["cuModuleGetFunction", ["void *", "uint64_t", "str"]],
	launch: ["cuLaunchKernel", ["uint64_t", ...Array(7).fill("uint32_t"), "uint64_t", "void *", "void *"]],
	finish: ["cuCtxSynchronize", []],
} as const;

type Name = keyof typeof FUNCTIONS;

export interface Driver {
	/** Calls a function. @throws SKEIN_CHANNEL_GPU with the name of the error, except for the result `allowed` */
	call(name: Name, args: readonly unknown[], allowed?: number): number;
	addressOf(memory: Uint8Array): bigint;
}

const SUCCESS = 0;

/** @throws SKEIN_CHANNEL_GPU if the driver or `koffi` is missing */
export function loadDriver(path: string): Driver {
	const koffi = loadKoffi();
	let library: import("koffi").LibraryHandle;
	try {
		library = koffi.load(path);
	} catch (cause) {
		const message = `this machine has no NVIDIA GPU driver: ${path} cannot be loaded`;
		throw new SkeinError("SKEIN_CHANNEL_GPU", message, { cause });
	}
	const functions = new Map(
		Object.entries(FUNCTIONS).map(([key, [name, args]]) => [key, library.func(name, "int", [...args])]),
	);
	const nameOf = library.func("cuGetErrorName", "int", ["int", koffi.out(koffi.pointer("str"))]);
	return {
		call(name, args, allowed = SUCCESS) {
			const result: number = functions.get(name)!(...args);
			if (result === SUCCESS || result === allowed) return result;
			const text: [string | null] = [null];
			nameOf(result, text);
			const message = `${FUNCTIONS[name][0]} failed: ${text[0] ?? "unknown error"} (${result})`;
			throw new SkeinError("SKEIN_CHANNEL_GPU", message);
		},
		addressOf: (memory) => koffi.address(memory),
	};
}

function loadKoffi(): typeof import("koffi") {
	try {
		return createRequire(import.meta.url)("koffi");
	} catch (cause) {
		const message = "GPUs need a package that is not installed here: `npm install --ignore-scripts koffi`";
		throw new SkeinError("SKEIN_CHANNEL_GPU", message, { cause });
	}
}

const WRITE = {
	i32: (view: DataView, at: number, value: number) => view.setInt32(at, value, true),
	u32: (view: DataView, at: number, value: number) => view.setUint32(at, value, true),
	f32: (view: DataView, at: number, value: number) => view.setFloat32(at, value, true),
	f64: (view: DataView, at: number, value: number) => view.setFloat64(at, value, true),
} as const;

/** The type of a kernel's parameter. `"data"` is a pointer to the elements in a slot. */
export type Parameter = "data" | keyof typeof WRITE;

/** The JavaScript types of the arguments of a kernel with the parameters `P`. */
export type ParametersOf<P extends readonly Parameter[]> = {
	[I in keyof P]: P[I] extends "data" ? ArrayBufferView : number;
};

const ARGUMENT_BYTES = 8;

/** The parameters of a kernel in memory, as the driver reads them. */
export class Parameters {
	readonly #types: readonly Parameter[];
	readonly #values: DataView;
	/** Where each value is. */
	readonly #pointers: BigUint64Array;

	constructor(types: readonly Parameter[], addressOf: (memory: Uint8Array) => bigint) {
		const unknown = types.find((type) => type !== "data" && !Object.hasOwn(WRITE, type));
		if (unknown !== undefined) {
			const message = `a kernel parameter cannot have the type ${unknown}; the types are data, ${Object.keys(WRITE).join(", ")}`;
			throw new SkeinError("SKEIN_CHANNEL_GPU", message);
		}
		this.#types = types;
		this.#values = new DataView(new ArrayBuffer(ARGUMENT_BYTES * Math.max(1, types.length)));
		const start = addressOf(new Uint8Array(this.#values.buffer));
		this.#pointers = BigUint64Array.from(types, (_, i) => start + BigInt(ARGUMENT_BYTES * i));
	}

	/** Returns the list of pointers to the values. It is reused by the next call. */
	write(values: readonly (ArrayBufferView | number)[], addressOf: (data: ArrayBufferView) => bigint): BigUint64Array {
		if (values.length !== this.#types.length) {
			const message = `the kernel takes ${this.#types.length} values after its size, but got ${values.length}`;
			throw new SkeinError("SKEIN_CHANNEL_GPU", message);
		}
		for (const [i, value] of values.entries()) {
			const type = this.#types[i]!;
			if ((type === "data") !== ArrayBuffer.isView(value)) {
				throw new SkeinError("SKEIN_CHANNEL_GPU", `value ${i + 1} of a kernel must be ${type}, not ${typeof value}`);
			}
			if (type === "data") this.#values.setBigUint64(ARGUMENT_BYTES * i, addressOf(value as ArrayBufferView), true);
			else WRITE[type](this.#values, ARGUMENT_BYTES * i, value as number);
		}
		return this.#pointers;
	}
}
