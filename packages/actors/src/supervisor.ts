/**
 * Starts children in their order and restarts them by one of three strategies, as Erlang/OTP does. It does not know what a child is.
 *
 * S1  children start one after the other, in their order, and stop in the opposite order.
 * S2  `oneForOne` restarts the child that failed, `oneForAll` all of them, `restForOne` that child and those after it.
 * S3  exactly `limit` restarts happen within any `within`. A start that fails counts as one, too. At the next failure the supervisor stops
 *     its children and fails itself, which its own supervisor treats as the failure of a child.
 * S4  failures are handled one at a time. A child that was restarted meanwhile has no failure any longer.
 * S5  a stop waits for a start in progress, but not without a limit for the node of that child.
 */
import type { Clock } from "@skein/kernel";
import type { ActorEnd } from "./actor-call.js";
import type { PlannedMove } from "./planned-moves.js";
import { RestartBudget, type RestartRule } from "./restart-budget.js";

/** `permanent`: restarted whenever it ends · `transient`: only after a failure · `temporary`: never. */
export type ChildRestart = "permanent" | "transient" | "temporary";
export type SupervisorStrategy = "oneForOne" | "oneForAll" | "restForOne";

export interface SupervisedChild {
	readonly restart: ChildRestart;
	/** True if other code has ended the child permanently. */
	readonly isOver: boolean;
	/** Rejects if the child cannot start. `onEnd` is called once, if the child ends and was not stopped, with `move` if it has left a draining node. */
	start(onEnd: (end: ActorEnd, move?: PlannedMove) => void): Promise<void>;
	/** Called during `start` when a stop waits for it. The start may then fail. */
	hurry?(): void;
	/** Resolves when the child has stopped. It may be started again. In a planned move, or with `drain`, it first handles its mailbox. */
	stop(move?: PlannedMove, drain?: boolean): Promise<void>;
	/** Called when the child will not be started again. */
	close(end: ActorEnd): void;
	/** A child that is a supervisor describes itself, and those below it. */
	describe?(): readonly SupervisorView[];
}

/** The description of a supervisor for diagnostics. */
export interface SupervisorView {
	readonly strategy: SupervisorStrategy;
	readonly children: number;
	/** How many of the children run. */
	readonly running: number;
	/** How often it has restarted children. */
	readonly restarts: number;
}

export interface SupervisorOptions {
	readonly strategy: SupervisorStrategy;
	/** How often the supervisor may restart children. */
	readonly rule: RestartRule;
	/** What the supervisor above this one does when this one fails. */
	readonly restart: ChildRestart;
	/** The children, in the order in which they start. */
	readonly children: readonly SupervisedChild[];
	readonly clock: Clock;
}

interface Member {
	readonly child: SupervisedChild;
	isUp: boolean;
	/** True if the child will not be started again. */
	isClosed: boolean;
	/** Set if the child last ended because it left a draining node. */
	move?: PlannedMove | undefined;
}

export class Supervisor implements SupervisedChild {
	readonly restart: ChildRestart;
	readonly isOver = false;
	readonly #options: SupervisorOptions;
	readonly #members: Member[];
	#budget: RestartBudget;
	#isUp = false;
	#starting: SupervisedChild | undefined;
	#restarts = 0;
	#onEnd: (end: ActorEnd) => void = () => undefined;
	/** The start, all failures and the stops, which are handled one after the other. */
	#work: Promise<void> = Promise.resolve();

	/** @throws SKEIN_CONFIG_INVALID */
	constructor(options: SupervisorOptions) {
		this.#options = options;
		this.restart = options.restart;
		this.#budget = new RestartBudget(options.rule, "supervise");
		this.#members = options.children.map((child) => ({ child, isUp: false, isClosed: false }));
	}

	async start(onEnd: (end: ActorEnd) => void): Promise<void> {
		this.#onEnd = onEnd;
		this.#budget = new RestartBudget(this.#options.rule, "supervise");
		this.#isUp = true;
		const started = this.#startAll(this.#members);
		this.#work = started.then(ignore, ignore);
		const failure = await started;
		if (failure === undefined) return;
		this.#isUp = false;
		await this.#stopAll(this.#members);
		throw failure.error;
	}

	hurry(): void {
		this.#starting?.hurry?.();
	}

	stop(move?: PlannedMove, drain = false): Promise<void> {
		this.#isUp = false;
		this.hurry();
		this.#work = this.#work.then(() => this.#stopAll(this.#members, move, drain));
		return this.#work;
	}

	close(end: ActorEnd): void {
		this.#isUp = false;
		for (const member of this.#members.toReversed()) closeFor(member, end);
	}

	describe(): readonly SupervisorView[] {
		const members = this.#members.filter((member) => !isGone(member));
		const running = members.filter(({ isUp }) => isUp).length;
		const own = { strategy: this.#options.strategy, children: members.length, running, restarts: this.#restarts };
		return [own, ...members.flatMap(({ child }) => child.describe?.() ?? [])];
	}

	#ended(member: Member, end: ActorEnd, move: PlannedMove | undefined): void {
		member.move = move;
		this.#handleEnd(member, end, move);
		if (move !== undefined) void this.#work.then(() => move.end());
	}

	#handleEnd(member: Member, end: ActorEnd, move: PlannedMove | undefined): void {
		member.isUp = false;
		if (!this.#isUp || member.child.isOver) return;
		const { restart } = member.child;
		const hasFailed = end.reason !== "stopped";
		if (restart === "permanent" || (restart === "transient" && hasFailed)) {
			this.#work = this.#work
				.then(() => this.#recover(member, end, move))
				.catch((error: unknown) => this.#fail({ reason: "crashed", error }));
		} else closeFor(member, end);
	}

	async #recover(first: Member, why: ActorEnd, move: PlannedMove | undefined): Promise<void> {
		let failed = first;
		let end = why;
		while (this.#isUp && !failed.isUp && !isGone(failed)) {
			if (!this.#budget.spend(this.#options.clock.now(), end)) {
				await this.#fail(end, end === why ? move : undefined);
				return;
			}
			this.#restarts += 1;
			const group = this.#groupOf(failed);
			// A planned move must not drop the queued messages of the other children.
			await this.#stopAll(group, end === why ? move : undefined);
			// The start may wait for a node, and those that have left meanwhile cause no further stop.
			for (const member of group) member.move?.end();
			const failure = await this.#startAll(group);
			if (failure === undefined) return;
			failed = failure.member;
			end = { reason: "crashed", error: failure.error };
		}
	}

	#groupOf(failed: Member): readonly Member[] {
		switch (this.#options.strategy) {
			case "oneForOne":
				return [failed];
			case "oneForAll":
				return this.#members;
			case "restForOne":
				return this.#members.slice(this.#members.indexOf(failed));
		}
	}

	async #fail(end: ActorEnd, move?: PlannedMove): Promise<void> {
		this.#isUp = false;
		await this.#stopAll(this.#members, move);
		this.#onEnd({ ...end, reason: "crashed" });
	}

	/** Starts all members but those that were closed. Returns the one that did not start, with its error. */
	async #startAll(members: readonly Member[]): Promise<{ member: Member; error: unknown } | undefined> {
		for (const member of members) {
			if (isGone(member)) continue;
			if (!this.#isUp) return undefined;
			try {
				member.isUp = true;
				this.#starting = member.child;
				await member.child.start((end, move) => this.#ended(member, end, move));
			} catch (error) {
				member.isUp = false;
				if (!member.child.isOver) return { member, error };
			} finally {
				this.#starting = undefined;
			}
		}
		return undefined;
	}

	/** Stops all members, the last one first. Temporary ones are not restarted. */
	async #stopAll(members: readonly Member[], move?: PlannedMove, drain = false): Promise<void> {
		for (const member of members.toReversed()) {
			if (!member.isUp) continue;
			member.isUp = false;
			await member.child.stop(move, drain);
			if (this.#isUp && member.child.restart === "temporary") closeFor(member, { reason: "stopped" });
		}
	}
}

const isGone = ({ child, isClosed }: Member): boolean => isClosed || child.isOver;

function closeFor(member: Member, end: ActorEnd): void {
	if (member.isClosed) return;
	member.isClosed = true;
	member.child.close(end);
}

const ignore = (): void => undefined;
