/** The checks that apply to each explored run by default. */
import { exploreWatch, wait } from "@skein/kernel";
import { Machine } from "../machine.js";
import type { SimulatedCluster } from "../simulated-cluster.js";
import { ActorHistories, type History } from "./actor-histories.js";
import { Deadlocks } from "./deadlocks.js";
import { findViolation } from "./linearizability.js";
import { ProgramCalls } from "./program-calls.js";

/** The built-in checks of `explore`. Each one is on unless it is set to false. */
export interface Checks {
	/** Reports promises that nobody awaits: requests to services, and calls and other promises that reject. */
	readonly unawaited?: boolean;
	/** Calls that have no outcome ten simulated minutes after the end of the program. */
	readonly unsettled?: boolean;
	/** Tasks, actors and locks that wait for each other. */
	readonly deadlocks?: boolean;
	/** Checks that the responses of each keyed actor are linearizable: one order of its messages explains them all. */
	readonly order?: boolean;
	/** Reports memory that leaks from run to run. It needs 80 runs. */
	readonly memory?: boolean;
	/** Reports a workflow run that cannot be replayed for minutes. It is on by default only with the option `workflows`. */
	readonly replay?: boolean;
}

export const CHECKS: readonly string[] = [
	"unawaited",
	"unsettled",
	"deadlocks",
	"order",
	"memory",
	"replay",
] satisfies (keyof Checks)[];

/** In simulated milliseconds. */
const SETTLE_TIMEOUT_MS = 600_000;

export const checkFailure = (check: keyof Checks, text: string, cause?: unknown): Error =>
	new Error(
		`${text}.\nIf this is intended: explore(program, { checks: { ${check}: false } })`,
		cause === undefined ? {} : { cause },
	);

/** The machine on which the model of an actor runs. It detects when the model uses something non-deterministic. */
class ModelMachine extends Machine {
	invalidate = (): void => undefined;

	override date(): number {
		this.invalidate();
		return super.date();
	}
}

export class RunChecks {
	/** Resolves with a failure that is found before the program has ended. */
	readonly earlyFailure: Promise<Error>;
	readonly calls = new ProgramCalls();
	readonly #cluster: SimulatedCluster;
	readonly #enabled: Checks;
	readonly #deadlocks: Deadlocks;
	readonly #actors: ActorHistories;
	readonly #emit = process.emit;

	/** Installs the hooks of the checks, until `close` is called. */
	constructor(cluster: SimulatedCluster, enabled: Checks) {
		this.#cluster = cluster;
		this.#enabled = enabled;
		let report: (error: Error) => void;
		this.earlyFailure = new Promise((resolve) => {
			report = resolve;
		});
		this.#deadlocks = new Deadlocks(this.calls, cluster.outside, (text) => {
			if (enabled.deadlocks !== false) report(checkFailure("deadlocks", text));
		});
		this.#actors = new ActorHistories(this.calls, this.#deadlocks);
		exploreWatch.spawned = (call) => {
			if (!invalidateIfModel()) this.calls.onSpawn(call);
		};
		exploreWatch.locks = (lock, permit) => this.#deadlocks.onLockRequest(lock, permit);
		exploreWatch.arrives = (message, method) => this.#actors.onMessage(message, method);
		process.emit = ((event: string, ...args: unknown[]): boolean => {
			const machine = event === "unhandledRejection" ? Machine.here() : undefined;
			if (machine === undefined) return Reflect.apply(this.#emit, process, [event, ...args]);
			if (enabled.unawaited !== false && !machine.isOver && !invalidateIfModel())
				report(checkFailure("unawaited", `an unhandled promise rejection: ${String(args[0])}`, args[0]));
			return true;
		}) as typeof process.emit;
	}

	/** Called with each request to a service. */
	trackRequest<T>(method: string, send: () => Promise<T>): Promise<T> {
		return invalidateIfModel() ? new Promise(() => undefined) : this.calls.trackRequest(method, send());
	}

	/** A deadlock that a timeout has ended. It is also the reason if the program has failed meanwhile. */
	findDeadlock(): Error | undefined {
		const text = this.#enabled.deadlocks === false ? undefined : this.#deadlocks.findTimedOut();
		return text === undefined ? undefined : checkFailure("deadlocks", text);
	}

	/** Called when the program succeeded. */
	async atEnd(): Promise<Error | undefined> {
		const { unawaited = true, unsettled = true, order = true } = this.#enabled;
		const neverSettled = unsettled ? await this.#findUnsettled() : undefined;
		if (neverSettled !== undefined) return checkFailure("unsettled", neverSettled);
		const neverAwaited = unawaited ? this.calls.findUnawaited() : undefined;
		if (neverAwaited !== undefined) return checkFailure("unawaited", neverAwaited);
		for (const history of order ? this.#actors.historiesToCheck() : []) {
			const violation = await this.#checkLinearizability(history);
			if (violation !== undefined) return checkFailure("order", violation);
		}
		return this.findDeadlock();
	}

	close(): void {
		Object.assign(exploreWatch, { spawned: undefined, locks: undefined, arrives: undefined });
		process.emit = this.#emit;
	}

	async #findUnsettled(): Promise<string | undefined> {
		const { calls } = this;
		const { outside } = this.#cluster;
		// Node reports unhandled rejections at the end of a turn.
		await wait(outside, 0);
		for (
			let waited = 0, delayMs = 1;
			calls.unsettled().length > 0;
			waited += delayMs, delayMs = Math.min(2 * delayMs, 10_000)
		) {
			const [call] = calls.unsettled();
			if (waited >= SETTLE_TIMEOUT_MS)
				return `${calls.nameOf(call!)} calls ${calls.calleeOf(call!)}, which has not settled ten minutes after the program ended. Abort it, or call detach() on its handle`;
			await wait(outside, delayMs);
		}
		return undefined;
	}

	#checkLinearizability(history: History): Promise<string | undefined> {
		const { time, program } = this.#cluster;
		const random = {
			next() {
				machine.invalidate();
				return 0;
			},
		};
		const machine: ModelMachine = new ModelMachine("model", time, random);
		return new Promise<string | undefined>((resolve, reject) => {
			machine.invalidate = () => resolve(undefined);
			// A method may wait for another message.
			machine.schedule(SETTLE_TIMEOUT_MS, machine.invalidate);
			machine.enter(() => program.run(() => findViolation(history)).then(resolve, reject));
		}).finally(() => machine.end());
	}
}

/** Called when code has a side effect. Returns true if that code is the model of an actor, which cannot serve as a model then. */
function invalidateIfModel(): boolean {
	const machine = Machine.here();
	if (machine instanceof ModelMachine) machine.invalidate();
	return machine instanceof ModelMachine;
}
