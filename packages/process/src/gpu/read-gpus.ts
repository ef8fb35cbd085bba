/**
 * Reads the NVIDIA devices that this process may use: from the driver's library, or else from the driver's program.
 * Without either there are none.
 */

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { type GpuReading, modelOf } from "./gpu-reading.js";
import { deviceFiles, minorAt, readNvml } from "./read-nvml.js";

export const readGpus = async (): Promise<readonly GpuReading[]> =>
	visibleGpus((await readNvml()) ?? (await readNvidiaSmi()) ?? [], process.env.CUDA_VISIBLE_DEVICES);

/**
 * The devices that a program with this `CUDA_VISIBLE_DEVICES` sees, as it counts them. The rules are those of "CUDA
 * Environment Variables" in NVIDIA's CUDA Programming Guide: devices are named by their numbers or by the beginning
 * of their UUIDs, and nothing counts that comes after a name without a device.
 */
export function visibleGpus(all: readonly GpuReading[], variable: string | undefined): readonly GpuReading[] {
	if (variable === undefined) return all;
	const visible: GpuReading[] = [];
	for (const name of variable.split(",").map((one) => one.trim())) {
		const isUuid = /^(?:GPU|MIG)-/.test(name);
		const found = all.find((gpu) => (isUuid ? gpu.uuid.startsWith(name) : nameOf(gpu) === name));
		if (found === undefined || visible.includes(found)) break;
		visible.push(found);
	}
	return visible.map((gpu, index) => ({ ...gpu, index, visibleAs: nameOf(gpu) }));
}

type Named = Pick<GpuReading, "index" | "visibleAs" | "files">;

const nameOf = ({ index, visibleAs = String(index) }: Named): string => visibleAs;
const isNumber = (name: string): boolean => /^\d+$/.test(name);

let known: Promise<readonly GpuReading[]> | undefined;

/** What a program gets of its devices. */
interface ProgramGpus {
	/** The value of `CUDA_VISIBLE_DEVICES`. */
	readonly visible: string;
	/** The same for a program to which the machine has no other devices than these. */
	readonly visibleAlone: string;
	/** Names in `/dev`. */
	readonly files: readonly string[];
}

/**
 * @param indexes the numbers that the task has. If nothing is known of a device, because only the configuration
 * describes it, its number is taken for that on the machine.
 */
export async function programGpus(indexes: readonly number[]): Promise<ProgramGpus> {
	if (indexes.length === 0) return { visible: "", visibleAlone: "", files: [] };
	known ??= readGpus();
	const all = await known;
	const gpus = indexes.map((index): Named => all.find((gpu) => gpu.index === index) ?? { index });
	const names = gpus.map(nameOf);
	const numbers = names.filter(isNumber).map(Number);
	numbers.sort((a, b) => a - b);
	const alone = names.map((name) => (isNumber(name) ? String(numbers.indexOf(Number(name))) : name));
	const files = new Set(gpus.flatMap((gpu, at) => gpu.files ?? (isNumber(names[at]!) ? [`nvidia${names[at]}`] : [])));
	return { visible: names.join(","), visibleAlone: alone.join(","), files: [...files] };
}

const FIELDS = "index,uuid,name,memory.total,memory.used,utilization.gpu,temperature.gpu,pci.bus_id,mig.mode.current";
/** A driver that does not respond must not keep a node from starting. */
const DRIVER_TIMEOUT_MS = 10_000;
const MIB = 2 ** 20;
const GIB = 2 ** 30;

interface Device {
	readonly gpu: GpuReading;
	readonly isSliced: boolean;
}

/**
 * Runs the program that comes with NVIDIA's driver. It takes up to a second.
 * The result is undefined if the program does not exist or finds no driver.
 */
async function readNvidiaSmi(): Promise<readonly GpuReading[] | undefined> {
	try {
		const lines = await runNvidiaSmi(`--query-gpu=${FIELDS}`, "--format=csv,noheader,nounits");
		const devices = lines.map(readLine);
		const whole = devices.flatMap(({ gpu, isSliced }) => (isSliced ? [] : [gpu]));
		if (whole.length === devices.length) return whole;
		return [...whole, ...slicesIn(await runNvidiaSmi("-L"), devices)];
	} catch {
		return undefined;
	}
}

async function runNvidiaSmi(...args: string[]): Promise<readonly string[]> {
	const { stdout } = await promisify(execFile)("nvidia-smi", args, { timeout: DRIVER_TIMEOUT_MS });
	return stdout.split("\n").filter((line) => line.trim() !== "");
}

function readLine(line: string): Device {
	const [index, uuid = "", name = "", memory, used, load, temperature, bus = "", mig] = line
		.split(",")
		.map((field) => field.trim());
	const minor = minorAt(bus);
	const gpu = {
		index: Number(index),
		uuid,
		model: modelOf(name),
		memory: (numberIn(memory) ?? 0) * MIB,
		...withNumber("used", used, MIB),
		...withNumber("load", load),
		...withNumber("temperature", temperature),
		...(minor === undefined ? {} : { files: deviceFiles(minor) }),
	};
	return { gpu, isSliced: mig === "Enabled" };
}

/**
 * Reads the list of `nvidia-smi -L`: a line for each GPU, and below it one for each of its slices, such as `MIG 1g.5gb
 * Device 0: (UUID: MIG-…)`. The name of a slice has its memory in gigabytes.
 */
function slicesIn(lines: readonly string[], devices: readonly Device[]): readonly GpuReading[] {
	let parent: GpuReading | undefined;
	const slices: GpuReading[] = [];
	for (const line of lines) {
		const uuid = /\(UUID: ([^)]+)\)/.exec(line)?.[1] ?? "";
		const profile = /^\s+MIG (\S+)/.exec(line)?.[1];
		if (profile === undefined) parent = devices.find(({ gpu }) => gpu.uuid === uuid)?.gpu;
		else if (parent !== undefined) {
			slices.push({
				index: devices.length + slices.length,
				uuid,
				model: `${parent.model} MIG ${profile}`,
				memory: Number(/\.(\d+)gb/.exec(profile)?.[1] ?? 0) * GIB,
				visibleAs: uuid,
				// Which files belong to the slice alone is not known here.
				...(parent.files === undefined ? {} : { files: [...parent.files, "nvidia-caps"] }),
			});
		}
	}
	return slices;
}

function withNumber(key: "used" | "load" | "temperature", field: string | undefined, unit = 1): Partial<GpuReading> {
	const number = numberIn(field);
	return number === undefined ? {} : { [key]: number * unit };
}

/** A device writes `[N/A]` for a value that it does not know. */
const numberIn = (field = ""): number | undefined => (/^\d+(\.\d+)?$/.test(field) ? Number(field) : undefined);
