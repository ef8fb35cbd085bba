/** `skein taint`, `label`, `cordon` and `uncordon` change what a running node accepts. */
import { type NodeChange, nearestName, UNSCHEDULABLE } from "@skein/kernel";
import { formatTaint } from "@skein/scheduler";
import { askCluster, CLUSTER_FLAGS } from "./ask-cluster.js";
import { warnOfAbsent } from "./ignored-arguments.js";
import { parseFlags, UsageError } from "./parse-flags.js";
import { readLabels, readTaints } from "./placement-arguments.js";
import { print, printError, printJson } from "./terminal.js";

/** Reads the arguments after the node's name. Each command has a function for this. */
type Read = (words: readonly string[], usage: string) => Partial<NodeChange>;

export const taintCommand = command(
	"taint <node> key=value:Effect… ; key:Effect- or key- removes a taint",
	(words, usage) => {
		some(words, usage);
		return readTaints(words);
	},
);

export const labelCommand = command("label <node> key=value… ; key- removes a label", (words, usage) => {
	some(words, usage);
	return readLabels(words);
});

export const cordonCommand = command("cordon <node>", (words, usage) => {
	none(words, usage);
	return { addTaints: [{ key: UNSCHEDULABLE, effect: "NoSchedule" }] };
});

export const uncordonCommand = command("uncordon <node>", (words, usage) => {
	none(words, usage);
	return { removeTaints: [{ key: UNSCHEDULABLE }] };
});

function command(form: string, read: Read): (args: string[]) => Promise<number> {
	const usage = `usage: skein ${form} [options]`;
	return async (args) => {
		const { flags, positionals } = parseFlags(args, CLUSTER_FLAGS, usage);
		const [name, ...words] = positionals;
		if (name === undefined) throw new UsageError(`missing node name\n${usage}`);
		const change = read(words, usage);
		return askCluster(flags, async ({ runtime, nodes, silence }) => {
			requireNode(name, nodes, silence);
			if (words.length > 0) warnOfAbsent(nodes.find((node) => node.name === name)!, change);
			await runtime.changeNode(name, change);
			const { labels, taints } = runtime.nodes().find((node) => node.name === name)!;
			for (const [key, value] of Object.entries(change.setLabels ?? {}))
				if (labels[key] !== value)
					printError(
						`skein: the label "${key}=${value}" was not set; use up to 63 letters, digits, and inner "-", "_" or "."`,
					);
			if (flags.json === true) printJson({ name, labels, taints });
			else {
				const words = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
				print(`${name}: labels ${words.join(",") || "none"}; taints ${taints.map(formatTaint).join(",") || "none"}`);
			}
			return 0;
		});
	};
}

/** @throws UsageError */
export function requireNode(name: string, nodes: readonly { readonly name: string }[], silence: string): void {
	const names = nodes.map((node) => node.name);
	if (names.includes(name)) return;
	if (names.length === 0) throw new UsageError(silence);
	const nearest = nearestName(name, names);
	const hint = nearest === undefined ? `; available nodes: ${names.join(", ")}` : `; did you mean "${nearest}"?`;
	throw new UsageError(`no node named "${name}" responded${hint}`);
}

function some(words: readonly string[], usage: string): void {
	if (words.length === 0) throw new UsageError(`nothing to change\n${usage}`);
}

function none(words: readonly string[], usage: string): void {
	if (words.length > 0) throw new UsageError(`unexpected "${words[0]}"\n${usage}`);
}
