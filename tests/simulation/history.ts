/** What happened in a simulated cluster, as its functions and its caller saw it, and what must not have happened. */

export interface MadeCall {
	/** Whether it may run more than once. */
	readonly isIdempotent: boolean;
	/** Undefined until it is settled. */
	status?: string;
	/** How often it was settled. */
	settled: number;
	/** True if it ended on another node than the one that got it first. It may then begin after later calls. */
	hasMoved?: boolean;
}

export interface Begin {
	/** The number of the call: later calls have greater ones. */
	readonly call: number;
	/** Where it ran, and which start of that node it was. */
	readonly thread: string;
	/** True if nothing disturbed the cluster between the call and its begin. */
	readonly isCalm: boolean;
}

export class History {
	readonly calls: MadeCall[] = [];
	readonly begins: Begin[] = [];
	/** The highest amount of a resource that tasks held at once, and what the node has. */
	readonly held = new Map<string, { most: number; now: number; capacity: number }>();
	/** The numbers that each actor has responded with. Each one was saved before. */
	readonly saved = new Map<string, number[]>();

	hold(thread: string, amount: number, capacity: number): void {
		const entry = this.held.get(thread) ?? { most: 0, now: 0, capacity };
		entry.now += amount;
		entry.most = Math.max(entry.most, entry.now);
		this.held.set(thread, entry);
	}

	/** Sentences that say which promise was broken. */
	breaches(): string[] {
		return [...this.#ends(), ...this.#repeats(), ...this.#overtakers(), ...this.#overdrawn(), ...this.#twins()];
	}

	#ends(): string[] {
		return this.calls.flatMap(({ settled }, call) =>
			settled === 1 ? [] : [`call ${call} was settled ${settled} times`],
		);
	}

	#repeats(): string[] {
		const runs = new Map<number, number>();
		for (const { call } of this.begins) runs.set(call, (runs.get(call) ?? 0) + 1);
		const isWrong = ([call, count]: [number, number]): boolean => count > 1 && !this.calls[call]!.isIdempotent;
		return [...runs].filter(isWrong).map(([call, count]) => `call ${call} ran ${count} times`);
	}

	#overtakers(): string[] {
		const last = new Map<string, number>();
		return this.begins.flatMap(({ call, thread, isCalm }) => {
			if (!isCalm || this.calls[call]!.hasMoved === true) return [];
			const before = last.get(thread) ?? -1;
			last.set(thread, call);
			return call > before ? [] : [`call ${call} began after call ${before} on ${thread}`];
		});
	}

	#overdrawn(): string[] {
		return [...this.held].flatMap(([thread, { most, capacity }]) =>
			most > capacity ? [`${thread} gave out ${most} of ${capacity}`] : [],
		);
	}

	/** Two activations that can both save would respond with the same number. */
	#twins(): string[] {
		return [...this.saved].flatMap(([key, numbers]) => {
			const doubles = numbers.filter((number, at) => numbers.indexOf(number) !== at);
			return doubles.map((number) => `actor ${key} saved ${number} twice`);
		});
	}
}
