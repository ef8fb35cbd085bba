/** The flags of a benchmark that has several parts and compares with an earlier release. */
import { parseArgs } from "node:util";

export interface PartFlags {
	/** The names of the parts to run. Default: all. */
	readonly only: readonly string[];
	readonly quick: boolean;
	readonly earlier: string | undefined;
	readonly docs: string | undefined;
}

/** Prints `usage` and exits for `--help` or an unknown part. */
export function readPartFlags(parts: readonly string[], usage: string): PartFlags {
	const { values } = parseArgs({
		options: {
			only: { type: "string", multiple: true },
			quick: { type: "boolean", default: false },
			earlier: { type: "string" },
			docs: { type: "string" },
			help: { type: "boolean", default: false },
		},
	});
	const { only = parts, quick, earlier, docs, help } = values;
	if (help || only.some((part) => !parts.includes(part))) {
		console.error(usage);
		process.exit(help ? 0 : 2);
	}
	return { only, quick, earlier, docs };
}
