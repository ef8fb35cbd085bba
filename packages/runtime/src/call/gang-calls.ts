/**
 * Gang scheduling: calls that are placed together or not at all.
 *
 * Resources for all members are reserved on their nodes before the first member is sent. If one node lacks capacity, all reservations are
 * released, and the gang waits without holding anything.
 *
 * S1  no member is sent before resources were reserved for every member.
 * S2  nodes are asked one after the other, in the order of their names, so that when several gangs compete, one of them always succeeds.
 */
import type { Member } from "@skein/cluster";
import { type Frame, type Link, type Placement, SkeinError } from "@skein/kernel";
import type { ReplySink } from "@skein/node";
import { claimToReserve, recordChoice } from "./call-choice.js";
import type { DispatcherOptions } from "./dispatcher-options.js";
import type { Gang as GangOf, Reservation as ReservationOf } from "./gang.js";
import type { OutgoingCall } from "./outgoing-call.js";
import { placeGang } from "./place-call.js";
import { type FailedPlacement, overloaded, permanentFailure, tookTooLong } from "./placement-errors.js";
import type { RetainedFrames } from "./retained-frames.js";

type Gang = GangOf<OutgoingCall>;
type Reservation = ReservationOf<OutgoingCall>;

export interface GangOwner {
	/** The caller for whom this node reserves resources. */
	readonly sink: ReplySink;
	/** Sends a member to the node that has reserved resources for it. */
	send(call: OutgoingCall, frame: Frame, node: string): void;
	unplaced(call: OutgoingCall, error: Error): void;
}

/** How long a gang waits for a change of the view after a node lacked capacity for it. */
const RETRY_DELAY_MS = 20;

export class GangCalls {
	readonly #options: DispatcherOptions;
	readonly #retained: RetainedFrames;
	readonly #owner: GangOwner;
	readonly #gangs = new Set<Gang>();
	/** The gangs that no present nodes could run when they were last placed. */
	readonly #awaitingNodes = new WeakSet<Gang>();
	readonly #requested = new Map<number, { gang: Gang; reserved: Reservation }>();
	#ids = 0;
	#waking = false;

	constructor(options: DispatcherOptions, retained: RetainedFrames, owner: GangOwner) {
		this.#options = options;
		this.#retained = retained;
		this.#owner = owner;
	}

	/** Whether the gang of a call has not been placed yet. */
	holds({ extras: { gang } }: OutgoingCall): boolean {
		return gang !== undefined && !gang.isOver;
	}

	/** Adds a member. The last one starts the placement of the gang. */
	join(call: OutgoingCall, frame: Frame): void {
		const gang = call.extras.gang!;
		this.#gangs.add(gang);
		gang.members.push(call);
		this.#retained.keep(call.call, frame);
		if (gang.members.length < gang.size) return;
		const waiting = [...this.#gangs].reduce((sum, one) => sum + one.members.length, 0);
		if (waiting > Math.max(gang.size, this.#options.maxPending)) this.#fail(gang, () => overloaded(waiting));
		else this.#measure(gang);
	}

	/** Called when a member ends before its gang was placed. The other members then end, too. */
	leave(call: OutgoingCall): void {
		const { gang } = call.extras;
		if (gang === undefined || gang.isOver) return;
		const at = gang.members.indexOf(call);
		if (at >= 0) gang.members.splice(at, 1);
		this.end(gang);
	}

	/** Called when a member will never come. */
	end(gang: Gang): void {
		if (gang.isOver) return;
		const message = "another member of the gang ended before all members were placed";
		this.#fail(gang, () => new SkeinError("SKEIN_TASK_CANCELLED", message));
	}

	wake(): void {
		if (this.#gangs.size === 0 || this.#waking) return;
		this.#waking = true;
		queueMicrotask(() => {
			this.#waking = false;
			for (const gang of byPriority([...this.#gangs])) this.#place(gang);
		});
	}

	onReserved(link: Link, id: number, reason: string): void {
		const requested = this.#requested.get(id);
		if (requested === undefined || requested.reserved.link !== link) return;
		this.#onResponse(requested.gang, requested.reserved, reason);
	}

	/** What was reserved on that node is lost with the link. This also affects a gang that is asking another node by now. */
	onLinkLost(link: Link): void {
		for (const gang of [...this.#gangs]) {
			const lost = gang.rooms.flat().filter((reserved) => reserved.link === link && reserved.state !== "wanted");
			for (const reserved of lost) this.#resetReservation(reserved);
			if (lost.length > 0) this.#backOff(gang);
		}
	}

	#measure(gang: Gang): void {
		const { pendingTimeout } = gang.members[0]!.plan;
		if (pendingTimeout > 0) {
			this.#options.clock.schedule(pendingTimeout, () => {
				if (!gang.isOver) this.#fail(gang, (call) => tookTooLong(call, pendingTimeout));
			});
		}
		this.#place(gang);
	}

	#place(gang: Gang): void {
		if (gang.isOver || gang.rooms.length > 0 || gang.members.length < gang.size) return;
		let placements: Placement[];
		try {
			placements = placeGang(this.#options, gang);
		} catch (error) {
			this.#fail(gang, () => error as Error);
			return;
		}
		const refused = placements.filter((one): one is FailedPlacement => !one.ok);
		if (refused.length > 0) this.#wait(gang, refused);
		else this.#reserve(gang, placements as Extract<Placement, { ok: true }>[]);
	}

	#wait(gang: Gang, refused: readonly FailedPlacement[]): void {
		const { missingSeeds, isMeeting, peers, joinTimeout } = this.#options;
		for (const [at, call] of gang.members.entries()) call.ownExtras().waiting = () => refused[at]!.explain();
		const isUnschedulable = refused.some(({ code }) => code === "SKEIN_UNSCHEDULABLE");
		if (!isUnschedulable) this.#awaitingNodes.delete(gang);
		if (!isUnschedulable || gang.members.some(({ plan }) => plan.waitForNodes)) return;
		this.#awaitingNodes.add(gang);
		const giveUp = (): void => {
			if (gang.isOver || !this.#awaitingNodes.has(gang)) return;
			this.#fail(gang, (call) => permanentFailure(call, refused[0]!, peers(), missingSeeds()));
		};
		if ((missingSeeds().length === 0 && !isMeeting()) || joinTimeout === 0) giveUp();
		else this.#options.clock.schedule(joinTimeout, giveUp);
	}

	#reserve(gang: Gang, placements: readonly Extract<Placement, { ok: true }>[]): void {
		this.#awaitingNodes.delete(gang);
		const byNode = new Map<string, Reservation[]>();
		for (const [at, { node, gpus }] of placements.entries()) {
			this.#ids = (this.#ids % 0xffff_fffe) + 1;
			const reserved: Reservation = {
				id: this.#ids,
				call: gang.members[at]!,
				node,
				gpus,
				link: undefined,
				state: "wanted",
			};
			byNode.set(node, [...(byNode.get(node) ?? []), reserved]);
		}
		gang.rooms = [...byNode].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, reservations]) => reservations);
		this.#reserveNext(gang);
	}

	/** Asks the first node that was not asked yet. If there is none, sends all members. */
	#reserveNext(gang: Gang): void {
		const next = gang.rooms.find((reservations) => reservations.some(({ state }) => state === "wanted"));
		if (next === undefined) this.#send(gang);
		else if (next[0]!.node === this.#options.node.description.name) this.#reserveLocal(gang, next);
		else this.#reserveRemote(gang, next);
	}

	#reserveLocal(gang: Gang, reservations: readonly Reservation[]): void {
		for (const reserved of reservations) {
			const claim = claimToReserve(reserved.call.plan.amounts, reserved.gpus);
			const refusal = this.#options.node.reserve(this.#owner.sink, reserved.id, claim, reserved.call.isNested);
			if (refusal !== undefined) {
				this.#backOff(gang);
				return;
			}
			reserved.state = "held";
		}
		this.#reserveNext(gang);
	}

	#reserveRemote(gang: Gang, reservations: readonly Reservation[]): void {
		const peer: Member | undefined = this.#options.peer(reservations[0]!.node);
		const link = peer?.connection.link;
		if (link === undefined) {
			if (peer !== undefined) void this.#options.connect(peer);
			this.#backOff(gang);
			return;
		}
		for (const reserved of reservations) {
			reserved.state = "asked";
			reserved.link = link;
			this.#requested.set(reserved.id, { gang, reserved });
			const { amounts = {} } = reserved.call.plan;
			link.control({ kind: "reserve", id: reserved.id, amounts, gpus: reserved.gpus });
		}
	}

	#onResponse(gang: Gang, reserved: Reservation, reason: string): void {
		if (reason !== "") {
			this.#resetReservation(reserved);
			this.#backOff(gang);
			return;
		}
		this.#requested.delete(reserved.id);
		reserved.state = "held";
		if (!gang.rooms.flat().some(({ state }) => state === "asked")) this.#reserveNext(gang);
	}

	#resetReservation(reserved: Reservation): void {
		this.#requested.delete(reserved.id);
		reserved.state = "wanted";
	}

	/** Called when a node lacked capacity. Everything is released while the gang waits for a change of the view, or for a short time. */
	#backOff(gang: Gang): void {
		this.#release(gang);
		this.#options.clock.schedule(RETRY_DELAY_MS, () => this.wake());
	}

	#release(gang: Gang): void {
		for (const reserved of gang.rooms.flat()) {
			this.#requested.delete(reserved.id);
			if (reserved.state === "wanted") continue;
			if (reserved.link === undefined) this.#options.node.release(this.#owner.sink, reserved.id);
			else reserved.link.control({ kind: "release", id: reserved.id });
		}
		gang.rooms = [];
	}

	#send(gang: Gang): void {
		gang.isOver = true;
		this.#gangs.delete(gang);
		for (const { call, gpus, id, node } of gang.rooms.flat()) {
			const frame = this.#retained.get(call.call)!;
			recordChoice(call, frame, gpus, { reservation: id });
			this.#owner.send(call, frame, node);
		}
		gang.rooms = [];
	}

	#fail(gang: Gang, why: (call: OutgoingCall) => Error): void {
		this.#release(gang);
		gang.isOver = true;
		this.#gangs.delete(gang);
		for (const call of [...gang.members]) this.#owner.unplaced(call, why(call));
	}
}

/** Sorts by the highest priority among the members. Equal gangs keep their order. */
function byPriority(gangs: Gang[]): Gang[] {
	const priority = ({ members }: Gang): number => Math.max(...members.map((call) => call.priority));
	return gangs.sort((a, b) => priority(b) - priority(a));
}
