/**
 * The seed of an explored run as a string, such as `981115.135k3w12f500`. It has six hexadecimal digits, and after dots the only
 * faults that happen, or 0 for none. A fault has its number. If it has hit a node, there follow a letter for its kind, the number
 * of the node, `w` if the node was busy or else `a`, the milliseconds since the program started, `f`, and the duration of the fault.
 * If it has lost the response of a service, there follows `l`, and `x` for a deploy, a downtime or a cancel. So the string is all that
 * another machine needs, for a simulated cluster and for a real one.
 */

export interface RunSeed {
	readonly number: number;
	/** The numbers of the faults that may happen. Undefined for all. */
	readonly faults: readonly number[] | undefined;
}

/** A fault that was injected into a node. `isAtWork` says whether the node had calls, and `lasts` is the duration of the fault. */
export interface NodeFault {
	readonly number: number;
	readonly kind: keyof typeof LETTERS;
	readonly node: string;
	readonly isAtWork: boolean;
	/** In whole milliseconds. */
	readonly at: number;
	readonly lasts: number;
}

/** The faults of a run, by their kind. */
export interface InjectedFaults {
	readonly nodeFaults: readonly NodeFault[];
	/** The numbers of the faults that have lost the response of a service. */
	readonly lostResponses: readonly number[];
	/** The numbers of the deploys, downtimes and cancels. */
	readonly workflowFaults: readonly number[];
}

const LETTERS = { kill: "k", stop: "s", partition: "c", freeze: "p" } as const;
const FAULT = /^(\d+)(?:([kscp])(\d+)([wa])(\d+)f(\d+)|[lx])?$/;

export function writeSeed(
	{ number, faults }: RunSeed,
	{ nodeFaults, lostResponses, workflowFaults }: InjectedFaults,
): string {
	const write = (fault: number): string => {
		if (workflowFaults.includes(fault)) return `${fault}x`;
		const one = nodeFaults.find((other) => other.number === fault);
		if (one === undefined) return lostResponses.includes(fault) ? `${fault}l` : String(fault);
		return `${fault}${LETTERS[one.kind]}${one.node.slice("node-".length)}${one.isAtWork ? "w" : "a"}${one.at}f${one.lasts}`;
	};
	return [number.toString(16).padStart(6, "0"), ...(faults?.length === 0 ? [0] : (faults ?? []).map(write))].join(".");
}

/** Returns undefined if the string is not a seed. */
export function readSeed(text: string): (RunSeed & InjectedFaults) | undefined {
	const [digits = "", ...parts] = text.trim().split(".");
	const faults = parts.flatMap((part) => {
		const found = FAULT.exec(part);
		return found === null ? [] : [found];
	});
	if (!/^[0-9a-f]{1,6}$/i.test(digits) || faults.length < parts.length) return undefined;
	const nodeFaults = faults.flatMap(([, number, letter, node, work, at, lasts]): NodeFault[] => {
		const kind = (Object.keys(LETTERS) as NodeFault["kind"][]).find((one) => LETTERS[one] === letter);
		const times = { at: Number(at), lasts: Number(lasts) };
		return kind === undefined
			? []
			: [{ number: Number(number), kind, node: `node-${node}`, isAtWork: work === "w", ...times }];
	});
	const numbers = parts.length === 0 ? undefined : faults.map(([, number]) => Number(number));
	const marked = (letter: string): number[] =>
		faults.flatMap(([all, number]) => (all.endsWith(letter) ? [Number(number)] : []));
	return {
		number: Number.parseInt(digits, 16),
		faults: numbers,
		nodeFaults,
		lostResponses: marked("l"),
		workflowFaults: marked("x"),
	};
}
