/** The state of the code generators: the emitted lines, and the recursive types around a type. */
import type { TypeModel } from "../types/type-model.js";

/** Collects lines of generated code, and makes names that are not in use. */
export class CodeWriter {
	readonly #lines: string[] = [];
	readonly #names: { count: number };

	constructor(names: { count: number } = { count: 0 }) {
		this.#names = names;
	}

	line(...lines: readonly string[]): void {
		this.#lines.push(...lines);
	}

	/** A name that is new in all code that shares this counter. */
	fresh(prefix: string): string {
		return `${prefix}${this.#names.count++}`;
	}

	text(): string {
		return this.#lines.join("\n");
	}
}

export type Recursive = Extract<TypeModel, { kind: "recursive" }>;

/**
 * Remembers which recursive types are around a type, so that `self` can be resolved.
 * The recursive types around a type, the innermost first.
 */
export type Scope = readonly Recursive[];

export interface Scoped {
	readonly type: TypeModel;
	readonly scope: Scope;
}

/** The type that `recursive` or `self` stands for, with the recursive types around it. */
export function resolve({ type, scope }: Scoped): Scoped {
	if (type.kind === "recursive") return resolve({ type: type.of, scope: [type, ...scope] });
	if (type.kind !== "self") return { type, scope };
	const target = scope[type.up];
	if (target === undefined) return { type: { kind: "any", why: "a reference to nothing" }, scope: [] };
	return { type: target.of, scope: scope.slice(type.up) };
}

/** The recursive type that is referred to, with the recursive types around it. */
export function target({ type, scope }: Scoped): { readonly of: Recursive; readonly scope: Scope } | undefined {
	if (type.kind === "recursive") return { of: type, scope };
	if (type.kind !== "self") return undefined;
	const found = scope[type.up];
	return found === undefined ? undefined : { of: found, scope: scope.slice(type.up + 1) };
}
