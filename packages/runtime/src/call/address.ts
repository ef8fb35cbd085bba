/** The address of calls: one node, and perhaps one key on it. It is either known, or found when a call is made. */
import {
	type CallAddress,
	type Clock,
	encodeAddress,
	isSkeinError,
	LinkedQueue,
	nextTurn,
	SkeinError,
} from "@skein/kernel";

/**
 * The address of calls: one node, and perhaps one key on it. It also has the section for their frames, which is encoded
 * once for all these calls.
 */
export class Address implements CallAddress {
	readonly node: string;
	readonly key: number | undefined;
	/** Set if the calls are messages to an actor. */
	readonly receiver: Receiver | undefined;
	/** The sequence number of the last call that was made for this address. */
	last = 0;
	/** True if the receiver was sought elsewhere because its node could not be reached. */
	isUnreached = false;
	/** @internal The last call that came back because the receiver had left. */
	declare refusal: Refusal | undefined;
	#section: Uint8Array | undefined;

	/** @throws SKEIN_CONFIG_INVALID for an invalid key */
	constructor({ node, key }: CallAddress, receiver?: Receiver) {
		if (key !== undefined && !(Number.isInteger(key) && key >= 0 && key < 0xffff_ffff)) {
			throw new SkeinError(
				"SKEIN_CONFIG_INVALID",
				`the key of a call must be a whole number below 2^32 - 1, got ${key}`,
			);
		}
		this.node = node;
		this.key = key;
		this.receiver = receiver;
	}

	get section(): Uint8Array {
		this.#section ??= encodeAddress(this);
		return this.#section;
	}

	/** The section as the node that has the call writes it. On that node itself, its threads need not read it. */
	sectionFrom(node: string): Uint8Array | undefined {
		return node === this.node ? undefined : this.section;
	}
}

/** @internal */
export interface Refusal {
	readonly sequence: number;
	readonly at: number;
}

/**
 * Receives the address, or the error that explains why there is none. If it cannot use the address yet, it returns a promise, and is
 * called again when that settles.
 */
export type AddressCallback = (address: Address | Error) => PromiseLike<unknown> | undefined;

/** Identifies the current thread. Simulated nodes share one, and differ in these fields. */
export interface ThreadIdentity {
	readonly clock: Clock;
	readonly node: string;
}

/** An actor, whose messages may bypass the node. Their first argument is a head that nobody changes. */
export interface Receiver {
	readonly id: string;
	/** Whether it lives in the current thread under that key, and accepts messages. */
	isIn(thread: ThreadIdentity, key: number | undefined): boolean;
	/** Whether the message with this head gets an empty reply as soon as it has arrived. */
	isTell(head: unknown): boolean;
	/** Whether the message with this head calls a method, and gets its result. */
	isCall(head: unknown): boolean;
}

/** Finds the new address when a call did not start at the old one. */
export interface AddressFinder {
	readonly receiver?: Receiver;
	/**
	 * Whether this error of a call means that it did not start, because the receiver has left the address.
	 * @param hasStarted true if a function ran and threw the error
	 */
	isLeft(error: unknown, hasStarted: boolean): boolean;
	/**
	 * Resolves with the current address, after a call to `previous` failed with `error`. Rejects with `error` if the receiver is
	 * still the one that calls do not reach.
	 */
	find(previous: CallAddress, error: unknown): Promise<CallAddress>;
	/** Whether this error of a search means that there will never be an address again. */
	isOver(error: unknown): boolean;
	/**
	 * Asks whether the receiver has ended permanently, after a call was lost. Returns undefined if it never does. The promise resolves soon,
	 * and with undefined if no end is known.
	 */
	findEnd(): Promise<ReceiverEnd | undefined> | undefined;
	/** @internal Set if the receiver may have to wait without a limit for a node on which it restarts. */
	readonly stalls?: StallFinder | undefined;
	/** Called with 1 for each call that is made for the address, and with -1 when it has ended. */
	countCall?(change: 1 | -1): void;
}

export interface StallFinder {
	/** Resolves soon, with the reason if the receiver waits for a node. */
	findStall(): Promise<Error | undefined>;
}

export interface ReceiverEnd {
	/** The receiver has ended at least this many milliseconds ago. */
	readonly ago: number;
	/** The error of calls that were made after the end. */
	readonly error: Error;
}

/** See L3. */
const MAX_PER_TURN = 4_096;

/** Stands for an error that nobody has needed yet. */
const UNMADE = new Error("the receiver has ended");

/**
 * An address that is not known yet, such as that of an actor which is still starting. Its calls are encoded and sent when it is known. If
 * the receiver moves, calls that did not start at the old address are retried at the new one.
 *
 * L1  calls are sent in order. If one of them has an argument that cannot be sent yet, the later ones wait, too.
 * L2  after a reconnect, a call may turn out not to have started on its node. It is not retried if later calls were sent to a new address
 *     in the meantime.
 * L3  once calls were retried, a burst is sent over several turns. Most of it cannot leave while this thread is busy, so its receiver
 *     could otherwise end as idle meanwhile, and refuse it again.
 */
export class LateAddress {
	/** Absent if the receiver never moves. */
	readonly finder: AddressFinder | undefined;
	#address: Address | Error | undefined;
	/** While one call waits here, all later ones do, too. */
	readonly #waiting = new LinkedQueue<AddressCallback>();
	/** Calls that are retried, with their original sequence numbers. */
	#retries: { readonly sequence: number; readonly use: AddressCallback }[] | undefined;
	#onKnown: (() => void)[] | undefined;
	/** Set while the address is UNMADE. */
	#makeError: (() => Error) | undefined;
	#isServing = false;

	constructor(finder?: AddressFinder) {
		this.finder = finder;
	}

	/** Calls `use` at once if the address is known and nobody waits for it. */
	use(use: AddressCallback): void {
		this.#waiting.push(use);
		if (this.#waiting.size === 1) this.#serve();
	}

	/** Like `use`, for a call that is retried. It comes before all new calls, and in the order of `sequence`. */
	useAgain(sequence: number, use: AddressCallback): void {
		if (this.#address === undefined) {
			this.#retries ??= [];
			this.#retries.push({ sequence, use });
		} else {
			this.#waiting.unshift(use);
			this.#serve();
		}
	}

	/** Undefined while nothing is known. An error if there will be no address. */
	get address(): Address | Error | undefined {
		if (this.#address === UNMADE) this.#address = this.#makeError!();
		return this.#address;
	}

	/** The address if a call may go there now. Undefined if it has to wait for its turn. */
	get open(): Address | undefined {
		return this.#waiting.size === 0 && this.#address instanceof Address ? this.#address : undefined;
	}

	/** Resolves when the address is known, or when it is certain that there will be none. It waits for no calls. */
	known(): Promise<void> {
		if (this.#address !== undefined) return Promise.resolve();
		this.#onKnown ??= [];
		return new Promise((resolve) => this.#onKnown!.push(resolve));
	}

	/** Resolves when all calls that were made before have been sent. */
	passed(): Promise<void> {
		if (this.open !== undefined) return Promise.resolve();
		return new Promise((resolve) => this.use(() => void resolve()));
	}

	/**
	 * Called when a call for `previous` has failed. Returns true if the call must be retried. It then waits until the
	 * new address is known.
	 * @param sequence the id of the call
	 */
	isLeft(previous: Address, error: unknown, hasStarted: boolean, sequence = 0): boolean {
		const { finder } = this;
		if (finder?.isLeft(error, hasStarted) !== true) return false;
		const now = this.#address;
		if (now !== previous) return !(previous.isUnreached && now instanceof Address && now.last > sequence);
		previous.isUnreached = isSkeinError(error, "SKEIN_UNSCHEDULABLE");
		this.#address = undefined;
		finder.find(previous, error).then(
			(found) => this.settle(found),
			(failure: Error) => {
				if (finder.isOver(failure)) this.settle(failure);
				else this.#keep(previous, failure);
			},
		);
		return true;
	}

	/** An error ends all calls for this address, now and later. */
	settle(address: CallAddress | Error): void {
		this.#address = address instanceof Error ? address : new Address(address, this.finder?.receiver);
		this.#order();
		this.#onSettled();
	}

	/** @internal Like `settle` with an error, which is created only on demand. */
	end(makeError: () => Error): void {
		if (this.open === undefined) return void this.settle(makeError());
		this.#address = UNMADE;
		this.#makeError = makeError;
	}

	#onSettled(): void {
		this.#serve();
		if (this.#onKnown !== undefined) for (const resolve of this.#onKnown.splice(0)) resolve();
	}

	/** Waiting calls fail, and later ones use the old address again. */
	#keep(address: Address, error: Error): void {
		this.#order();
		const failed = [...this.#waiting];
		this.#waiting.clear();
		for (const use of failed) use(error);
		this.#address = address;
		this.#onSettled();
	}

	#order(): void {
		if (this.#retries === undefined) return;
		for (const { use } of this.#retries
			.splice(0)
			.sort((a, b) => a.sequence - b.sequence)
			.reverse())
			this.#waiting.unshift(use);
	}

	/** The one that is served stays in the list, so that calls which are made meanwhile come after those that wait. */
	#serve(): void {
		if (this.#isServing) return;
		this.#isServing = true;
		for (let served = 0; this.#address !== undefined && this.#waiting.size > 0; served += 1) {
			if (served === MAX_PER_TURN && this.#retries !== undefined && this.#address instanceof Address) {
				nextTurn(() => this.#serve());
				break;
			}
			const first = this.#waiting.head!;
			const late = first.value(this.address!);
			if (late !== undefined) {
				const resume = (): void => this.#serve();
				late.then(resume, resume);
				break;
			}
			this.#waiting.remove(first);
		}
		this.#isServing = false;
	}
}
