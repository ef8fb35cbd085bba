/** One pass over the values of a request. It remembers the current position, and what did not fit there. */
import { memberStep, violation } from "@skein/codec/typed";
import { SkeinError } from "@skein/kernel";
import { LongInteger } from "./parse-json.js";

/** Stands for a value that does not fit. The `Reading` has the reason. */
export const MISFIT = Symbol("misfit");

export interface Misfit {
	readonly path: readonly (string | number)[];
	readonly expected: string;
	/** What is wrong, as a sentence without its subject. */
	readonly what: string;
	/** True if the value was probably meant for another option of a union. */
	readonly isOther: boolean;
}

/** More deeply nested values cannot be sent to a thread. */
const DEEPEST = 500;

export class Reading {
	/** The path from the list of arguments to the value that is being read. */
	readonly path: (string | number)[] = [];
	/** The last mistake that counts. */
	misfit: Misfit | undefined;
	readonly buffers: readonly Uint8Array[];
	/**
	 * How many more values may be read. Unions in recursive types could otherwise be tried in so many ways that it
	 * would take too long.
	 */
	#left: number;

	/** @param length the length of the text that is read; buffers may be beside it */
	constructor(length: number, buffers: readonly Uint8Array[] = []) {
		this.buffers = buffers;
		this.#left = 10_000 + 50 * length;
	}

	/** Whether the next value may still be read. */
	mayGoOn(): boolean {
		this.#left -= 1;
		return this.#left > 0 && this.path.length <= DEEPEST;
	}

	refuse(expected: string, value: unknown, isOther = false): typeof MISFIT {
		const got = value === undefined ? "nothing" : shown(value);
		this.misfit = { path: [...this.path], expected, what: `expected ${expected}, got ${got}`, isOther };
		return MISFIT;
	}

	refuseAs(what: string): typeof MISFIT {
		this.misfit = { path: [...this.path], expected: "", what, isOther: false };
		return MISFIT;
	}

	/** @param names the names of the parameters */
	error(id: string, names: readonly string[]): SkeinError {
		const { path, what } = this.misfit!;
		const [first, ...inner] = path;
		const name = names[first as number];
		const steps = inner.map((step) => (typeof step === "number" ? `[${step}]` : memberStep(step))).join("");
		const where = first === undefined ? "the arguments" : `argument ${Number(first) + 1}${name ? ` (${name})` : ""}`;
		return new SkeinError("SKEIN_CONTRACT_VIOLATION", `${id}: ${where}${steps === "" ? "" : `, ${steps}`}: ${what}`, {
			details: { pointer: pointerOf(path) },
		});
	}
}

function shown(value: unknown): string {
	if (!(value instanceof LongInteger)) return violation("", "", value).got;
	const { digits, number } = value;
	if (digits.length > 100) return `a number of ${digits.length} digits`;
	return number === undefined ? `${digits}, which a number cannot represent exactly` : `number ${digits}`;
}

/** Written as in RFC 6901 for a URI. */
const pointerOf = (path: readonly (string | number)[]): string =>
	`#${path.map((step) => `/${encodeURIComponent(String(step).replaceAll("~", "~0").replaceAll("/", "~1"))}`).join("")}`;
