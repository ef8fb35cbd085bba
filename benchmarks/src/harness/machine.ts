/** Describes the machine on which the results were measured. */
import { arch, cpus, release, totalmem, type } from "node:os";

export interface Machine {
	readonly cpu: string;
	readonly cores: number;
	/** In bytes. */
	readonly memory: number;
	readonly system: string;
	readonly node: string;
	readonly v8: string;
}

export function describeMachine(): Machine {
	return {
		cpu: cpus()[0]?.model.trim() ?? "unknown",
		cores: cpus().length,
		memory: totalmem(),
		system: `${type()} ${release()} ${arch()}`,
		node: process.versions.node,
		v8: process.versions.v8,
	};
}
