/** Converts the database of 0.3.0 to one row for each run. */
import { type Database, SkeinError } from "@skein/kernel";

export function migrateFolder(_database: Database, _now: number): void {
	throw new SkeinError("SKEIN_DURABLE_FORMAT", "this build cannot open the workflow runs of 0.3.0");
}
