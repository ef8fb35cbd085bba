/** `skein place` and `skein explain` say where a call goes, and why. */
import type { NodeView, Placement } from "@skein/kernel";
import type { CallDetails } from "@skein/runtime";
import { createScheduler } from "@skein/scheduler";
import { askAround, describeInside } from "@skein/telemetry/introspection";
import { askCluster, CLUSTER_FLAGS } from "./ask-cluster.js";
import { parseFlags, UsageError } from "./parse-flags.js";
import { placementRequest } from "./placement-arguments.js";
import { printTable } from "./printing.js";
import { plainText, print, printError, printJson } from "./terminal.js";

const PLACE_FLAGS = {
	"dry-run": { type: "boolean", help: "required: only show the placement, and call nothing" },
	function: { type: "string", help: "function id: consider only nodes that serve it" },
	cpu: { type: "string", help: 'cores: 2, 0.5 or "500m"' },
	memory: { type: "string", help: 'memory: "512Mi" or "16Gi"' },
	gpu: { type: "string", help: "number of GPUs, or a fraction of one" },
	"gpu-model": { type: "string", help: "GPU model, as the nodes report it" },
	"gpu-memory": { type: "string", help: "minimum memory for the call on each GPU" },
	resource: { type: "string", multiple: true, help: "name=amount of a custom resource; repeatable" },
	label: { type: "string", multiple: true, help: "key=value label that the node must have; repeatable" },
	tolerate: { type: "string", multiple: true, help: 'taint to tolerate: "key=value:effect"; repeatable' },
	strategy: { type: "string", help: "balanced (default), spread or pack" },
	...CLUSTER_FLAGS,
} as const;

const PLACE_USAGE = "usage: skein place --dry-run [options]";

/** `skein place --dry-run` says where a call would be placed now, or why nowhere. It calls nothing. */
export async function placeCommand(args: string[]): Promise<number> {
	const { flags } = parseFlags(args, PLACE_FLAGS, PLACE_USAGE);
	if (flags["dry-run"] !== true) {
		throw new UsageError(
			`place only shows where a call would go; pass --dry-run to make that explicit\n${PLACE_USAGE}`,
		);
	}
	const request = placementRequest(flags);
	return askCluster(flags, ({ nodes, silence }) => {
		if (nodes.length === 0) {
			printError(silence);
			return 1;
		}
		const placement = createScheduler({ comparisonOperators: true, waitForPreferred: false }).place(request, { nodes });
		if (flags.json === true) printJson(describe(placement), 2);
		else printPlacement(placement, nodes);
		return placement.ok ? 0 : 1;
	});
}

const describe = (placement: Placement): object => ({
	...(placement.ok
		? { ok: true, node: placement.node, gpus: placement.gpus, score: placement.score }
		: { ok: false, code: placement.code }),
	...placement.explain(),
});

function printPlacement(placement: Placement, nodes: readonly NodeView[]): void {
	const { summary, remedy, scores, rejections } = placement.explain();
	const devices = placement.ok && placement.gpus.length > 0 ? `, GPUs ${placement.gpus.join(", ")}` : "";
	print(placement.ok ? `${plainText(placement.node)}${devices}: ${summary}` : summary);
	if (remedy !== undefined) print(remedy);
	print();
	printTable(
		nodes.map(({ name }) => ({
			name,
			score: scores[name] === undefined ? "-" : scores[name].toFixed(1),
			reasons: (rejections[name] ?? []).map(({ message }) => message).join("; "),
		})),
	);
}

const EXPLAIN_USAGE =
	"usage: skein explain <task> [options]; the task is the `id` of its handle, or of `currentTask()`";

/** `skein explain <task>` says why a task of a running program is on its node, or why it waits there or elsewhere. */
export async function explainCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, CLUSTER_FLAGS, EXPLAIN_USAGE);
	const [task, ...rest] = positionals;
	if (task === undefined || rest.length > 0) {
		throw new UsageError(`${task === undefined ? "missing task id" : `unexpected "${rest[0]}"`}\n${EXPLAIN_USAGE}`);
	}
	return askCluster(flags, async ({ runtime, nodes, silence }) => {
		const found = await runtime.explainTask(task);
		const { answers } = await askAround<CallDetails | undefined>(runtime, "$skein/call", task);
		const inside = answers.flatMap(({ answer }) => answer?.inside ?? [])[0];
		if (found === undefined) {
			printError(
				nodes.length === 0 ? silence : `task ${task} was not found: it has finished, or its program is not connected`,
			);
			return 1;
		}
		if (flags.json === true) {
			printJson({ ...found, ...(inside && { inside }) }, 2);
			return 0;
		}
		const { status, node, summary, remedy, scores, rejections, attempt } = found;
		const place = `runs on ${node}${attempt > 0 ? `, attempt ${attempt + 1}` : ""}`;
		print(`${task} (${plainText(found.function)}) ${status === "running" ? place : `waits: ${summary}`}`);
		if (inside !== undefined && node !== undefined) print(plainText(describeInside(node, inside)));
		if (remedy !== undefined) print(remedy);
		const names = [...new Set([...Object.keys(scores), ...Object.keys(rejections)])];
		if (names.length > 0) print();
		printTable(
			names.map((name) => ({
				name,
				score: scores[name] === undefined ? "-" : scores[name].toFixed(1),
				reasons: (rejections[name] ?? []).map(({ message }) => message).join("; "),
			})),
		);
		return 0;
	});
}
