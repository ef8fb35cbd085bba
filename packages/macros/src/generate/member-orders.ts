/**
 * The order of object keys in generated code. There is one variable for all object types whose members have the same
 * names. The encoder and the decoder each have their own variables.
 *
 * O1  Which types share a variable depends only on names and not on the order in a source, because both ends must agree
 *     on it.
 */
import type { ObjectModel } from "../types/type-model.js";
import type { CodeWriter } from "./code-writer.js";

interface OrderInCode {
	readonly variable: string;
	/** The names in the order of the source where they first occur. This is the expected order. */
	readonly declared: readonly string[];
}

/** Starts a function whose code is `body` by numbering its message, if the code uses that number. */
export const numberMessage = (body: string): string => (/\bm\b/.test(body) ? "const m = ++message;" : "");

export class MemberOrders {
	readonly #prefix: string;
	readonly #known = new Map<string, OrderInCode>();

	constructor(prefix: string) {
		this.#prefix = prefix;
	}

	/** Undefined if only one order is possible. */
	of({ members, declared }: ObjectModel): OrderInCode | undefined {
		if (members.length < 2) return undefined;
		const sorted = members.map(({ name }) => name);
		const names = JSON.stringify(sorted);
		const known = this.#known.get(names) ?? {
			variable: `${this.#prefix}${this.#known.size}`,
			declared: declared ?? sorted,
		};
		this.#known.set(names, known);
		return known;
	}

	/** The declarations of the variables. */
	text(): string[] {
		return [...this.#known].map(
			([names, { variable, declared }]) => `const ${variable} = k.orderOf(${names}, ${JSON.stringify(declared)});`,
		);
	}
}

export interface DecodedMembers {
	/** The name of the variable for the object. */
	readonly name: string;
	/** The variable with the order that was sent. Undefined if only one order is possible. */
	readonly sent: string | undefined;
	/** The names in the order of the source, if the object has all of them. Undefined if some may be missing. */
	readonly declared: readonly string[] | undefined;
	/** The values by the names of their members. */
	readonly values: ReadonlyMap<string, string>;
	/** For each member, code that sets it. */
	readonly setters: readonly string[];
}

/** Writes code that creates an object from its decoded members, with the keys in the order in which they were sent. */
export function emitMembers(code: CodeWriter, { name, sent, declared, values, setters }: DecodedMembers): void {
	if (sent !== undefined && declared !== undefined) {
		const members = declared.map((member) => `${JSON.stringify(member)}: ${values.get(member)}`).join(", ");
		code.line(`let ${name}; if (${sent} === undefined) ${name} = { ${members} };`);
		code.line(`else { ${name} = { ...${sent} };`, ...setters, "}");
		return;
	}
	code.line(`const ${name} = {};`);
	if (sent === undefined) {
		code.line(...setters);
		return;
	}
	const i = code.fresh("i");
	code.line(`for (let ${i} = 0; ${i} < ${setters.length}; ${i}++) switch (${sent}[${i}]) {`);
	code.line(...setters.map((set, at) => `case ${at}: ${set} break;`), "}");
}
