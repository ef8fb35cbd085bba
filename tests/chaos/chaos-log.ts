/** What the processes of a chaos run record. Each process writes lines of JSON to its own file. */
import { appendFileSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

export type Kind = "quick" | "slow" | "careful" | "fails" | "numbers";

export type ChaosEvent =
	/** A caller made the call, with a timeout in ms. 0 means that it has none. */
	| { readonly event: "made"; readonly id: string; readonly kind: Kind; readonly timeout: number; readonly at: number }
	/** The caller aborted the call. */
	| { readonly event: "aborted"; readonly id: string }
	/** The handle of the call was settled with this outcome, after so many ms. */
	| {
			readonly event: "settled";
			readonly id: string;
			readonly status: string;
			readonly detail: string;
			readonly mayHaveRun?: boolean;
			readonly after: number;
	  }
	/** A value of the stream arrived. */
	| { readonly event: "value"; readonly id: string; readonly value: number }
	/** A task began on a node. */
	| { readonly event: "began"; readonly id: string; readonly node: string; readonly attempt: number }
	/** A durable call was stored as this run. */
	| { readonly event: "stored"; readonly id: string; readonly run: string }
	/** An attempt at the run began. */
	| {
			readonly event: "marked";
			readonly id: string;
			readonly node: string;
			readonly attempt: number;
			readonly token: number;
	  }
	/** The run saw this side of a race win. */
	| { readonly event: "won"; readonly id: string; readonly winner: string }
	/** A caller has the outcomes of all its calls, and nothing is left. */
	| { readonly event: "finished"; readonly caller: string; readonly pending: number };

export function write(directory: string, event: ChaosEvent): void {
	appendFileSync(join(directory, `${process.pid}.log`), `${JSON.stringify(event)}\n`);
}

/** If a process was killed, its last line may be incomplete. */
export function readEvents(directory: string): ChaosEvent[] {
	return readdirSync(directory)
		.filter((file) => file.endsWith(".log"))
		.flatMap((file) => readFileSync(join(directory, file), "utf8").split("\n").slice(0, -1))
		.map((line) => JSON.parse(line) as ChaosEvent);
}
