/**
 * This file parses the label selectors of Kubernetes, with the peculiarities of their grammar, and tests labels with
 * them.
 */
import type { Labels, NodeRequirement } from "@skein/kernel";
import { describeProblem, invalidInput } from "../problem.js";
import { compileRequirement, isLabelKey, NOT_A_LABEL_KEY, requirementProblems } from "./requirement.js";

/** Requirements that must all be met. An empty list matches everything. */
export type LabelSelector = readonly NodeRequirement[];

const OPERATORS: Readonly<Record<string, NodeRequirement["operator"]>> = {
	in: "In",
	notin: "NotIn",
	"=": "In",
	"==": "In",
	"!=": "NotIn",
	">": "Gt",
	"<": "Lt",
};

/**
 * Parses a Kubernetes label selector into requirements, sorted by key, with sorted and unique values. `=` and `==`
 * become `In` with one value, and `!=` becomes `NotIn`. A missing value is the empty string.
 *
 * @throws SKEIN_SCHEDULER_INVALID
 * @example parseSelector("zone in (a,b),!gpu,disk=ssd")
 */
export function parseSelector(text: string): LabelSelector {
	const reader = new SelectorReader(text);
	const requirements: NodeRequirement[] = [];
	if (reader.next().kind === "end") return requirements;
	do requirements.push(reader.readRequirement());
	while (reader.skip(","));
	if (reader.next().kind !== "end") throw reader.unexpected("',' or the end");
	return requirements.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0));
}

class SelectorReader {
	readonly #text: string;
	readonly #tokens: readonly SelectorToken[];
	#at = 0;

	constructor(text: string) {
		this.#text = text;
		this.#tokens = readTokens(String(text));
	}

	next(): SelectorToken {
		return this.#tokens[this.#at]!;
	}

	skip(symbol: string): boolean {
		if (!this.#sees(symbol)) return false;
		this.#at += 1;
		return true;
	}

	unexpected(wanted: string): Error {
		const { kind, text } = this.next();
		return this.#refuse(
			`is not a label selector: found ${kind === "end" ? "the end" : `'${text}'`}, expected ${wanted}`,
		);
	}

	readRequirement(): NodeRequirement {
		const absent = this.skip("!");
		const key = this.#readName("a label key");
		if (!isLabelKey(key)) throw this.#refuse(`is not a label selector: '${key}' ${NOT_A_LABEL_KEY}`);
		if (absent) return { key, operator: "DoesNotExist" };
		if (this.next().kind === "end" || this.#sees(",")) return { key, operator: "Exists" };
		const word = this.next().text;
		const operator = Object.hasOwn(OPERATORS, word) ? OPERATORS[word] : undefined;
		if (operator === undefined) throw this.unexpected("in, notin, =, ==, !=, > or <");
		this.#at += 1;
		const values = word === "in" || word === "notin" ? this.#readValues() : [this.#readExactValue()];
		return this.#checked({ key, operator, values });
	}

	#checked(requirement: NodeRequirement): NodeRequirement {
		const [problem] = requirementProblems(requirement);
		if (problem === undefined) return requirement;
		throw this.#refuse(`is not a label selector: ${requirement.key}: ${describeProblem(problem)}`);
	}

	#readExactValue(): string {
		return this.next().kind === "end" || this.#sees(",") ? "" : this.#readName("a value");
	}

	/**
	 * A missing value counts as the empty string: `()`, `(,a)`, `(a,)` and `(a,,b)`. As in Kubernetes, `(a,,)` cannot be
	 * parsed.
	 */
	#readValues(): string[] {
		if (!this.skip("(")) throw this.unexpected("'('");
		const values = new Set<string>();
		if (this.skip(")")) return [""];
		for (;;) {
			if (this.skip(",")) {
				if (values.size === 0 || this.#sees(")") || this.#sees(",")) values.add("");
				if (this.skip(")")) break;
				this.skip(",");
			} else {
				values.add(this.#readName("a value or ','"));
				if (this.skip(")")) break;
				if (!this.#sees(",")) throw this.unexpected("',' or ')'");
			}
		}
		return [...values].sort();
	}

	#readName(wanted: string): string {
		const { kind, text } = this.next();
		if (kind !== "name") throw this.unexpected(wanted);
		this.#at += 1;
		return text;
	}

	#sees(symbol: string): boolean {
		const { kind, text } = this.next();
		return kind === "symbol" && text === symbol;
	}

	#refuse(why: string): Error {
		return invalidInput({ field: "selector", value: this.#text, why });
	}
}

interface SelectorToken {
	readonly kind: "name" | "symbol" | "end";
	readonly text: string;
}

const TOKEN = /[ \t\r\n]*(?:([=!]=|[=!(),<>])|([^=!(),<> \t\r\n]+))/y;

/**
 * Splits a selector string into tokens: names and the symbols `= == != > < ! ( ) ,`.
 * The last token is always an `end` token, so that a reader may look one token ahead without a check.
 */
function readTokens(text: string): SelectorToken[] {
	const tokens: SelectorToken[] = [];
	TOKEN.lastIndex = 0;
	for (let match = TOKEN.exec(text); match !== null; match = TOKEN.exec(text)) {
		tokens.push(match[1] === undefined ? { kind: "name", text: match[2]! } : { kind: "symbol", text: match[1] });
	}
	tokens.push({ kind: "end", text: "" });
	return tokens;
}

/**
 * Says whether labels meet every requirement of a selector.
 * An empty selector matches everything. An invalid requirement matches nothing.
 *
 * @example matchesLabels({ zone: "eu-1" }, "zone in (eu-1,eu-2),!gpu") // true
 * @throws SKEIN_SCHEDULER_INVALID if the selector is a string that cannot be parsed
 */
export function matchesLabels(labels: Labels, selector: LabelSelector | string): boolean {
	const requirements = typeof selector === "string" ? parseSelector(selector) : selector;
	return requirements.every(
		(requirement) => requirementProblems(requirement).length === 0 && compileRequirement(requirement)(labels),
	);
}
