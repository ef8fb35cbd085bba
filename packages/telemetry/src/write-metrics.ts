/** Writes the metrics of one node in the text format of Prometheus. To see the whole cluster, scrape all nodes. */
import { realDate } from "@skein/kernel";
import type { Durations, FunctionFigures, KnownState, ObservedRuntime } from "@skein/runtime";
import type { LoopDelay } from "./loop-delay.js";
import { residentBytes } from "./resident-bytes.js";
import { SERVICE_HELP } from "./service-help.js";
import { version } from "./version.js";

type Row = readonly [name: string, type: "gauge" | "counter", help: string, value: number];

export function writeMetrics(runtime: ObservedRuntime): string {
	const metrics = runtime.metrics();
	const nodes = runtime.nodes();
	const known = runtime.cluster().nodes;
	const count = (wanted: KnownState): number => known.filter(({ state }) => state === wanted).length;
	const { capacity = {}, free = {}, standing } = nodes[0] ?? {};
	const reserved = (name: string): number => (capacity[name] ?? 0) - (free[name] ?? 0);
	const { user, system } = process.cpuUsage();
	const rows: Row[] = [
		["skein_calls_pending", "gauge", "Calls made by this node that have not finished.", metrics.pending],
		[
			"skein_calls_waiting",
			"gauge",
			"Pending calls that are waiting for a node, or for capacity on one.",
			metrics.waiting,
		],
		["skein_capacity_cores", "gauge", "CPU cores that calls can reserve on this node.", capacity.cpu ?? 0],
		["skein_reserved_cores", "gauge", "CPU cores that calls have reserved on this node.", reserved("cpu")],
		["skein_cpu_seconds_total", "counter", "CPU time used by this process, in seconds.", (user + system) / 1e6],
		[
			"skein_capacity_memory_bytes",
			"gauge",
			"Memory that calls can reserve on this node, in bytes.",
			capacity.memory ?? 0,
		],
		[
			"skein_reserved_memory_bytes",
			"gauge",
			"Memory that calls have reserved on this node, in bytes.",
			reserved("memory"),
		],
		["skein_resident_memory_bytes", "gauge", "Resident memory of this process, in bytes.", residentBytes()],
		["skein_links", "gauge", "Open links to other nodes and programs.", metrics.links],
		["skein_link_sent_bytes_total", "counter", "Bytes sent on links to other processes.", metrics.traffic.sent],
		[
			"skein_link_received_bytes_total",
			"counter",
			"Bytes received on links to other processes.",
			metrics.traffic.received,
		],
		["skein_calls_retried_total", "counter", "Retries of lost calls.", metrics.retried],
		["skein_dead_letters_total", "counter", "Messages that no actor has handled.", metrics.deadLetters],
		[
			"skein_late_replies_total",
			"counter",
			"Replies that were dropped because their attempt was superseded.",
			metrics.lateReplies,
		],
		["skein_tasks_running", "gauge", "Tasks running on this node, for any caller.", metrics.running],
		["skein_tasks_completed_total", "counter", "Tasks that finished on this node, for any caller.", metrics.completed],
		["skein_threads", "gauge", "Worker threads.", metrics.threads],
		[
			"skein_threads_lost_total",
			"counter",
			"Worker threads that exited unexpectedly or were terminated.",
			metrics.threadsLost,
		],
		[
			"skein_messages_total",
			"counter",
			"Messages posted to worker threads; each carries the calls of one event loop turn.",
			metrics.messages,
		],
		["skein_nodes", "gauge", "Nodes linked to this one, including itself.", nodes.length],
		[
			"skein_nodes_busy",
			"gauge",
			"Linked nodes that are currently not responding.",
			nodes.filter(({ busy }) => busy).length,
		],
		[
			"skein_nodes_draining",
			"gauge",
			"Linked nodes that are draining.",
			nodes.filter(({ draining }) => draining).length,
		],
		[
			"skein_node_cut_off",
			"gauge",
			"1 if this node is on the losing side of a network partition.",
			standing === "cut-off" ? 1 : 0,
		],
		["skein_nodes_known", "gauge", "Other live nodes, linked or not.", known.length - count("lost") - count("left")],
		["skein_nodes_lost", "gauge", "Nodes that were lost in the last hour and have not rejoined.", count("lost")],
		[
			"skein_nodes_refused",
			"gauge",
			"Nodes that refused a link to this node, or that this node refused.",
			count("refused"),
		],
	];
	if (metrics.certificateEnds !== undefined) {
		const left = (metrics.certificateEnds - realDate()) / 1_000;
		rows.push(["skein_certificate_remaining_seconds", "gauge", "Seconds until this node's certificate expires.", left]);
	}
	for (const [service, numbers] of Object.entries(metrics.services)) {
		for (const [key, value] of Object.entries(numbers)) {
			const name = `skein_${service}_${snakeCase(key)}`;
			const help = SERVICE_HELP[name];
			const type = help !== undefined && name.endsWith("_total") ? "counter" : "gauge";
			rows.push([name, type, help ?? `A metric of the ${service} service.`, value]);
		}
	}
	return rows
		.map(([name, type, help, value]) => `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${name} ${value}\n`)
		.join("");
}

const snakeCase = (name: string): string => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);

type Labels = Readonly<Record<string, string>>;
type Sample = readonly [suffix: string, labels: Labels, value: number];

/**
 * The number of functions that have their own series. All others share one, so that the number of series stays limited.
 */
const MAX_FUNCTIONS = 100;
const OUTCOMES = ["ok", "threw", "cancelled", "lost"] as const;

/**
 * Writes the metrics with labels in the text format of Prometheus: calls by function and outcome, their durations, the
 * delay of the main loop, and the use of GPUs.
 * @param delay measures how late the node's main loop was since the last scrape
 */
export function writeCallMetrics(runtime: ObservedRuntime, delay: LoopDelay): string {
	const { functions, waited, ran, queued, mounts } = runtime.metrics();
	return [
		write("calls_total", "counter", "Calls made by this node, by function and outcome.", byFunction(functions)),
		write(
			"call_wait_seconds",
			"histogram",
			"Time from spawning a call until a node had it, in seconds.",
			histogram(waited),
		),
		write(
			"call_run_seconds",
			"histogram",
			"Time from when a node had a call until its outcome, in seconds.",
			histogram(ran),
		),
		write(
			"function_run_seconds",
			"histogram",
			"Run time of calls in seconds, for each of the busiest functions.",
			functions.flatMap(timesOf),
		),
		write("tasks_queued", "gauge", "Calls on this node that are waiting for a worker thread.", [["", {}, queued]]),
		write("build_info", "gauge", "The version of Skein.", [["", { version: version() }, 1]]),
		write("gpu_held_ratio", "gauge", "The fraction of each GPU that calls have reserved.", gpus(runtime)),
		write(
			"loop_delay_seconds",
			"summary",
			"Event loop delay of the main thread since the last scrape, in seconds.",
			quantiles(delay),
		),
		...writeMounts(mounts),
	].join("");
}

function writeMounts(mounts: ReturnType<ObservedRuntime["metrics"]>["mounts"]): string[] {
	const each = (count: (mount: (typeof mounts)[number]) => number): Sample[] =>
		mounts.map((mount) => ["", { mount: mount.folder }, count(mount)]);
	const counters = [
		["reads", "reads", "Read requests that the kernel passed to a mount."],
		["read_bytes", "readBytes", "Bytes read from a mount."],
		["hits", "hits", "Reads served from the cache."],
		["fetched_bytes", "fetchedBytes", "Bytes fetched from the source."],
		["stored_files", "stored", "Files that were written and stored."],
		["stored_bytes", "storedBytes", "Bytes of the files that were written and stored."],
		["source_errors", "sourceErrors", "Failed requests to the source, including those that succeeded on a retry."],
		["errors", "errors", "File operations that failed because of the source, and files that could not be stored."],
	] as const;
	const times = mounts.flatMap(({ folder, fetched }) => histogram(fetched, { mount: folder }));
	return [
		...counters.map(([name, key, help]) =>
			write(
				`mount_${name}_total`,
				"counter",
				help,
				each((mount) => mount[key]),
			),
		),
		write("mount_fetch_seconds", "histogram", "Time to fetch a block from the source, in seconds.", times),
		write(
			"mount_up",
			"gauge",
			"1 if the source of a mount is responding, otherwise 0.",
			each(({ trouble }) => (trouble === undefined ? 1 : 0)),
		),
	];
}

function write(name: string, type: string, help: string, samples: readonly Sample[]): string {
	if (samples.length === 0) return "";
	const lines = samples.map(([suffix, labels, value]) => {
		const pairs = Object.entries(labels).map(([label, text]) => `${label}="${text.replace(/[\\"\n]/g, escaped)}"`);
		return `skein_${name}${suffix}${pairs.length === 0 ? "" : `{${pairs.join(",")}}`} ${value}\n`;
	});
	return `# HELP skein_${name} ${help}\n# TYPE skein_${name} ${type}\n${lines.join("")}`;
}

const escaped = (sign: string): string => (sign === "\n" ? "\\n" : `\\${sign}`);

function byFunction(functions: readonly FunctionFigures[]): Sample[] {
	const others = functions.slice(MAX_FUNCTIONS);
	const shown = functions.slice(0, MAX_FUNCTIONS);
	const sum = (key: (typeof OUTCOMES)[number]): number => others.reduce((all, one) => all + one[key], 0);
	const rest = { function: "", ok: sum("ok"), threw: sum("threw"), cancelled: sum("cancelled"), lost: sum("lost") };
	return [...shown, ...(others.length === 0 ? [] : [rest])].flatMap((one) =>
		OUTCOMES.map((outcome): Sample => ["", { function: one.function, outcome }, one[outcome]]),
	);
}

const timesOf = ({ function: id, ran }: FunctionFigures): Sample[] =>
	ran === undefined ? [] : histogram(ran, { function: id });

function histogram({ upTo, counts, count, sum }: Durations, labels: Labels = {}): Sample[] {
	let below = 0;
	const buckets = upTo.map((end, at): Sample => {
		below += counts[at]!;
		return ["_bucket", { ...labels, le: String(end) }, below];
	});
	return [...buckets, ["_bucket", { ...labels, le: "+Inf" }, count], ["_sum", labels, sum], ["_count", labels, count]];
}

function gpus(runtime: ObservedRuntime): Sample[] {
	const { gpuFree = [], gpus: described } = runtime.nodes()[0] ?? {};
	return gpuFree.map((free, at): Sample => {
		const { model = "" } = described?.[at] ?? {};
		return ["", { gpu: String(at), model }, 1 - free];
	});
}

const quantiles = (delay: LoopDelay): Sample[] =>
	Object.entries(delay.take()).map(([quantile, seconds]): Sample => ["", { quantile }, seconds]);
