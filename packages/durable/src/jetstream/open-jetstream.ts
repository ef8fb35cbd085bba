/** Connects to a JetStream server, and creates the streams of the queue if they are missing. */
import {
	AckPolicy,
	type ConsumerInfo,
	DiscardPolicy,
	JetStreamApiError,
	type JetStreamManager,
	jetstreamManager,
	RetentionPolicy,
	type StreamConfig,
} from "@nats-io/jetstream";
import type { NatsConnection } from "@nats-io/transport-node";
import { warnOnce } from "@skein/kernel";
import { hedged, replicated, untilListening } from "@skein/runtime/seam";
import type { RunStore } from "../run-store.js";
import { queueDrain } from "./queue-drain.js";
import { type QueueOptions, RunQueue } from "./run-queue.js";
import { StreamStore } from "./stream-store.js";
import { CONSUMER, STREAMS, type StreamName } from "./streams.js";

const NS_PER_MS = 1e6;
/** The server's error code for an existing stream with other settings. */
const NAME_IN_USE = 10_058;
const FAILED_RETENTION_MS = 30 * 24 * 3_600_000;
const LIMITS_RETENTION_MS = 400 * 24 * 3_600_000;
/** A stream that reaches a size limit must refuse new records. The server's default is to delete the oldest. */
const STREAM_DEFAULTS = { max_msgs_per_subject: 1, allow_direct: true, discard: DiscardPolicy.New };

export async function openJetStream(connection: NatsConnection, options: QueueOptions): Promise<RunStore> {
	try {
		return new StreamStore(await openQueue(connection, options));
	} catch (error) {
		// The next attempt opens a new connection.
		await connection.close();
		throw error;
	}
}

/** Creates missing streams. Existing ones stay as they are, so that operators may change them. */
export async function openQueue(connection: NatsConnection, options: QueueOptions): Promise<RunQueue> {
	const manager = await jetstreamManager(connection);
	const add = async (of: StreamName, more: object): Promise<void> => {
		const stream = { name: STREAMS[of], subjects: [`skein.${of}.*`], ...STREAM_DEFAULTS, ...more };
		await replicated(connection, (copies, size) => addIfMissing(manager, { ...stream, ...size, num_replicas: copies }));
	};
	await add("runs", { retention: RetentionPolicy.Workqueue, discard_new_per_subject: true });
	await add("ends", {
		max_age: options.keep * NS_PER_MS,
		republish: { src: "skein.ends.*", dest: "skein.ended.{{wildcard(1)}}" },
	});
	await add("waits", {});
	await add("begun", { max_age: options.keep * NS_PER_MS });
	await add("failed", { max_age: FAILED_RETENTION_MS * NS_PER_MS });
	await add("steps", { max_msgs_per_subject: -1 });
	await add("signals", {
		max_msgs_per_subject: -1,
		republish: { src: "skein.signals.*", dest: "skein.signalled.{{wildcard(1)}}" },
	});
	await add("limits", { max_age: LIMITS_RETENTION_MS * NS_PER_MS });
	await add("notes", {});
	await add("links", { max_msgs_per_subject: -1 });
	await add("output", {
		max_msgs_per_subject: -1,
		republish: { src: "skein.output.*", dest: "skein.wrote.{{wildcard(1)}}" },
	});
	await add("progress", {
		max_age: options.keep * NS_PER_MS,
		republish: { src: "skein.progress.*", dest: "skein.told.{{wildcard(1)}}" },
	});
	await Promise.all(Object.keys(STREAMS).map((of) => untilListening(manager.jetstream(), `skein.${of}.probe`)));
	const { config } = await hedged(connection, () => openConsumer(manager, options.lease));
	const lease = config.ack_wait! / NS_PER_MS;
	const queue = new RunQueue(connection, manager, { ...options, lease });
	await queueDrain.follow(queue);
	return queue;
}

function openConsumer({ consumers }: JetStreamManager, lease: number): Promise<ConsumerInfo> {
	return consumers.info(STREAMS.runs, CONSUMER).catch((error: unknown) => {
		if (!(error instanceof JetStreamApiError)) throw error;
		return consumers.add(STREAMS.runs, {
			durable_name: CONSUMER,
			ack_policy: AckPolicy.Explicit,
			ack_wait: lease * NS_PER_MS,
			max_ack_pending: -1,
			max_deliver: -1,
		});
	});
}

/** It does not look for the stream first, because a cluster ignores that request while another node creates the stream. */
async function addIfMissing(
	{ streams }: JetStreamManager,
	config: Partial<StreamConfig> & { name: string },
): Promise<void> {
	try {
		await streams.add(config);
	} catch (error) {
		if (!(error instanceof JetStreamApiError)) throw error;
		// An account at its limits refuses to add even a stream that exists. If the server cannot show it, the first error is the cause.
		const existing = await streams.info(config.name).catch((failure: unknown) => {
			if (!(failure instanceof JetStreamApiError)) throw failure;
		});
		if (existing !== undefined) warnIfDiscarding(existing.config);
		else if (error.code !== NAME_IN_USE) throw error;
	}
}

function warnIfDiscarding({ name, discard, max_bytes: bytes, max_msgs: records }: StreamConfig): void {
	if (discard === DiscardPolicy.New || (bytes < 1 && records < 1)) return;
	const what = `workflows: the NATS stream ${name} deletes its oldest records when it reaches its limit, which can lose runs`;
	warnOnce(`${what}; correct that with \`nats stream edit ${name} --discard new\``);
}
