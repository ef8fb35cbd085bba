/** What the function of a run can ask its journal for, and the names under which that is stored. */
import { AsyncResource } from "node:async_hooks";
import { hash, randomUUID } from "node:crypto";
import { SkeinError } from "@skein/kernel";
import type { RunningTask } from "@skein/runtime/seam";
import type { RecordedCall } from "../run-records.js";
import type { Channel } from "../run-store.js";
import { DEFAULT_POLICY, type StepPolicy } from "../step-policy.js";
import { valueBytes } from "../stored-record.js";
import { whenAvailable } from "./attempt-calls.js";
import { type Call, ChildCalls, type Position } from "./child-calls.js";
import { Execution } from "./execution.js";
import { KnownOutcomes } from "./known-outcomes.js";
import type { OwnWork } from "./own-work.js";
import { RequestSequencer } from "./request-sequencer.js";
import { RunOutput } from "./run-output.js";
import { RunPatches } from "./run-patches.js";
import { RunSends } from "./run-sends.js";
import { RunSteps } from "./run-steps.js";
import { RunWarnings } from "./run-warnings.js";
import { SignalWaits } from "./signal-waits.js";
import { stepWatch } from "./step-watch.js";
import { isNote, type JournalEntry, linkStep, NOTHING, patchStep } from "./stored-journal.js";
import { StoredTimes } from "./stored-times.js";
import type { WaitUse } from "./wait-use.js";

const CONTINUE = "continueAsNew()";
const SLEPT = { bytes: valueBytes.ofResult(undefined) };

export class TaskJournal {
	readonly run: string;
	readonly execution: Execution;
	readonly warnings: RunWarnings;
	readonly #steps: RunSteps;
	readonly #output: Readonly<Record<Channel, RunOutput>>;
	readonly #counts = new Map<string, number>();
	readonly #known: KnownOutcomes;
	readonly #sequencer = new RequestSequencer();
	#sends: RunSends | undefined;
	/** How many children are not stored yet. */
	#starting = 0;
	#children: ChildCalls | undefined;
	readonly #times: StoredTimes;
	#signals: SignalWaits | undefined;
	readonly #patches: RunPatches;
	#hasReturned = false;
	#continuing: Promise<never> | undefined;

	constructor(task: RunningTask, own: OwnWork | undefined) {
		this.execution = new Execution(task, {
			own,
			findStep: () => this.#steps.current,
			flushOutput: () => this.#flushOwnOutput(),
			describe: (id) => this.#describe(id),
			stored: (entry) => this.#stored(entry),
			ending: (hasFailed, error) => this.#ending(hasFailed, error),
			cutOff: () => this.warnings.cutOff(),
			steps: () => this.#steps,
		});
		this.run = this.execution.run;
		this.#known = new KnownOutcomes(this.run);
		this.#times = new StoredTimes(this.execution.journal);
		this.warnings = new RunWarnings(this.execution);
		this.#patches = new RunPatches(this.execution, this.warnings);
		this.#output = { stream: new RunOutput(this.execution, "stream"), state: new RunOutput(this.execution, "state") };
		this.#steps = new RunSteps(this.execution, {
			keyOf: (name) => this.#keyOf(`step ${name}`),
			flushOutput: () => this.#signals?.noteUnseenOfSteps() ?? this.#flushOutput(),
			flushOwnOutput: () => this.#flushOwnOutput(),
			discardOutput: (name) => this.#signals?.noteUnseenOfSteps() ?? this.#output.stream.discard(name),
			moveOutput: (name) => this.#output.stream.move(name),
			releaseOutput: () => Object.values(this.#output).map((output) => output.release()),
		});
	}

	/** Whether the running code belongs to a step. */
	get isInStep(): boolean {
		return this.#steps.current !== undefined;
	}

	step(name: string, body: () => unknown, options: Partial<StepPolicy> = {}): Promise<unknown> {
		if (this.#hasReturned) this.warnings.lateStep(name);
		return this.#steps.step(name, body, { ...DEFAULT_POLICY, ...this.execution.facts.steps, ...options });
	}

	/** @param time in milliseconds since 1970. */
	sleepUntil(time: number): Promise<unknown> {
		const { journal, waits } = this.execution;
		return this.#inOrder(() => {
			const name = this.#times.nameOf(this.#next("sleep"), time);
			void journal.load().then(() => this.#times.isMuchShorter(name, time) && this.warnings.keepsTimer());
			return journal.request("sleep", name, () =>
				waits.addTimer({ group: "sleep", name, due: this.#times.dueOf(name, time), fire: () => SLEPT }),
			);
		});
	}

	/** @param time when the wait ends without a signal, in milliseconds since 1970 */
	waitFor(signal: string, time: number | undefined, use: WaitUse): Promise<unknown> {
		return this.#inOrder(() => {
			const name = `${signal} ${this.#next(`signal ${signal}`)}`;
			return this.#signalWaits().request({ signal, name, time, use, attempt: this.#steps.current });
		});
	}

	/** A string that nobody can guess, for the link by which others send the run a signal. */
	linkSecret(signal: string): Promise<unknown> {
		return this.#known.once(linkStep(signal), () => this.step(linkStep(signal), () => randomUUID()));
	}

	patched(id: string): Promise<unknown> {
		const name = patchStep(id);
		const outer = this.#steps.current?.name;
		const decide = (step: string, applies: () => boolean): Promise<unknown> =>
			this.#known.once(step, async () => applies() && this.step(step, () => true));
		if (outer === undefined)
			return this.#sequencer.keepPosition(this.execution.journal.load(), () =>
				decide(name, () => this.#patches.applies(name)),
			);
		const place = ` in ${JSON.stringify(outer)}`;
		return this.#known.find(name) ?? decide(name + place, () => this.#patches.appliesIn(outer, place, name + place));
	}

	/**
	 * The result of another run.
	 * @param position that of the call which has given the id, if the id can mean another run at another call
	 */
	resultOf(run: string, position?: Position): Promise<unknown> {
		const { journal, waits } = this.execution;
		if (run === this.run)
			throw new SkeinError("SKEIN_DURABLE_STEP", `the run ${run} waits for its own result, which would never come`);
		const place = this.#place();
		// A run that the function has retried has another result.
		const retries = this.#counts.get(`retry ${run}${place}`);
		const call = position === undefined ? run : `${run} ${position}`;
		const name = call + (retries === undefined ? "" : ` retried ${retries}`) + place;
		return this.#known.once(`run ${name}`, () =>
			journal.request("run", name, () => waits.addRun(run, name, this.isInStep)),
		);
	}

	/** Makes a durable call, which is the same one in each attempt. */
	async call(call: Omit<Call, "place">, store: (position: Position) => Promise<RecordedCall>): Promise<RecordedCall> {
		const { execution } = this;
		const { journal, waits } = execution;
		const place = this.#place();
		const context = new AsyncResource("call");
		const count = call.prefix + place === "" ? 1 : 0;
		this.#starting += count;
		const entries = journal.entries ?? (await journal.load());
		this.#children ??= new ChildCalls(execution, entries);
		return new Promise<RecordedCall>((resolve) =>
			this.#children!.place({ ...call, place }, (name, note) => {
				const named = { group: "call", name } as const;
				const make = async (): Promise<RecordedCall> => {
					if (note !== undefined) await journal.store(note);
					if (journal.writer.isClosed) throw execution.task.ownSignal.reason;
					return whenAvailable(execution.task, () => store(name));
				};
				const start = (): void => void (waits.isCancelling ? waits.throwCancel(named) : execution.perform(named, make));
				resolve(context.runInAsyncScope(() => journal.request("call", name, start)) as Promise<RecordedCall>);
			}),
		).finally(() => (this.#starting -= count));
	}

	/**
	 * Changes another run once, however often the function is replayed.
	 * @param make gets a key that is the same in each replay
	 */
	send<T>(what: string, make: (key: string) => Promise<T>, value: Uint8Array = NOTHING): Promise<T> {
		const digest = hash("sha256", value, "base64").slice(0, 22);
		// A step that runs again may send other values.
		const kind = this.isInStep ? `${what} ${digest}${this.#place()}` : what;
		if (what.startsWith("retry ")) this.#next(what);
		this.#sends ??= new RunSends(this.execution);
		return this.#sends.send(kind, digest, (name) => make(this.#keyOf(name)));
	}

	write(channel: Channel, bytes: Uint8Array): Promise<void> {
		const attempt = this.#steps.current;
		attempt?.throwIfLate();
		if (this.execution.task.aborted) throw this.execution.task.ownSignal.reason;
		// It would follow the mark of its attempt.
		if (attempt?.failure !== undefined) return Promise.resolve();
		return this.#output[channel].write(bytes, attempt);
	}

	/** Ends the call, and has the run start again with these arguments. */
	continueAsNew(args: Uint8Array | Promise<Uint8Array>): Promise<never> {
		this.#continuing = this.#restart(args).finally(() => (this.#continuing = undefined));
		return this.#continuing;
	}

	async #restart(encoded: Uint8Array | Promise<Uint8Array>): Promise<never> {
		const args = await encoded;
		const { execution } = this;
		const entries = await execution.journal.load();
		await execution.awake();
		// A loop without steps and waits would never get the error of a cancel.
		if (execution.waits.isCancelling || entries.some(({ name, isCancel }) => isCancel && name === CONTINUE))
			await this.step(CONTINUE, () => undefined);
		stepWatch.replay?.asks("continueAsNew");
		try {
			this.#checkEnd();
			await this.#flush();
			await execution.journal.end(false);
			// A signal that the journal has taken must not be taken from the next start as well.
			await execution.journal.writer.idle();
			if (stepWatch.replay === undefined && !execution.journal.writer.isClosed) {
				await this.#signalWaits().requeueUnread((name) => this.#keyOf(`unread ${name}`));
				execution.leave("continues", { args });
			}
		} catch (error) {
			execution.fail(error);
		}
		return new Promise(() => undefined);
	}

	#ending(hasFailed: boolean, error: unknown): Promise<unknown> | undefined {
		// The function has not awaited `continueAsNew`.
		if (!hasFailed && this.#continuing !== undefined) return this.#continuing;
		this.execution.journal.hasFailed = hasFailed;
		if (hasFailed) this.#patches.threw(error);
		else {
			this.#hasReturned = true;
			this.#checkEnd();
		}
		return this.#flush();
	}

	#checkEnd(): void {
		this.warnings.returned();
		if (this.#starting > 0) this.warnings.leavesChild();
	}

	/** Lets nothing new begin, and resolves when the sends and writes are stored. Undefined if they are. */
	#flush(): Promise<unknown> | undefined {
		const { journal } = this.execution;
		journal.isOver = true;
		if (journal.entries === undefined) return journal.load().then(() => this.#flush());
		this.#children?.finish();
		if (journal.writer.isClosed || stepWatch.replay !== undefined) return undefined;
		const marking = journal.hasFailed ? this.#steps.abandonBlocked() : this.#steps.abandon();
		if ((marking ?? this.#sends) === undefined) return this.#flushOutput();
		return Promise.all([...(this.#sends?.inFlight ?? []), marking, this.#flushOutput()]);
	}

	#signalWaits(): SignalWaits {
		this.#signals ??= new SignalWaits(this.execution, this.#times, this.warnings);
		return this.#signals;
	}

	#inOrder(request: () => Promise<unknown>): Promise<unknown> {
		return this.isInStep ? request() : this.#sequencer.submit(request);
	}

	#flushOwnOutput(): Promise<unknown> | undefined {
		const [stream, state] = [this.#output.stream.flushOwn(), this.#output.state.flushOwn()];
		return stream && state ? Promise.all([stream, state]) : (stream ?? state);
	}

	#flushOutput(): Promise<unknown> | undefined {
		const { stream, state } = this.#output;
		return stream.isWriting || state.isWriting ? Promise.all([stream.idle(), state.idle()]) : undefined;
	}

	#stored(entry: JournalEntry): void {
		if (isNote(entry)) return;
		this.#patches.hasNewOutcome ||= entry.group !== "send";
		this.#signals?.stored(entry);
		this.warnings.stored();
	}

	/** Each attempt of a step counts by itself, because a replay may not run it. */
	#place(): string {
		const attempt = this.#steps.current;
		if (attempt === undefined) return "";
		attempt.throwIfLate();
		return ` in ${JSON.stringify(attempt.name)}${attempt.scope === undefined ? "" : ` (retry ${attempt.scope})`}`;
	}

	#next(what: string): number | string {
		const place = this.#place();
		const number = this.#counts.get(what + place) ?? 0;
		this.#counts.set(what + place, number + 1);
		return place === "" ? number : number + place;
	}

	#keyOf(what: string): string {
		const { generation, restarts } = this.execution.facts;
		return hash("sha256", JSON.stringify([this.run, generation, restarts, what])).slice(0, 32);
	}

	#describe(id: string): string {
		if (!id.startsWith("call ")) return id;
		this.#children ??= new ChildCalls(this.execution, this.execution.journal.entries!);
		const name = this.#children.functionAt(JSON.parse(id.slice("call ".length)) as Position);
		return name === "" ? id : `a call of ${name}`;
	}
}
