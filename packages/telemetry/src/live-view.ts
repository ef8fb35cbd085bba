/** Sends what the dashboard shows to each open page, once a second. While no page is open, it collects nothing but which actors were
 * replaced. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { type NodeView, realClock, type Timer } from "@skein/kernel";
import type { ObservedRuntime } from "@skein/runtime";
import { LoopDelay } from "./loop-delay.js";
import { residentBytes } from "./resident-bytes.js";

const UPDATE_INTERVAL_MS = 1_000;
/** The maximum number of tasks, and of functions, in one event. */
const MAX_ROWS = 200;
/** How many replaced actors a page that is opened later still sees. */
const MAX_REPLACED_ACTORS = 30;

export class LiveView {
	readonly #runtime: ObservedRuntime;
	readonly #pages = new Set<ServerResponse>();
	readonly #delay = new LoopDelay();
	readonly #replaced: { readonly time: string; readonly node: string; readonly reason: string | undefined }[] = [];
	#timer: Timer | undefined;

	constructor(runtime: ObservedRuntime) {
		this.#runtime = runtime;
		void this.#keepReplaced();
	}

	watch(request: IncomingMessage, response: ServerResponse, headers: Readonly<Record<string, string>>): void {
		response.writeHead(200, { ...headers, "content-type": "text/event-stream" });
		if (request.method === "HEAD") {
			response.end();
			return;
		}
		this.#pages.add(response);
		// The browser may have left while something is written. "close" follows.
		response.on("error", () => response.destroy());
		response.on("close", () => this.#pages.delete(response));
		response.write(this.#event());
		if (this.#timer === undefined) this.#schedule();
	}

	close(): void {
		this.#timer?.cancel();
		this.#delay.close();
		for (const page of this.#pages) page.end();
	}

	/** Ends with the runtime. Nothing else records which actors restarted. */
	async #keepReplaced(): Promise<void> {
		for await (const { kind, node, reason } of this.#runtime.events()) {
			if (kind !== "replaced") continue;
			this.#replaced.push({ time: new Date().toISOString(), node, reason });
			if (this.#replaced.length > MAX_REPLACED_ACTORS) this.#replaced.shift();
		}
	}

	#schedule(): void {
		this.#timer = realClock.schedule(UPDATE_INTERVAL_MS, () => {
			this.#timer = undefined;
			if (this.#pages.size === 0) return;
			const event = this.#event();
			// A page that does not read misses some events. This does no harm, because each event contains everything.
			for (const page of this.#pages) if (!page.writableNeedDrain) page.write(event);
			this.#schedule();
		});
	}

	#event(): string {
		const { completed, queued, functions, ran } = this.#runtime.metrics();
		const sum = (outcome: "ok" | "threw" | "cancelled" | "lost"): number =>
			functions.reduce((all, one) => all + one[outcome], 0);
		const event = {
			at: realClock.now(),
			nodes: this.#runtime.nodes().map(describe),
			cluster: this.#runtime.cluster(),
			replaced: this.#replaced,
			completed,
			queued,
			ran,
			delay: this.#delay.take()["1"],
			memory: residentBytes(),
			outcomes: { ok: sum("ok"), threw: sum("threw"), cancelled: sum("cancelled"), lost: sum("lost") },
			functions: functions.slice(0, MAX_ROWS),
			...this.#runtime.tasks(MAX_ROWS),
		};
		return `data: ${JSON.stringify(event)}\n\n`;
	}
}

/** Names each member, because the node may be an instance of a class, and its getters would not be copied otherwise. */
function describe({
	name,
	instance,
	labels,
	taints,
	threads,
	running,
	draining,
	busy,
	capacity,
	free,
	gpus,
	gpuFree,
}: NodeView): object {
	const load = { threads, running, draining, busy: busy === true, capacity, free, gpus, gpuFree };
	return { name, instance, labels, taints, ...load };
}
