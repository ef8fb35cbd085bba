/** Reads and writes `skein.lock`, which has the contracts that callers of this project may rely on. */

import { existsSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { decodeText, SkeinError, withoutStack } from "@skein/kernel";
import { contractOf } from "../contract/contract-of.js";
import type { SignatureModel, TypeModel } from "../types/type-model.js";
import { memberName, parseTypeText, typeLine } from "../types/type-text.js";

export interface LockedContract {
	/** 16 hex digits. */
	readonly hash: string;
	readonly signature: SignatureModel;
}

export interface LockedFunction {
	readonly id: string;
	readonly contract: LockedContract;
	/** Earlier contracts that fit the present one in at least one direction, the latest first. */
	readonly earlier: readonly LockedContract[];
}

export interface Lock {
	/** Sorted by id. */
	readonly functions: readonly LockedFunction[];
}

/** How many earlier contracts are retained for a function. Programs that are older than that are refused. */
export const MAX_EARLIER = 8;

/** The lock of a project is next to its `tsconfig.json`. */
export const lockFileOf = (config: string): string => join(dirname(resolve(config)), "skein.lock");

/** Undefined if the project has none. @throws SKEIN_CONTRACT_LOCK */
export function readLockOf(config: string): Lock | undefined {
	const file = lockFileOf(config);
	return existsSync(file) ? parseLock(decodeText(readFileSync(file)), file) : undefined;
}

const MAX_LINE_WIDTH = 100;
const HEAD = [
	"skein.lock 1",
	"# What callers may rely on. `skein check` holds the code against it, `skein check --accept` writes it.",
];

/**
 * Writes a lock as text. Each function has its own block of lines, so that a change of a function is a change of its
 * lines.
 * @throws SKEIN_CONTRACT_LOCK if the text could not be read back
 */
export function formatLock({ functions }: Lock): string {
	for (const one of functions) {
		try {
			parseLock(lockText([one]), "skein.lock");
		} catch (cause) {
			const message = `${one.id} cannot be recorded, because skein.lock could not be read with its id and types; give it simpler ones`;
			throw withoutStack(new SkeinError("SKEIN_CONTRACT_LOCK", message, { cause }));
		}
	}
	return lockText(functions);
}

function lockText(functions: readonly LockedFunction[]): string {
	const lines = [...HEAD, ""];
	for (const { id, contract, earlier } of functions) {
		lines.push(`function ${id}`, ...contractLines("contract", contract));
		for (const one of earlier) lines.push(...contractLines("earlier", one));
		lines.push("");
	}
	return `${[...lines, `end ${functions.length}`].join("\n")}\n`;
}

function contractLines(word: string, { hash, signature }: LockedContract): string[] {
	return [`  ${word} ${hash}`, ...typeLines("takes", signature.parameters), ...typeLines("gives", signature.result)];
}

const typeLines = (word: string, type: TypeModel): string[] =>
	`${word} ${wrapped(type, 4)}`.split("\n").map((line) => `    ${line}`);

/** Written on one line if it fits, and otherwise with one line for each member. */
function wrapped(type: TypeModel, indent: number): string {
	const text = typeLine(type);
	if (text.length + indent <= MAX_LINE_WIDTH) return text;
	const step = " ".repeat(indent - 2);
	const inner = (one: TypeModel): string => wrapped(one, indent + 2);
	switch (type.kind) {
		case "object": {
			const members = type.members.map(
				(one) => `${memberName(one.name)}${one.optional ? "?" : ""}: ${inner(one.type)}`,
			);
			const index = type.index === undefined ? [] : [`[key: string]: ${inner(type.index)}`];
			return `{\n${[...members, ...index].map((line) => `${step}${line}`).join("\n")}\n${step.slice(2)}}`;
		}
		case "tuple": {
			const items = type.items.map((one) => {
				const item = inner(one.type);
				if (!one.optional) return item;
				return one.type.kind === "union" ? `(${item})?` : `${item}?`;
			});
			const rest = type.rest === undefined ? [] : [`...Array<${inner(type.rest)}>`];
			return `[\n${[...items, ...rest].map((line) => `${step}${line},`).join("\n")}\n${step.slice(2)}]`;
		}
		case "array":
			return `Array<${wrapped(type.item, indent)}>`;
		case "union":
			return type.of.map((one) => wrapped(one, indent)).join(" | ");
		case "recursive":
			return `Recursive<${wrapped(type.of, indent)}>`;
		default:
			return text;
	}
}

const FIRST_LINE = /^skein\.lock (\d+)$/;

interface Line {
	readonly number: number;
	readonly indent: number;
	readonly text: string;
}

/**
 * Reads a lock. If it was edited by hand or truncated, the error names file, line and remedy.
 * @throws SKEIN_CONTRACT_LOCK
 */
export function parseLock(text: string, file: string): Lock {
	return new LockReader(text, file).read();
}

class LockReader {
	readonly #file: string;
	readonly #lines: readonly Line[];
	#at = 0;

	constructor(text: string, file: string) {
		this.#file = file;
		this.#lines = text
			.split(/\r?\n/)
			.map((line, at) => ({ number: at + 1, indent: /^ */.exec(line)![0].length, text: line.trim() }))
			.filter((line) => line.text !== "" && !line.text.startsWith("#"));
	}

	read(): Lock {
		const version = FIRST_LINE.exec(this.#next("the line `skein.lock 1`").text)?.[1];
		if (version === undefined) throw this.#refuse("it does not begin with `skein.lock 1`");
		if (version !== "1") throw this.#refuse(`it has version ${version}, and this skein reads version 1; update skein`);
		const functions: LockedFunction[] = [];
		for (;;) {
			const line = this.#next("`function …` or `end …`");
			const id = /^function (.+)$/.exec(line.text)?.[1];
			if (id !== undefined) {
				functions.push(this.#function(id));
				continue;
			}
			const count = /^end (\d+)$/.exec(line.text)?.[1];
			if (count === undefined) throw this.#refuse(`\`${line.text}\` is neither \`function …\` nor \`end …\``);
			if (Number(count) !== functions.length)
				throw this.#refuse(`it declares ${count} functions but contains ${functions.length}`);
			return { functions };
		}
	}

	#function(id: string): LockedFunction {
		const contract = this.#contract("contract");
		const earlier: LockedContract[] = [];
		while (this.#lines[this.#at]?.text.startsWith("earlier ")) earlier.push(this.#contract("earlier"));
		return { id, contract, earlier };
	}

	#contract(word: string): LockedContract {
		const line = this.#next(`\`${word} …\``);
		const hash = new RegExp(`^${word} ([0-9a-f]{16})$`).exec(line.text)?.[1];
		if (hash === undefined) throw this.#refuse(`\`${line.text}\` is not \`${word}\` and 16 hex digits`);
		const parameters = this.#type("takes");
		const result = this.#type("gives");
		if (parameters.kind !== "tuple") throw this.#refuse("`takes` is not a list of types in brackets");
		const contract = contractOf({ parameters, result });
		if (contract.hash !== hash)
			throw this.#refuse(`the types do not have the contract ${hash}, but ${contract.hash}`, line);
		return { hash, signature: contract.signature };
	}

	/** Reads a word and a type. The type continues in the lines that are indented further or close it. */
	#type(word: string): TypeModel {
		const first = this.#next(`\`${word} …\``);
		if (!first.text.startsWith(`${word} `)) throw this.#refuse(`\`${first.text}\` does not begin with \`${word}\``);
		const text = [first.text.slice(word.length + 1)];
		for (let line = this.#lines[this.#at]; line !== undefined; line = this.#lines[this.#at]) {
			if (line.indent < first.indent || /^(?:takes|gives|earlier|contract) /.test(line.text)) break;
			text.push(line.text);
			this.#at++;
		}
		const type = parseTypeText(text.join("\n"));
		if (type === undefined) throw this.#refuse(`\`${text.join(" ")}\` is not a type`, first);
		return type;
	}

	#next(expected: string): Line {
		const line = this.#lines[this.#at++];
		if (line === undefined) throw this.#refuse(`it ends where ${expected} was expected`);
		return line;
	}

	#refuse(what: string, line = this.#lines[Math.min(this.#at, this.#lines.length) - 1]): SkeinError {
		const position = `${this.#file}:${line?.number ?? 1}`;
		return withoutStack(
			new SkeinError(
				"SKEIN_CONTRACT_LOCK",
				`${position}: ${what}; the lock file was edited by hand, merged badly or truncated. Restore it from version control, or regenerate it with \`skein check --accept\``,
				{ details: positionOf(line, this.#file) },
			),
		);
	}
}

/** The position in the same form as in the errors of the macro, with the text of the line. */
const positionOf = (line: Line | undefined, file: string): Readonly<Record<string, unknown>> => ({
	file,
	line: line?.number ?? 1,
	column: (line?.indent ?? 0) + 1,
	length: line?.text.length ?? 0,
});
