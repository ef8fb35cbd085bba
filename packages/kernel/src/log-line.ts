/** What a node logs: its lines, and their levels. */

/** From the least to the most important. */
export const LOG_LEVELS = ["debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** Whether a log that begins at `min` leaves out lines of this level. */
export const isBelow = (level: LogLevel, min: LogLevel): boolean => LOG_LEVELS.indexOf(level) < LOG_LEVELS.indexOf(min);

/** A line that a node logs when its configuration asks for JSON. */
export interface LogLine {
	/** ISO 8601. */
	readonly time: string;
	readonly level: LogLevel;
	readonly node: string;
	readonly message: string;
	/** The function and the task are absent if no task wrote the line. */
	readonly function?: string;
	readonly taskId?: string;
	/** Absent if the call is not traced. */
	readonly traceId?: string;
}

/** The `BroadcastChannel` on which the threads of a process send their lines, as strings. */
export const LOG_CHANNEL = "skein.logs";
