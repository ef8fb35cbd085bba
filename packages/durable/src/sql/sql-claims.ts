/**
 * Claims runs for a node. Each exchange asks for as many runs as the node takes, and renews one lease for all that it has.
 */
import { type Clock, InFlight, isSkeinError, type Timer } from "@skein/kernel";
import type { Claims, QueueKind, RunConsumer, StoreAccess } from "../run-store.js";
import { parseHead } from "./damaged-rows.js";
import type { ChangeHints, Exchange, Outcome } from "./exchange.js";
import { SqlRun } from "./sql-run.js";
import type { Claimer, SqlSession } from "./sql-session.js";

const PRUNE_INTERVAL_MS = 60_000;
const RETRY_DELAY_MS = 500;
const MAX_GRACE_MS = 1_000;
/** How many runs of a queue one exchange claims. */
const MAX_CLAIMS = 500;

export interface SqlClaimsOptions {
	readonly session: SqlSession;
	readonly connection: StoreAccess;
	readonly node: RunConsumer;
	readonly clock: Clock;
	/** Milliseconds. */
	readonly lease: number;
	/** Milliseconds. */
	readonly keep?: number;
}

export class SqlClaims implements Claims, Claimer {
	readonly #options: SqlClaimsOptions;
	readonly #runs = new InFlight<SqlRun>();
	/** False for a queue in which the last exchange found fewer runs than it wanted. */
	readonly #mayHaveWork: Record<QueueKind, boolean> = { plain: true, ranked: true };
	#needed: readonly string[] = [];
	/** The hints that arrived while an exchange was in flight, which may be about the runs that it claims. */
	#hintsInFlight: ChangeHints[] | undefined;
	#timer: Timer | undefined;
	#timerDue = Number.POSITIVE_INFINITY;
	#pruneDue = Number.NEGATIVE_INFINITY;
	#failedAt = Number.NEGATIVE_INFINITY;
	/** When the exchange in flight was planned. The lease that it writes may start as early as that. */
	#plannedAt = 0;
	/** When this node may free the runs of another whose lease has ended. Infinite if there is none. */
	#recoveryDue = Number.POSITIVE_INFINITY;
	/** See `Demand`. */
	#lastWrite = 0;
	#isStopped = false;
	#onIdle = (): void => undefined;

	constructor(options: SqlClaimsOptions) {
		this.#options = options;
		options.session.claimer = this;
		options.session.onHints((hints) => this.#onChange(hints));
		options.session.exchangeSoon();
	}

	get backlog(): number {
		return this.#options.node.backlog ?? 0;
	}

	poll(): void {
		const { node, session } = this.#options;
		const { plain, ranked } = this.#mayHaveWork;
		if (!this.#isStopped && ((plain && node.free("plain") > 0) || (ranked && node.free("ranked") > 0)))
			session.exchangeSoon();
	}

	skipLinger(): void {
		this.#options.session.skipLinger();
	}

	async stop(): Promise<void> {
		this.#isStopped = true;
		if (this.#hintsInFlight === undefined) return;
		const earlier = this.#onIdle;
		await new Promise<void>((resolve) => {
			this.#onIdle = () => {
				earlier();
				resolve();
			};
		});
	}

	plan(): Pick<Exchange, "demand" | "prunes"> {
		const { node, clock, lease } = this.#options;
		const free = (queueKind?: QueueKind): number => (this.#isStopped ? 0 : node.free(queueKind));
		const now = clock.now();
		this.#plannedAt = now;
		this.#hintsInFlight = [];
		const demand = {
			plain: Math.min(MAX_CLAIMS, free("plain")),
			ranked: Math.min(MAX_CLAIMS, free("ranked")),
			total: free(),
			functions: this.#needed.filter((id) => node.hasFunction(id)),
			hasRuns: this.#runs.size > 0,
			hasBacklog: this.backlog > 0,
			recovers: now >= this.#recoveryDue && now - this.#failedAt > lease,
			lastWrite: this.#lastWrite,
		};
		return { demand, prunes: !this.#isStopped && now >= this.#pruneDue };
	}

	accept(outcome: Outcome, { number, demand, prunes }: Exchange): void {
		const { claims, needed, next, hasExpired, hasLapsedLease } = outcome;
		const { node, clock, lease, keep = PRUNE_INTERVAL_MS } = this.#options;
		const hints = this.#endFlight();
		const ranked = claims.filter(({ isRanked }) => isRanked).length;
		const isFull = claims.length >= demand!.total;
		const hasNewWork = hints.some(({ hasWork }) => hasWork) || needed.some((id) => !this.#needed.includes(id));
		this.#mayHaveWork.plain = hasNewWork || isFull || claims.length - ranked >= demand!.plain;
		this.#mayHaveWork.ranked = hasNewWork || isFull || ranked >= demand!.ranked;
		this.#needed = needed;
		if (outcome.hasWritten) this.#lastWrite = number;
		if (prunes) this.#pruneDue = clock.now() + (hasExpired ? 0 : Math.min(PRUNE_INTERVAL_MS, keep / 2));
		for (const problem of outcome.problems ?? []) node.warn(problem);
		const runs = this.#hold(claims);
		for (const run of runs) node.take(run);
		for (const { changed } of hints) this.#check(runs, changed);
		const now = clock.now();
		// A lock or a paused pooler may have held up the other node, which now gets time to renew its lease.
		const grace = Math.min(MAX_GRACE_MS, lease / 10);
		this.#recoveryDue = hasLapsedLease ? Math.min(this.#recoveryDue, now + grace) : Number.POSITIVE_INFINITY;
		const renewal = this.#runs.size > 0 ? this.#plannedAt + lease / 3 - now : Number.POSITIVE_INFINITY;
		const recovery = this.#recoveryDue > now ? this.#recoveryDue - now : renewal;
		this.#exchangeAfter(this.#isStopped ? renewal : Math.min(renewal, recovery, next ?? renewal, this.#pruneDue - now));
		this.poll();
	}

	failed(error: unknown): void {
		const { node, clock } = this.#options;
		this.#endFlight();
		this.#failedAt = clock.now();
		// The connection reports an outage.
		if (!isSkeinError(error, "SKEIN_TRANSPORT_UNREACHABLE") && !this.#isStopped) node.warn(error);
		this.#pruneDue = clock.now() + RETRY_DELAY_MS * 2;
		if (!this.#isStopped || this.#runs.size > 0) this.#exchangeAfter(RETRY_DELAY_MS);
	}

	/** The store does not parse the heads of most runs that it hands out. It skips and reports a damaged one when it gets that back. */
	#hold(claims: Outcome["claims"]): SqlRun[] {
		const { connection, session, node } = this.#options;
		const runs: SqlRun[] = [];
		for (const claim of claims) {
			const { id, token, isNew } = claim;
			const head = parseHead(claim.head);
			if (head !== undefined) runs.push(new SqlRun(claim, head, this.#options, this.#runs));
			else connection.use(() => session.keep("giveBack", [{ id, token }, isNew])).catch((error) => node.warn(error));
		}
		return runs;
	}

	#endFlight(): readonly ChangeHints[] {
		const hints = this.#hintsInFlight ?? [];
		this.#hintsInFlight = undefined;
		this.#onIdle();
		return hints;
	}

	/** A timer that is due earlier stays, so that a busy node rarely sets one. */
	#exchangeAfter(delay: number): void {
		const { clock, session } = this.#options;
		const due = clock.now() + delay;
		if (due >= this.#timerDue) return;
		this.#timer?.cancel();
		this.#timerDue = due;
		this.#timer = clock.schedule(Math.max(0, delay), () => {
			this.#timerDue = Number.POSITIVE_INFINITY;
			if (!this.#isStopped || this.#runs.size > 0) session.exchangeSoon();
		});
	}

	#onChange(hints: ChangeHints): void {
		this.#hintsInFlight?.push(hints);
		if (hints.changed.length > 0) this.#check(this.#runs.values(), hints.changed);
		if (!hints.hasWork) return;
		Object.assign(this.#mayHaveWork, { plain: true, ranked: true });
		this.poll();
	}

	/** Aborts those of the changed runs that were cancelled, or that another node has by now. */
	#check(runs: readonly SqlRun[], changed: ChangeHints["changed"]): void {
		const { session, node } = this.#options;
		if (changed.length === 0) return;
		const ids = new Set(changed === "all" ? [] : changed);
		const open = runs.filter((run) => !run.hasOutcome && (changed === "all" || ids.has(run.id)));
		if (open.length === 0) return;
		session
			.read(
				"states",
				open.map(({ id }) => id),
				false,
			)
			.then(
				(states) => {
					const tokens = new Map(states.map(({ id, token }) => [id, token]));
					for (const run of open) if (!run.hasOutcome && tokens.get(run.id) !== run.token) node.cancelled(run.id, run);
				},
				// After an outage, the link reports all runs as changed. Until then the fence refuses their writes.
				() => undefined,
			);
	}
}
