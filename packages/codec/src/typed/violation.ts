/** Says where a value does not have its type: `argument 1, .width: expected number, got string`. */
import { SkeinError } from "@skein/kernel";

const IDENTIFIER = /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u;
const MAX_SHOWN_LENGTH = 60;

export interface Violation {
	/** The path inside the argument or the result, such as `.lines[3].count`. Empty for the value itself. */
	readonly path: string;
	readonly expected: string;
	readonly got: string;
}

export const violation = (path: string, expected: string, value: unknown): Violation => ({
	path,
	expected,
	got: describeValue(value),
});

/** Adds the path of a part, which is known only here, to a violation found inside that part. */
export const within = (path: string, inner: Violation): Violation => ({ ...inner, path: path + inner.path });

export const keyStep = (key: unknown): string => `.get(${typeof key === "string" ? quoted(key) : describeValue(key)})`;

export const memberStep = (key: string): string => (IDENTIFIER.test(key) ? `.${key}` : `[${quoted(key)}]`);

export function contractViolation(id: string, where: string, { path, expected, got }: Violation): SkeinError {
	const place = path === "" ? where : `${where}, ${path}`;
	return new SkeinError("SKEIN_CONTRACT_VIOLATION", `${id}: ${place}: expected ${expected}, got ${got}`, {
		details: { id, where, path, expected, got },
	});
}

const quoted = (text: string): string =>
	JSON.stringify(text.length > MAX_SHOWN_LENGTH ? `${text.slice(0, MAX_SHOWN_LENGTH)}…` : text);

/** Never throws. Shows short strings and numbers, and only the kind of any other value. */
function describeValue(value: unknown): string {
	switch (typeof value) {
		case "string":
			return value.length <= 20 ? `string ${JSON.stringify(value)}` : "string";
		case "number":
		case "boolean":
			return `${typeof value} ${String(value)}`;
		case "object": {
			if (value === null) return "null";
			if (Array.isArray(value)) return `array of ${value.length}`;
			const maker: unknown = (Object.getPrototypeOf(value) as { constructor?: unknown } | null)?.constructor;
			const name = typeof maker === "function" ? maker.name : "";
			if (Symbol.asyncIterator in value && name !== "ReadableStream") return "async iterable";
			return name === "" || name === "Object" ? "object" : name;
		}
		default:
			return typeof value;
	}
}
