/** Reports the parts of a command line that have no effect, and the empty values that unset shell variables leave. */
import type { NodeChange, NodeView } from "@skein/kernel";
import { type Parsed, UsageError } from "./parse-flags.js";
import { printError } from "./terminal.js";

interface Use {
	/** The flags that the command reads. Default: all. */
	readonly flags?: readonly string[] | undefined;
	/** The arguments that it does not read. */
	readonly extra?: readonly string[];
	/** Refuses instead of warning. Commands of earlier releases must not, because scripts have to keep working. */
	readonly isStrict?: boolean;
}

/** @throws UsageError with `isStrict` */
export function reportIgnored(command: string, { flags, repeated }: Parsed, use: Use = {}): void {
	const problems = [
		...Object.keys(flags).flatMap((name) => {
			if (use.flags?.includes(name) === false) return `${command} ignores --${name}`;
			if (flags[name] !== "") return [];
			return `--${name} is empty${name === "search" ? ", and so matches every run" : ""}`;
		}),
		...repeated.map((name) => `${command} ignores all but the last --${name}`),
		...(use.extra ?? []).map((word) => `${command} ignores "${word}"`),
	];
	if (use.isStrict === true && problems.length > 0) throw new UsageError(`${problems.join("; ")}; nothing was changed`);
	for (const problem of problems) printError(`skein: ${problem}`);
}

/** Names the labels and taints that a change would remove, but that the node does not have. */
export function warnOfAbsent({ name, labels, taints }: NodeView, change: Partial<NodeChange>): void {
	for (const key of change.removeLabels ?? [])
		if (!Object.hasOwn(labels, key)) printError(`skein: ${name} has no label ${key} to remove`);
	for (const { key, effect } of change.removeTaints ?? [])
		if (!taints.some((taint) => taint.key === key && taint.effect === (effect ?? taint.effect)))
			printError(`skein: ${name} has no taint ${key}${effect ? `:${effect}` : ""} to remove`);
}
