/** `skein actors`, `channels` and `objects` ask all nodes what they host. */
import type { ActorList, ActorView } from "@skein/actors/service";
import type { ChannelView } from "@skein/channels/service";
import { realClock, wait } from "@skein/kernel";
import type { ObjectView } from "@skein/objects";
import { askAround } from "@skein/telemetry/introspection";
import { askCluster, CLUSTER_FLAGS } from "./ask-cluster.js";
import { parseFlags, UsageError } from "./parse-flags.js";
import { eachSecond, printTable, writeBytes } from "./printing.js";
import { complain } from "./task-commands.js";
import { plainText, print, printError, printJson } from "./terminal.js";

const ACTORS_FLAGS = {
	class: { type: "string", help: "only actors of this class, given by its id or its name" },
	watch: { type: "boolean", help: "refresh every second until Ctrl+C; with --json, print one line per second" },
	...CLUSTER_FLAGS,
} as const;
const ACTORS_USAGE = "usage: skein actors [options]\n       skein actors show|export|import|delete --help";

interface ActorRow extends ActorView {
	readonly node: string;
}

/** `skein actors` lists the actors that run on each node, with the messages that wait for them. */
export async function actorsCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, ACTORS_FLAGS, ACTORS_USAGE);
	if (positionals.length > 0) throw new UsageError(`unexpected "${positionals[0]}"\n${ACTORS_USAGE}`);
	const isWanted = ({ class: id }: ActorView): boolean =>
		flags.class === undefined || id === flags.class || id.endsWith(`/${flags.class}`);
	return askCluster(flags, (response) =>
		eachSecond(flags.watch === true, async () => {
			const { answers, ...others } = await askAround<ActorList>(response.runtime, "$skein/actors");
			const rows = answers
				.flatMap(({ node, answer: { actors } }) => actors.map((one) => ({ node, ...one })))
				.filter(isWanted)
				.sort((one, other) => other.messages - one.messages);
			const count = answers.reduce((sum, { answer: list }) => sum + list.count, 0);
			if (flags.json === true) printJson(rows, flags.watch === true ? undefined : 2);
			else if (answers.length > 0) printActors(rows, count);
			for (const { node, answer: list } of answers)
				for (const thread of list.silent)
					printError(`thread ${thread} of ${plainText(node)} is busy and did not respond`);
			return complain(response, others);
		}),
	);
}

function printActors(rows: readonly ActorRow[], count: number): void {
	printTable(
		rows.map(({ class: id, key, node, thread, messages, restarts }) => ({
			actor: id,
			key: key ?? "-",
			messages: String(messages),
			restarts: String(restarts),
			node: `${node}, thread ${thread}`,
		})),
	);
	print(`${count} active actors${rows.length < count ? `, showing the ${rows.length} busiest` : ""}`);
}

const CHANNELS_FLAGS = {
	watch: { type: "boolean", help: "refresh every second until Ctrl+C; with --json, print one line per second" },
	...CLUSTER_FLAGS,
} as const;
const CHANNELS_USAGE = "usage: skein channels [options]; it samples for one second first";
const SAMPLE_INTERVAL_MS = 1_000;

interface ChannelRow extends ChannelView {
	/** The name of the program's node. */
	readonly node: string;
}

interface Sample {
	readonly at: number;
	readonly rows: readonly ChannelRow[];
	readonly silent: readonly string[];
	readonly denials: readonly string[];
}

/**
 * `skein channels` lists the channels that programs and tasks have open, how full they are, and what goes through them.
 */
export async function channelsCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, CHANNELS_FLAGS, CHANNELS_USAGE);
	if (positionals.length > 0) throw new UsageError(`unexpected "${positionals[0]}"\n${CHANNELS_USAGE}`);
	return askCluster(flags, async (response) => {
		const takeSample = async (): Promise<Sample> => {
			const { answers, ...others } = await askAround<readonly ChannelView[]>(response.runtime, "$skein/channels");
			const rows = answers.flatMap(({ node, answer: channels }) => channels.map((one) => ({ node, ...one })));
			return { at: realClock.now(), rows, ...others };
		};
		let before = await takeSample();
		if (response.nodes.length > 0) await wait(realClock, SAMPLE_INTERVAL_MS);
		return eachSecond(flags.watch === true, async () => {
			const now = await takeSample();
			const rows = now.rows.map((row) => ({ ...row, ...ratesOf(row, before, now.at) }));
			if (flags.json === true) printJson(rows, flags.watch === true ? undefined : 2);
			else printChannels(rows);
			before = now;
			return complain(response, now);
		});
	});
}

/**
 * Messages per second. Returns undefined for a channel that was not there before, or whose counters were reset.
 */
function ratesOf({ node, address, thread, ...row }: ChannelRow, { at, rows }: Sample, now: number) {
	const last = rows.find((one) => one.node === node && one.address === address && one.thread === thread);
	const rate = (key: "sent" | "received"): number | undefined =>
		last === undefined || row[key] < last[key] ? undefined : Math.round(((row[key] - last[key]) * 1000) / (now - at));
	return { sentPerSecond: rate("sent"), receivedPerSecond: rate("received") };
}

function printChannels(rows: readonly (ChannelRow & ReturnType<typeof ratesOf>)[]): void {
	if (rows.length === 0) print("no program has a channel open");
	printTable(
		rows.map(({ address, of, waiting, slots, waits, dropped, node, thread, ...row }) => ({
			channel: address,
			messages: of,
			full: `${waiting}/${slots}`,
			"sent/s": String(row.sentPerSecond ?? "-"),
			"received/s": String(row.receivedPerSecond ?? "-"),
			waits: String(waits),
			dropped: String(dropped),
			program: thread === undefined ? node : `${node}, thread ${thread}`,
		})),
	);
	const readers = rows.flatMap(({ address, readers = [] }) =>
		readers.map(({ name, behind, missed }) => ({
			channel: address,
			reader: name,
			behind: String(behind),
			missed: String(missed),
		})),
	);
	if (readers.length === 0) return;
	print();
	printTable(readers);
}

const OBJECTS_USAGE = "usage: skein objects [options]";

interface ObjectRow extends ObjectView {
	/** The name of the node that has it. */
	readonly node: string;
}

/** `skein objects` lists the shared values and kept results of all nodes, how large they are, and who owns them. */
export async function objectsCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, CLUSTER_FLAGS, OBJECTS_USAGE);
	if (positionals.length > 0) throw new UsageError(`unexpected "${positionals[0]}"\n${OBJECTS_USAGE}`);
	return askCluster(flags, async (response) => {
		const { answers, ...others } = await askAround<readonly ObjectView[]>(response.runtime, "$skein/objects");
		const rows = answers
			.flatMap(({ node, answer: objects }) => objects.map((object) => ({ node, ...object })))
			.sort((a, b) => b.byteLength - a.byteLength);
		if (flags.json === true) printJson(rows, 2);
		else if (answers.length > 0) printObjects(rows);
		return complain(response, others);
	});
}

function printObjects(rows: readonly ObjectRow[]): void {
	if (rows.length === 0) print("there are no shared values or kept results");
	printTable(
		rows.map(({ node, of = "a shared value", byteLength, in: where, owner, copies }) => ({
			node,
			size: writeBytes(byteLength),
			in: where,
			value: of,
			"copies on": copies.join(", ") || "-",
			"held by": owner.thread === undefined ? owner.node : `${owner.node}, thread ${owner.thread}`,
		})),
	);
}
