/** The maps of a runtime and of its node's tasks: those that run, and the last ones that ended. */
import type { Clock } from "@skein/kernel";
import type { MapListener } from "./map-progress.js";
import { hideBar, showBar } from "./progress-bars.js";
import { type MapProgress, ProgressRecord } from "./progress-record.js";
import type { MapReport } from "./progress-reports.js";

export interface ListedMap extends MapProgress {
	/** True if a task started it, and not the program. */
	readonly inTask: boolean;
	/** The milliseconds since its end. Absent while it runs. */
	readonly endedAgo?: number;
}

/** A map whose reader stops without closing it never ends. Beyond this number, the oldest map is no longer listed. */
const MAX_RUNNING = 10_000;
const MAX_LISTED = 100;
const MAX_ENDED = 10;
const ENDED_RETENTION_MS = 300_000;

interface Entry {
	readonly map: ProgressRecord;
	/** The thread of the task that started it. */
	readonly thread: object | undefined;
}

export class MapList implements MapListener {
	readonly #clock: Clock;
	readonly #running = new Map<string, Entry>();
	/** The last one comes first. */
	readonly #ended: { readonly map: ProgressRecord; readonly inTask: boolean }[] = [];

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	onStart(map: ProgressRecord, thread?: object): void {
		this.#running.set(map.id, { map, thread });
		if (this.#running.size > MAX_RUNNING) this.#remove(this.#running.values().next().value!.map);
		if (map.hasBar) showBar(map);
	}

	onEnd(map: ProgressRecord): void {
		this.#ended.unshift({ map, inTask: this.#running.get(map.id)?.thread !== undefined });
		if (this.#ended.length > MAX_ENDED) this.#ended.pop();
		this.#remove(map);
	}

	/** Updates this node's copy of a map that runs in one of its threads. */
	onReport(thread: object, report: MapReport): void {
		const known = this.#running.get(report.id)?.map;
		const map = known ?? new ProgressRecord(this.#clock, report);
		if (known === undefined) this.onStart(map, thread);
		map.total = report.total;
		map.detail = report.detail;
		map.count(report.done - map.done, report.failed - map.failed);
		if (report.state === "running") return;
		map.end(report.state);
		this.onEnd(map);
	}

	/** The maps of a thread end with it. */
	onThreadEnd(ended: object): void {
		for (const { map, thread } of this.#running.values()) {
			if (thread !== ended) continue;
			map.end("aborted");
			this.onEnd(map);
		}
	}

	/** The running maps, oldest first, and then the ended ones, newest first. */
	list(): readonly ListedMap[] {
		const now = this.#clock.now();
		const running = [...this.#running.values()].slice(0, MAX_LISTED);
		return [
			...running.map(({ map, thread }) => ({ ...map.read(), inTask: thread !== undefined })),
			...this.#ended
				.map(({ map, inTask }) => ({ ...map.read(), inTask, endedAgo: now - map.endedAt! }))
				.filter(({ endedAgo }) => endedAgo < ENDED_RETENTION_MS),
		];
	}

	#remove(map: ProgressRecord): void {
		this.#running.delete(map.id);
		if (map.hasBar) hideBar(map);
	}
}
