/**
 * Injects those faults of `skein cluster chaos` that must happen inside a node. Each link is dialled by one of its two nodes. That node
 * blocks it, in both directions.
 */
import { basename } from "node:path";
import { realClock, socketEndpoint, wait } from "@skein/kernel";
import { MeshService } from "@skein/mesh/service";
import { Runtime } from "@skein/runtime";
import { machineEnvironment } from "@skein/runtime/environment";
import {
	type ByteStream,
	type ByteStreamHandlers,
	connectSocket,
	createStreamTransport,
	createTransports,
	parseAddress,
} from "@skein/transport";
import { KnownFaults } from "./cluster-file.js";
import { JobFiles } from "./offer-entries.js";

/** The delay between two attempts to reach a partitioned node. */
const RETRY_DELAY_MS = 50;

/** @param directory where the command writes the faults */
export function startFaultyNode(config: Parameters<typeof machineEnvironment>[0], directory: string): Runtime {
	const { name } = config.node;
	const streams = new Map<PartitionedStream, string>();
	const faults = new KnownFaults(directory, () => {
		for (const [stream, peer] of streams) stream.cut(isPartitioned(peer));
	});
	/** Nodes with the fault reach each other, and so do those without it. */
	const isPartitioned = (peer: string): boolean => faults.has("partition", peer) !== faults.has("partition", name);
	const { transports, ...machine } = machineEnvironment(config);
	const unix = transports.get("unix:///any");
	const cutting = createStreamTransport({
		scheme: "unix",
		async connect(uri, signal) {
			const { path } = parseAddress(uri, "unix");
			const peer = basename(path, ".sock");
			while (isPartitioned(peer) && !signal.aborted) await wait(realClock, RETRY_DELAY_MS);
			const inner = await connectSocket({ uri, signal, options: { path: socketEndpoint(path) } });
			const stream = new PartitionedStream(inner, () => streams.delete(stream));
			streams.set(stream, peer);
			return stream;
		},
		listen: () => Promise.reject(new Error("the other transport listens")),
	});
	const ours = createTransports([{ ...unix, dial: cutting.dial }]);
	const environment = {
		...machine,
		transports: { get: (uri: string) => (uri.startsWith("unix:") ? ours : transports).get(uri) },
	};
	return new Runtime(
		{ ...config, services: [new MeshService(() => faults.has("corrupt", name)), new JobFiles()] },
		environment,
	);
}

/** During a partition, nothing passes through this stream in either direction. Afterwards it resumes where it stopped. */
class PartitionedStream implements ByteStream {
	readonly #inner: ByteStream;
	#handlers: ByteStreamHandlers | undefined;
	#isPartitioned = false;
	#isPaused = false;
	#held: (readonly Uint8Array[])[] = [];
	#isEnding = false;

	readonly #onClose: () => void;

	constructor(inner: ByteStream, onClose: () => void) {
		this.#inner = inner;
		this.#onClose = onClose;
	}

	get pending(): number {
		const held = this.#held.flat().reduce((sum, { length }) => sum + length, 0);
		return this.#inner.pending + held;
	}

	get identity(): string | undefined {
		return this.#inner.identity;
	}

	cut(isPartitioned: boolean): void {
		if (isPartitioned === this.#isPartitioned) return;
		this.#isPartitioned = isPartitioned;
		if (isPartitioned) {
			this.#inner.pause();
			return;
		}
		if (!this.#isPaused) this.#inner.resume();
		const held = this.#held;
		this.#held = [];
		for (const chunks of held) this.#inner.write(chunks);
		if (this.#isEnding) this.#inner.end();
		if (held.length > 0 && this.#inner.pending === 0) queueMicrotask(() => this.#handlers?.onAllSent());
	}

	attach(handlers: ByteStreamHandlers): void {
		this.#handlers = handlers;
		const onClose = (error?: Error): void => {
			this.#onClose();
			handlers.onClose(error);
		};
		this.#inner.attach(Object.create(handlers, { onClose: { value: onClose } }) as ByteStreamHandlers);
	}

	write(chunks: readonly Uint8Array[]): void {
		if (this.#isPartitioned) this.#held.push(chunks);
		else this.#inner.write(chunks);
	}

	pause(): void {
		this.#isPaused = true;
		this.#inner.pause();
	}

	resume(): void {
		this.#isPaused = false;
		if (!this.#isPartitioned) this.#inner.resume();
	}

	end(): void {
		if (this.#isPartitioned) this.#isEnding = true;
		else this.#inner.end();
	}

	destroy(): void {
		this.#held = [];
		this.#inner.destroy();
	}

	hold(on: boolean): void {
		this.#inner.hold(on);
	}
}
