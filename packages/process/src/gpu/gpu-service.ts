/** Publishes the present state of this node's GPUs to other nodes, and their activity to this node's metrics. */
import { distributed, type NodeService, serviceFunctions } from "@skein/runtime/seam";
import type { GpuReading } from "./gpu-reading.js";
import { readGpus } from "./read-gpus.js";

export class GpuService implements NodeService {
	readonly name = "gpus";
	readonly functions = serviceFunctions.gpus;
	readonly runsOn = "main";
	readonly module = import.meta.url;
	#latest: readonly GpuReading[];
	#isReading = false;

	/** @param found the devices that the node found when it started, and that count in its metrics */
	constructor(found: readonly GpuReading[] = []) {
		this.#latest = found;
	}

	start(): void {}
	async drain(): Promise<void> {}
	async close(): Promise<void> {}

	/** The driver may need a second to respond, so these are the numbers from the time of the last call. */
	metrics(): Readonly<Record<string, number>> {
		const devices = this.#latest;
		if (devices.length === 0) return {};
		void this.#readAgain();
		const sum = (key: "memory" | "used" | "load"): number =>
			devices.reduce((total, device) => total + (device[key] ?? 0), 0);
		return {
			devices: devices.length,
			memoryBytes: sum("memory"),
			usedBytes: sum("used"),
			loadPercent: sum("load") / devices.length,
		};
	}

	async #readAgain(): Promise<void> {
		if (this.#isReading) return;
		this.#isReading = true;
		const own = new Set(this.#latest.map(({ index }) => index));
		const now = (await readGpus()).filter(({ index }) => own.has(index));
		// A driver that does not respond now may do so later.
		if (now.length > 0) this.#latest = now;
		this.#isReading = false;
	}
}

export const reportGpus = distributed(
	{ id: "skein/gpus/read", module: import.meta.url, service: "gpus" },
	(): Promise<readonly GpuReading[]> => readGpus(),
);
