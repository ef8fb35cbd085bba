/**
 * Uses NVIDIA's own library, which takes some milliseconds. `koffi` must be installed to call it.
 *
 * N1  devices are numbered as CUDA does in the order of the bus. What this process may not use does not count.
 * N2  a GPU that is cut into MIG slices is not a device itself, and its slices are. Their numbers come after those of
 *     all GPUs.
 */

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { type GpuReading, modelOf } from "./gpu-reading.js";

/** The functions as NVML's reference declares them. A handle is a pointer of 64 bits. */
const FUNCTIONS = {
	init: ["nvmlInit_v2", []],
	count: ["nvmlDeviceGetCount_v2", ["void *"]],
	handle: ["nvmlDeviceGetHandleByIndex_v2", ["uint32_t", "void *"]],
	uuid: ["nvmlDeviceGetUUID", ["uint64_t", "void *", "uint32_t"]],
	name: ["nvmlDeviceGetName", ["uint64_t", "void *", "uint32_t"]],
	memory: ["nvmlDeviceGetMemoryInfo", ["uint64_t", "void *"]],
	load: ["nvmlDeviceGetUtilizationRates", ["uint64_t", "void *"]],
	temperature: ["nvmlDeviceGetTemperature", ["uint64_t", "uint32_t", "void *"]],
	bus: ["nvmlDeviceGetPciInfo_v3", ["uint64_t", "void *"]],
	minor: ["nvmlDeviceGetMinorNumber", ["uint64_t", "void *"]],
	isSliced: ["nvmlDeviceGetMigMode", ["uint64_t", "void *", "void *"]],
	mostSlices: ["nvmlDeviceGetMaxMigDeviceCount", ["uint64_t", "void *"]],
	slice: ["nvmlDeviceGetMigDeviceHandleByIndex", ["uint64_t", "uint32_t", "void *"]],
	gpuInstance: ["nvmlDeviceGetGpuInstanceId", ["uint64_t", "void *"]],
	computeInstance: ["nvmlDeviceGetComputeInstanceId", ["uint64_t", "void *"]],
} as const;

type Library = { readonly [K in keyof typeof FUNCTIONS]: (...args: unknown[]) => number };
type Query = "count" | "minor" | "isSliced" | "mostSlices" | "gpuInstance" | "computeInstance";

const TEXT_BYTES = 96;
/** The structure of `nvmlDeviceGetPciInfo_v3`: a legacy string, five numbers, and the bus address as a string. */
const BUS_BYTES = 68;
const BUS_ID_OFFSET = 36;
/** NVML's error code for a function that it does not have. */
const FUNCTION_NOT_FOUND = 13;

let opened: Promise<Library | undefined> | undefined;

/** The result is undefined if the library does not exist or does not work. */
export async function readNvml(): Promise<readonly GpuReading[] | undefined> {
	opened ??= open();
	const library = await opened;
	if (library === undefined) return undefined;
	const count = numberOf(library, "count");
	if (count === undefined) return undefined;
	const gpus = Array.from({ length: count }, (_, index) => handleOf(library.handle, index))
		// The library counts devices that this process has no permission to use.
		.filter((device) => device !== undefined)
		.sort((a, b) => (busOf(library, a) < busOf(library, b) ? -1 : 1));
	const slices = gpus.map((device) => slicesOf(library, device));
	const whole = gpus.flatMap((device, index) =>
		slices[index] === undefined ? [readDevice(library, device, index)] : [],
	);
	const parts = slices.flatMap((devices = []) => devices);
	return [...whole, ...parts.map((slice, at) => ({ ...slice, index: gpus.length + at }))];
}

async function open(): Promise<Library | undefined> {
	try {
		const { load } = await import("koffi");
		const file = load("libnvidia-ml.so.1");
		const library = Object.fromEntries(
			Object.entries(FUNCTIONS).map(([key, [name, args]]) => {
				try {
					return [key, file.func(name, "int", [...args])];
				} catch {
					// Drivers from before 2020 know no slices.
					return [key, () => FUNCTION_NOT_FOUND];
				}
			}),
		) as unknown as Library;
		return library.init() === 0 ? library : undefined;
	} catch {
		// Without koffi or a driver, `nvidia-smi` is used.
		return undefined;
	}
}

function numberOf(library: Library, query: Query, ...of: readonly bigint[]): number | undefined {
	const [value, second] = [new Uint32Array(1), new Uint32Array(1)];
	const found = query === "isSliced" ? library.isSliced(...of, value, second) : library[query](...of, value);
	return found === 0 ? value[0]! : undefined;
}

function handleOf(getHandle: (...args: unknown[]) => number, ...of: readonly unknown[]): bigint | undefined {
	const handle = new BigUint64Array(1);
	return getHandle(...of, handle) === 0 ? handle[0]! : undefined;
}

function busOf(library: Library, device: bigint): string {
	const info = Buffer.alloc(BUS_BYTES);
	return library.bus(device, info) === 0 ? info.toString("latin1", BUS_ID_OFFSET).replace(/\0.*/s, "") : "";
}

/** The result is undefined for a GPU that is not cut into slices. */
function slicesOf(library: Library, device: bigint): readonly GpuReading[] | undefined {
	if (numberOf(library, "isSliced", device) !== 1) return undefined;
	const max = numberOf(library, "mostSlices", device) ?? 0;
	return Array.from({ length: max }, (_, at) => handleOf(library.slice, device, at)).flatMap((slice) => {
		if (slice === undefined) return [];
		const gpuInstance = numberOf(library, "gpuInstance", slice);
		const computeInstance = numberOf(library, "computeInstance", slice);
		const minor = numberOf(library, "minor", device);
		const isKnown = minor !== undefined && gpuInstance !== undefined && computeInstance !== undefined;
		const files = isKnown ? { files: deviceFiles(minor, { gpuInstance, computeInstance }) } : {};
		const read = readDevice(library, slice, 0);
		return [{ ...read, ...files, visibleAs: read.uuid }];
	});
}

function readDevice(library: Library, device: bigint, index: number): GpuReading {
	const text = (read: (...args: unknown[]) => number): string => {
		const bytes = Buffer.alloc(TEXT_BYTES);
		return read(device, bytes, TEXT_BYTES) === 0 ? bytes.toString("utf8", 0, bytes.indexOf(0)) : "";
	};
	// The three numbers are total, free and used.
	const memory = new BigUint64Array(3);
	const hasMemory = library.memory(device, memory) === 0;
	// The two numbers are for the device and for its memory.
	const load = new Uint32Array(2);
	const temperature = new Uint32Array(1);
	const minor = numberOf(library, "minor", device);
	return {
		index,
		uuid: text(library.uuid),
		model: modelOf(text(library.name)),
		memory: Number(memory[0]),
		...(hasMemory ? { used: Number(memory[2]) } : {}),
		...(library.load(device, load) === 0 ? { load: load[0]! } : {}),
		...(library.temperature(device, 0, temperature) === 0 ? { temperature: temperature[0]! } : {}),
		...(minor === undefined ? {} : { files: deviceFiles(minor) }),
	};
}

const DRIVER = "/proc/driver";

/**
 * The number of the device at this bus address, `00000000:1B:00.0`. The result is undefined if the driver does not
 * report it.
 */
export function minorAt(bus: string, driver = DRIVER): number | undefined {
	// The directory name has fewer digits for the domain, and lower-case letters.
	const place = bus.toLowerCase().slice(-"0000:1b:00.0".length);
	const minor = /^Device Minor:\s*(\d+)/m.exec(textOf(join(driver, "nvidia/gpus", place, "information")))?.[1];
	return minor === undefined ? undefined : Number(minor);
}

/** A MIG slice: a compute instance inside of a GPU instance. */
interface Slice {
	readonly gpuInstance: number;
	readonly computeInstance: number;
}

/**
 * The files in `/dev` that belong to one device. Their numbers are not the indexes: a container with the third GPU of a
 * machine has `/dev/nvidia2`, and there it is the first device.
 *
 * NVIDIA describes them in "Device Nodes and Capabilities" of its MIG User Guide.
 * A slice has two more files, of which each gives the right to use a part of it.
 */
export function deviceFiles(minor: number, slice?: Slice, driver = DRIVER): readonly string[] {
	const own = `nvidia${minor}`;
	if (slice === undefined) return [own];
	const rights = new Map(
		textOf(join(driver, "nvidia-caps/mig-minors"))
			.split("\n")
			.map((line) => line.split(" ") as [string, string]),
	);
	const gpu = `gpu${minor}/gi${slice.gpuInstance}`;
	const numbers = [rights.get(`${gpu}/access`), rights.get(`${gpu}/ci${slice.computeInstance}/access`)];
	return [own, ...numbers.flatMap((one) => (one === undefined ? [] : [`nvidia-caps/nvidia-cap${one}`]))];
}

function textOf(file: string): string {
	try {
		return readFileSync(file, "utf8");
	} catch {
		return "";
	}
}
