/**
 * Lets the next activation of a keyed actor know which tells of earlier ones were in flight when they ended (sent-tells.ts).
 *
 * E1  before the actor ends, its node gives the report to the owner of the id, which adds it to each request for an activation.
 * E2  a new owner gets the reports before the directory entries, so before it activates anything.
 * E3  a report only says whom to ask. So it is not withdrawn when the tells arrive, but expires.
 */
import { errorMessage, type Timer, wait } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import type { Predecessor } from "../actor-call.js";
import { NodeNames } from "./node-names.js";
import { retryWithOwner } from "./retry-with-owner.js";
import {
	ARRIVAL_TIMEOUT_MS,
	NOTE_TELLS_ID,
	noteTells,
	RETENTION_MS,
	type ReportHandlers,
	type TellsReport,
} from "./tell-reports.js";

interface Retained {
	readonly report: TellsReport;
	readonly expiry: Timer;
}

export interface EarlierTellsOptions {
	readonly ownerOf: (id: string) => string;
	/** Called when an actor ends in that thread of this node with tells in flight. */
	readonly onTellsLeft: (key: number, actor: string) => void;
}

export class EarlierTells implements ReportHandlers {
	readonly #runtime: Runtime;
	/** Its members are the nodes that take reports. */
	readonly #nodes: NodeNames;
	readonly #options: EarlierTellsOptions;
	/** By actor, the latest report of each thread. It covers the earlier ones. */
	readonly #retained = new Map<string, Retained[]>();

	constructor(runtime: Runtime, options: EarlierTellsOptions) {
		this.#runtime = runtime;
		this.#nodes = new NodeNames(runtime, NOTE_TELLS_ID);
		this.#options = options;
	}

	async report(ofThread: Omit<TellsReport, "host">): Promise<void> {
		const { clock } = this.#runtime;
		const { actor } = ofThread;
		const reports = [{ ...ofThread, host: this.#nodes.self }];
		const { ownerOf, onTellsLeft } = this.#options;
		onTellsLeft(ofThread.key, actor);
		this.add(reports);
		const view = { clock, nodes: this.#nodes, ownerOf };
		const sent = retryWithOwner(actor, view, () => this.#send(ownerOf(actor), reports));
		const warned = sent.catch((error) => this.#warn(ownerOf(actor), reports, error));
		await Promise.race([warned, wait(clock, ARRIVAL_TIMEOUT_MS)]);
	}

	add(reports: readonly TellsReport[]): void {
		for (const report of reports) {
			const { actor, host, key, last } = report;
			const before = this.#retained.get(actor)?.find((one) => one.report.host === host && one.report.key === key);
			if (before !== undefined && before.report.last >= last) continue;
			if (before !== undefined) this.#remove(before);
			const retained: Retained = {
				report,
				expiry: this.#runtime.clock.schedule(RETENTION_MS, () => this.#remove(retained)),
			};
			this.#retained.set(actor, [...(this.#retained.get(actor) ?? []), retained]);
		}
	}

	reportsOf(actor: string): TellsReport[] | undefined {
		return this.#retained.get(actor)?.map(({ report }) => report);
	}

	/** Leaves out the nodes that are gone. */
	predecessorsOf(actor: string): Predecessor[] | undefined {
		return this.reportsOf(actor)?.flatMap(({ host, key, last, receivers }) => {
			const node = this.#nodes.nameOf(host);
			return node === undefined ? [] : [{ node, key, last, receivers }];
		});
	}

	/** Gives a new owner the reports of this node's threads for its ids (E2). */
	async handOver(owner: string, owns: (id: string) => boolean): Promise<void> {
		const { self } = this.#nodes;
		const all = [...this.#retained.values()].flat().map(({ report }) => report);
		const reports = all.filter(({ actor, host }) => host === self && owns(actor));
		// A failure must not prevent the handover of the entries. At worst, later messages overtake these tells.
		if (reports.length > 0) await this.#send(owner, reports).catch((error) => this.#warn(owner, reports, error));
	}

	#warn(owner: string, reports: readonly TellsReport[], error: unknown): void {
		const [from, to] = [this.#nodes.self, owner].map((instance) => this.#nodes.nameOf(instance));
		// An owner that is gone activates nothing, and the next one asks again.
		if (to === undefined) return;
		const { size } = new Set(reports.map(({ actor }) => actor));
		const what = `the tells that ${size} keyed ${size === 1 ? "actor" : "actors"} had in flight at deactivation`;
		process.emitWarning(
			`node ${from} could not notify node ${to} of ${what}: ${errorMessage(error)}. The tells are not dropped, but messages of the next activations may overtake them`,
			{ type: "SkeinWarning" },
		);
	}

	async #send(owner: string, reports: readonly TellsReport[]): Promise<void> {
		if (owner !== this.#nodes.self && this.#nodes.members().includes(owner))
			await this.#nodes.at(owner).spawnFn(noteTells, reports);
	}

	#remove(retained: Retained): void {
		const { actor } = retained.report;
		retained.expiry.cancel();
		const others = this.#retained.get(actor)!.filter((one) => one !== retained);
		if (others.length > 0) this.#retained.set(actor, others);
		else this.#retained.delete(actor);
	}
}
