/** Reports the maps of a thread's tasks to its node: their start and end at once, and their counts a few times a second. */
import { type Clock, type Frame, FrameKind, type Timer } from "@skein/kernel";
import { encodeJsonFrame } from "@skein/pool/thread";
import type { MapListener } from "./map-progress.js";
import type { MapProgress, ProgressRecord, RecordOptions } from "./progress-record.js";

/** The payload of a `mapProgress` frame. */
export type MapReport = RecordOptions & Pick<MapProgress, "state" | "done" | "failed" | "detail">;

const REPORT_INTERVAL_MS = 100;

export class MapReports implements MapListener {
	readonly #clock: Clock;
	readonly #send: (frame: Frame) => void;
	readonly #changed = new Set<ProgressRecord>();
	#timer: Timer | undefined;

	constructor(clock: Clock, send: (frame: Frame) => void) {
		this.#clock = clock;
		this.#send = send;
	}

	onStart(map: ProgressRecord): void {
		this.#report(map);
	}

	onChange(map: ProgressRecord): void {
		this.#changed.add(map);
		this.#timer ??= this.#clock.schedule(REPORT_INTERVAL_MS, () => {
			for (const changed of this.#changed) this.#report(changed);
		});
	}

	onEnd(map: ProgressRecord): void {
		this.#report(map);
	}

	#report(map: ProgressRecord): void {
		this.#changed.delete(map);
		if (this.#changed.size === 0) {
			this.#timer?.cancel();
			this.#timer = undefined;
		}
		const { id, hasBar, total, state, done, failed, detail } = map;
		const report: MapReport = {
			id,
			function: map.function,
			hasBar,
			total,
			state,
			done,
			failed,
			...(detail && { detail }),
		};
		this.#send(encodeJsonFrame(FrameKind.mapProgress, report));
	}
}
