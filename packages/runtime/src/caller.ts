/** The interface of whatever makes calls: the runtime of a program or node, or a thread for its tasks. */
import type { Clock, StreamWindow } from "@skein/kernel";
import type { FunctionTable } from "@skein/registry";
import type { HandleOwner, OutgoingCall } from "./call/outgoing-call.js";
import type { ProgramTells } from "./call/program-tells.js";
import type { MapListener } from "./map/map-progress.js";

export interface Caller extends HandleOwner {
	readonly clock: Clock;
	/** The table with the functions that it calls. */
	readonly functions: FunctionTable;
	/** How much of each stream may be in flight. */
	readonly streams: StreamWindow;
	/** Lists its maps. */
	readonly maps: MapListener;
	/** The number of threads in the cluster, or undefined while the runtime starts. Absent in tasks, which do not know it. */
	threads?(): number | undefined;
	/** Counts the tells that have not arrived, which keep the program alive. Present only in tasks. */
	readonly countTell?: ((change: 1 | -1) => void) | undefined;
	/** Absent in tasks, whose tells their thread tracks. */
	readonly tells?: ProgramTells;
	/** True once the runtime has shut down. Absent in tasks. */
	readonly isClosed?: boolean;
	/** These are called when that number may have changed, and when the runtime has shut down. */
	readonly threadWatchers?: Set<() => void>;
	/**
	 * Encodes and sends the call, which gets its outcome later, exactly once.
	 * @param now the time, if the caller has just read it
	 * @throws SKEIN_CODEC_UNSENDABLE, SKEIN_CODEC_LIMIT, before anything is sent
	 */
	start(call: OutgoingCall, args: readonly unknown[], now?: number): void;
}
