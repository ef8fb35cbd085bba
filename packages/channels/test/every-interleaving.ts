/**
 * Runs small programs that share memory, in every possible order of their atomic steps.
 *
 * A program is a list of acts. An exception stops an act before each step. To continue, the act is run again from its
 * beginning, and its earlier steps return the same results as before. So the test uses the real code, in one thread,
 * and can leave a state and return to it. States that were seen before are not followed again.
 */

interface Party {
	/** What its finished acts have returned. */
	readonly results: readonly unknown[];
	readonly resultsKey: string;
	/** How far its current act has come. Undefined after its last act. */
	readonly point: Point | undefined;
	/** The word at which the party sleeps, or -1. */
	readonly asleepAt: number;
}

interface State {
	/** The values of the words that any step had changed by then. Copies of all words would take most of the time. */
	readonly values: readonly number[];
	readonly parties: readonly Party[];
}

export interface Programs {
	readonly words: Int32Array;
	/**
	 * Words that only the holder of a slot uses, and those that it reads plainly because nobody else changes them. Their
	 * order relative to other steps does not matter.
	 */
	readonly isOwn: (at: number, isPlain: boolean) => boolean;
	/** Each time an act is called it starts from the beginning. It shares nothing but the words. */
	readonly parties: readonly (readonly (() => unknown)[])[];
	/**
	 * Whether the first party can be killed between any two of its steps. Then its last act follows, which is what
	 * others do about it.
	 */
	readonly isMortal?: boolean;
	/** Checks what the acts of each party returned, once for each way in which all of them can end. */
	readonly check: (results: readonly (readonly unknown[])[]) => void;
}

const { load, store, add, or, compareExchange, wait, notify } = Atomics;
const real = { load, store, add, or, compareExchange, wait, notify };

/**
 * The same words for the code that is tested. In this way its plain reads and writes are steps, too. While none of the
 * parties runs, they are what they always are.
 */
export const watched = (words: Int32Array): Int32Array =>
	new Proxy(words, {
		get: (_, at) => (Number(at) >= 0 ? plain.load(words, Number(at)) : Reflect.get(words, at)),
		set: (_, at, value) => {
			plain.store(words, Number(at), value);
			return true;
		},
	});
const always = { load, store };
let plain: typeof always = always;

const SUSPENDED = Symbol();

/** Returns the number of states. Throws if all parties that have not finished are asleep, because then a wake-up was lost. */
export function everyInterleaving({ words, isOwn, parties, isMortal = false, check }: Programs): number {
	const seen = new Set<string>();
	/** The words that any step has changed. All others are the same in every state. */
	const changed: number[] = [];
	const initial = words.slice();
	const restore = ({ values }: State): void => {
		for (const [i, at] of changed.entries()) words[at] = values[i] ?? initial[at]!;
	};
	const starts = parties.map((acts) => acts.map((act) => new Point(act)));
	const partyAfter = (i: number, results: readonly unknown[]): Party => ({
		results,
		resultsKey: JSON.stringify(results),
		point: starts[i]![results.length],
		asleepAt: -1,
	});
	const open: State[] = [{ values: [], parties: parties.map((_, i) => partyAfter(i, [])) }];
	const follow = (after: readonly Party[]): void => {
		const values = changed.map((at) => words[at]!);
		let key = values.join();
		for (const { resultsKey, point, asleepAt } of after) key += `${resultsKey}${point?.id} ${asleepAt}`;
		if (seen.has(key)) return;
		seen.add(key);
		open.push({ values, parties: after });
	};
	const world = { words, changed, isOwn, partyAfter };
	for (let state = open.pop(); state !== undefined; state = open.pop()) {
		let isAnyAwake = false;
		for (const [i, { point, asleepAt }] of state.parties.entries()) {
			if (point === undefined || asleepAt >= 0) continue;
			isAnyAwake = true;
			restore(state);
			follow(advance(state.parties, i, world));
		}
		restore(state);
		if (!isAnyAwake) {
			const stuck = state.parties.findIndex(({ point }) => point !== undefined);
			if (stuck >= 0) throw new Error(`party ${stuck} sleeps for ever`);
			check(state.parties.map(({ results }) => results));
			// A check may change any word.
			words.set(initial);
		}
		const { results } = state.parties[0]!;
		if (!isMortal || results.length >= parties[0]!.length - 1) continue;
		const killed = parties[0]!.slice(1).map((_, act) => results[act] ?? "killed");
		follow(state.parties.with(0, partyAfter(0, killed)));
	}
	return seen.size;
}

interface World extends Pick<Programs, "words" | "isOwn"> {
	readonly changed: number[];
	readonly partyAfter: (party: number, results: readonly unknown[]) => Party;
}

/** Runs one step of a party, and the steps on its own words around that one. */
function advance(parties: readonly Party[], moving: number, { words, changed, isOwn, partyAfter }: World): Party[] {
	let after = parties;
	const party = parties[moving]!;
	for (let point = party.point!, steps = 0; ;) {
		const { next } = point;
		if ("result" in next) return after.with(moving, partyAfter(moving, [...party.results, next.result]));
		const { kind, view = words, at, values, isPlain } = next;
		if (!isOwn(at, isPlain)) steps += 1;
		if (steps > 1) return after.with(moving, { ...party, point });
		// A counter has a view of its own.
		const word = (view.byteOffset - words.byteOffset) / 4 + at;
		const before = words[word];
		if (kind === "wait" && before === values[0]) return after.with(moving, { ...party, point, asleepAt: at });
		if (kind === "notify")
			after = after.map((one) => (one.asleepAt === at ? { ...one, asleepAt: -1, point: one.point!.after(0) } : one));
		const result = kind === "wait" || kind === "notify" ? 0 : Reflect.apply(real[kind], Atomics, [view, at, ...values]);
		if (words[word] !== before && !changed.includes(word)) changed.push(word);
		point = point.after(Number(result));
	}
}

interface Step {
	readonly kind: keyof typeof real;
	/** Undefined for the watched words. */
	readonly view: ArrayBufferView | undefined;
	readonly at: number;
	readonly values: readonly unknown[];
	readonly isPlain: boolean;
}

type Next = Step | { readonly result: unknown };

let points = 0;

/** An act whose first steps have returned certain results. Many states share a point, and its act is replayed only once. */
class Point {
	readonly id = points++;
	readonly next: Next;
	readonly #act: () => unknown;
	readonly #log: readonly number[];
	readonly #successors = new Map<number, Point>();

	constructor(act: () => unknown, log: readonly number[] = []) {
		this.#act = act;
		this.#log = log;
		this.next = replay(act, log);
	}

	after(result: number): Point {
		if (!this.#successors.has(result)) this.#successors.set(result, new Point(this.#act, [...this.#log, result]));
		return this.#successors.get(result)!;
	}
}

/** Returns what an act does after the steps whose results are in `log`. It does not touch the words. */
function replay(act: () => unknown, log: readonly number[]): Next {
	let replayed = 0;
	let next: Step | undefined;
	const stepOf =
		(kind: Step["kind"], isPlain = false) =>
		(target: unknown, at: number, ...values: unknown[]): number => {
			if (replayed < log.length) return log[replayed++]!;
			next ??= { kind, view: ArrayBuffer.isView(target) ? target : undefined, at, values, isPlain };
			throw SUSPENDED;
		};
	for (const kind of Object.keys(real)) Reflect.set(Atomics, kind, stepOf(kind as Step["kind"]));
	plain = { load: stepOf("load", true), store: stepOf("store") } as unknown as typeof always;
	try {
		return { result: act() };
	} catch (thrown) {
		if (thrown !== SUSPENDED) throw thrown;
		return next!;
	} finally {
		Object.assign(Atomics, real);
		plain = always;
	}
}
