/**
 * Warns when a call waits for a resource that the task which made it holds, or a task further up. Both may then wait
 * forever. Calls that share no resource with such a task cost nothing here.
 */
import type { Clock } from "@skein/kernel";
import type { AdmittedCall } from "@skein/node";
import type { FunctionTable } from "@skein/registry";
import type { Dispatcher } from "../call/dispatcher.js";
import { type Holder, RelayCall } from "../call/relay-call.js";

/** The program is warned about a call that has waited this long. */
const WARN_AFTER_MS = 3_000;

/**
 * Returns the task of the call if it holds any resources. Otherwise returns the nearest task above it that does, as far
 * as this node knows.
 */
export function findHolder(
	{ target, claim, sink, call }: AdmittedCall,
	dispatcher: Dispatcher,
	functions: FunctionTable,
): Holder | undefined {
	const outgoing = sink === dispatcher ? dispatcher.pending.get(call) : undefined;
	const above = outgoing instanceof RelayCall ? outgoing.maker : undefined;
	const amounts = claim?.amounts;
	return amounts === undefined ? above : { function: functions.list[target]?.id ?? "", amounts, above };
}

interface Suspicion {
	readonly since: number;
	readonly message: string;
}

export class StarvedCalls {
	readonly #clock: Clock;
	readonly #warn: (message: string) => void;
	readonly #suspicions = new Map<RelayCall, Suspicion>();
	/** The warnings that were printed. Each pair of functions is named only once. */
	readonly #warned = new Set<string>();

	constructor(clock: Clock, warn = emitStarvationWarning) {
		this.#clock = clock;
		this.#warn = warn;
	}

	watch(call: RelayCall): void {
		for (let holder = call.maker; holder !== undefined; holder = holder.above) {
			const { amounts } = holder;
			const shared = Object.keys(call.plan.amounts ?? {}).find((name) => (amounts[name] ?? 0) > 0);
			if (shared === undefined) continue;
			const message = `${call.entry.id} is waiting for ${shared}, but its ancestor task ${holder.function} holds ${shared}: if that task awaits it, they may deadlock; do not let ${holder.function} request ${shared}, or add capacity`;
			if (this.#warned.has(message)) return;
			if (this.#suspicions.size === 0) this.#clock.schedule(WARN_AFTER_MS, this.#check);
			this.#suspicions.set(call, { since: this.#clock.now(), message });
			return;
		}
	}

	readonly #check = (): void => {
		const now = this.#clock.now();
		let next = Number.POSITIVE_INFINITY;
		for (const [call, { since, message }] of this.#suspicions) {
			const left = since + WARN_AFTER_MS - now;
			if (call.isUnplaced && left > 0 && !this.#warned.has(message)) {
				next = Math.min(next, left);
				continue;
			}
			this.#suspicions.delete(call);
			if (!call.isUnplaced || this.#warned.has(message)) continue;
			this.#warned.add(message);
			this.#warn(message);
		}
		if (this.#suspicions.size > 0) this.#clock.schedule(next, this.#check);
	};
}

const emitStarvationWarning = (message: string): void =>
	process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_TASK_STARVED" });
