/** The state of one validation pass over a request: the current path, and the latest mismatch. */
import { memberStep, violation } from "@skein/codec/typed";
import { SkeinError } from "@skein/kernel";
import { LongInteger } from "./parse-json.js";

/** Returned for a value that does not match its type. `ReadState.mismatch` has the reason. */
export const MISMATCH = Symbol("mismatch");

export interface Mismatch {
	readonly path: readonly (string | number)[];
	readonly expected: string;
	/** What is wrong, as a sentence without its subject. */
	readonly message: string;
	/** True if the value was probably meant for another variant of a union. */
	readonly isOtherVariant: boolean;
}

/** More deeply nested values cannot be sent to a thread. */
const MAX_DEPTH = 500;

export class ReadState {
	/** The path from the list of arguments to the value that is being read. */
	readonly path: (string | number)[] = [];
	/** The mismatch to report. */
	mismatch: Mismatch | undefined;
	readonly buffers: readonly Uint8Array[];
	/** Whether a value may become one of another type, as a string becomes a date. */
	readonly mayConvert: boolean;
	/** Whether the values come from JavaScript, so that the digits of a number as written are not known. */
	readonly isDecoded: boolean;
	/** Whether `NaN` and the infinities count as numbers. */
	readonly #allowsNonFinite: boolean;
	/** How many more values may be read. This bounds backtracking over unions in recursive types. */
	#budget: number;

	/** @param length the length of the JSON string, without out-of-band buffers */
	constructor(
		length: number,
		buffers: readonly Uint8Array[] = [],
		{ mayConvert = true, isDecoded = false, allowsNonFinite = false } = {},
	) {
		this.#allowsNonFinite = allowsNonFinite;
		this.isDecoded = isDecoded;
		this.mayConvert = mayConvert;
		this.buffers = buffers;
		this.#budget = 10_000 + 50 * length;
	}

	/** Counts one value. Returns false if the budget or the depth limit is exceeded. */
	takeStep(): boolean {
		this.#budget -= 1;
		return this.#budget > 0 && this.path.length <= MAX_DEPTH;
	}

	/** For a value that is not a finite number. Returns undefined unless it is a number that is allowed all the same. */
	readNonFinite(value: unknown): number | undefined {
		return this.#allowsNonFinite && typeof value === "number" ? value : undefined;
	}

	reject(expected: string, value: unknown, isOtherVariant = false): typeof MISMATCH {
		const got = value === undefined ? "nothing" : describe(value);
		this.mismatch = { path: [...this.path], expected, message: `expected ${expected}, got ${got}`, isOtherVariant };
		return MISMATCH;
	}

	rejectWith(message: string): typeof MISMATCH {
		this.mismatch = { path: [...this.path], expected: "", message, isOtherVariant: false };
		return MISMATCH;
	}

	/** @param names the names of the parameters */
	error(id: string, names: readonly string[]): SkeinError {
		const { path, message } = this.mismatch!;
		const [first, ...inner] = path;
		const name = names[first as number];
		const steps = inner.map((step) => (typeof step === "number" ? `[${step}]` : memberStep(step))).join("");
		const where = first === undefined ? "the arguments" : `argument ${Number(first) + 1}${name ? ` (${name})` : ""}`;
		return new SkeinError(
			"SKEIN_CONTRACT_VIOLATION",
			`${id}: ${where}${steps === "" ? "" : `, ${steps}`}: ${message}`,
			{
				details: { pointer: pointerOf(path) },
			},
		);
	}
}

function describe(value: unknown): string {
	if (value instanceof Date && Number.isNaN(+value)) return "Invalid Date";
	if (!(value instanceof LongInteger)) return violation("", "", value).got;
	const { digits, number } = value;
	if (digits.length > 100) return `a number of ${digits.length} digits`;
	return number === undefined ? `${digits}, which a number cannot represent exactly` : `number ${digits}`;
}

/** A JSON Pointer in the URI fragment form of RFC 6901. */
const pointerOf = (path: readonly (string | number)[]): string =>
	`#${path.map((step) => `/${encodeURIComponent(String(step).replaceAll("~", "~0").replaceAll("/", "~1"))}`).join("")}`;
