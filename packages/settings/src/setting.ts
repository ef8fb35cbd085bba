/**
 * One row of the table of settings, and what the table gives: the type of the configuration, the check of what a user wrote,
 * and its values with defaults. The comment above a row is its meaning, which editors and docs/SETTINGS.md show.
 */
import { isRecord, nearestName, SkeinError } from "@skein/kernel";

/** `Input` is what a user may write, and `Value` what the code gets. */
export interface Setting<Input = unknown, Value = unknown> {
	/** In words, which values it accepts. */
	readonly wants: string;
	/** Whether the value has the right type. Its limits are checked when it is resolved. */
	fits(value: unknown): boolean;
	/**
	 * Parses the value, and checks its limits. The result is undefined if it stands for none.
	 * @throws SKEIN_CONFIG_INVALID
	 */
	resolve(written: Input, source: string, key: string): Value;
	/**
	 * Parses the string values of a variable or a flag. The result is absent if only code can give the value.
	 * @throws SKEIN_CONFIG_INVALID
	 */
	readonly read?: ((strings: readonly string[], source: string, key: string) => Input) | undefined;
	/** Divides the string of a variable into those that are read. The result is absent if it is one. */
	readonly split?: (text: string) => readonly string[];
	/** Whether the string of a flag is divided, too, because no item can contain what is between them. */
	readonly splitsFlags?: boolean;
	/** Makes paths absolute that are relative to the configuration file. */
	anchor?(written: Input, anchor: (path: string) => string): Input;
	readonly default?: Input | undefined;
	/** What the value must be besides its type, such as `1 or more`. */
	readonly limits?: string;
	/** The flag of commands that take this setting, and its help. */
	readonly flag?: readonly [name: string, help: string];
	/** The variable, if it is not named after the key. */
	readonly variable?: string;
	/** It is true if no message may show the value. */
	readonly isSecret?: boolean;
}

export interface Table {
	readonly [key: string]: Setting | Table;
}

/** What a user may write for a table. Three levels are written out, because editors then show them without names of ours. */
export type SettingInput<T> = {
	readonly [K in keyof T]?: T[K] extends Setting<infer W>
		? W
		: {
				readonly [L in keyof T[K]]?: T[K][L] extends Setting<infer W>
					? W
					: { readonly [M in keyof T[K][L]]?: T[K][L][M] extends Setting<infer W> ? W : never };
			};
};

type ValueOf<T> = T extends Setting<infer _, infer V> ? V : Values<T>;
type IsOptional<T> =
	T extends Setting<infer _, infer V>
		? undefined extends V
			? true
			: false
		: Partial<Values<T>> extends Values<T>
			? true
			: false;
/** What the code gets for a table: what is written or has a default. A part with none of both is absent. */
export type Values<T> = {
	readonly [K in keyof T as IsOptional<T[K]> extends true ? never : K]: ValueOf<T[K]>;
} & { readonly [K in keyof T as IsOptional<T[K]> extends true ? K : never]?: Exclude<ValueOf<T[K]>, undefined> };

type Path = readonly string[];

export const isSetting = (part: Setting | Table): part is Setting => typeof part.fits === "function";

/** All settings of a table with their paths. */
export const settingsOf = (table: Table, path: Path = []): readonly (readonly [path: Path, setting: Setting])[] =>
	Object.entries(table).flatMap(([key, part]) =>
		isSetting(part) ? [[[...path, key], part] as const] : settingsOf(part, [...path, key]),
	);

export const valueAt = (config: unknown, path: Path): unknown =>
	path.reduce((value, key) => (value as Record<string, unknown> | undefined)?.[key], config);

export function setAt(config: object, path: Path, value: unknown): void {
	let place = config as Record<string, unknown>;
	for (const key of path.slice(0, -1)) {
		place[key] ??= {};
		place = place[key] as Record<string, unknown>;
	}
	place[path.at(-1)!] = value;
}

/** `limits.maxFrame` has the variable `SKEIN_LIMITS_MAX_FRAME`. */
export const variableOf = (path: Path, { variable }: Setting): string =>
	variable ?? `SKEIN_${path.map((key) => key.replace(/[A-Z]/g, "_$&").toUpperCase()).join("_")}`;

/** @throws SKEIN_CONFIG_UNKNOWN_KEY, SKEIN_CONFIG_INVALID */
export function checkShape(value: unknown, table: Table, source: string, path = ""): void {
	if (!isRecord(value)) throw invalid(source, path || "the configuration", "an object", value);
	for (const [key, part] of Object.entries(value)) {
		const here = path === "" ? key : `${path}.${key}`;
		const wanted = Object.hasOwn(table, key) ? table[key] : undefined;
		if (wanted === undefined) throw unknownKey(source, here, key, Object.keys(table));
		if (part === undefined) continue;
		if (isSetting(wanted)) checkType(part, wanted, source, here);
		else checkShape(part, wanted, source, here);
	}
}

/** @throws SKEIN_CONFIG_INVALID */
export function checkType(value: unknown, setting: Setting, source: string, key: string): void {
	if (!setting.fits(value)) throw invalid(source, key, setting.wants, setting.isSecret ? HIDDEN : value);
}

/** Parses what was written, checks its limits, and adds defaults. The types were checked before. @throws SKEIN_CONFIG_INVALID */
export const valuesOf = <T extends object>(
	table: T,
	written: object | undefined,
	source: string,
	path = "",
): Values<T> => parse(table as unknown as Table, written, source, path) as Values<T>;

function parse(table: Table, written: object | undefined, source: string, path: string): object {
	const values = Object.entries(table).map(([key, part]): [string, unknown] => {
		const here = path === "" ? key : `${path}.${key}`;
		const given = (written as Record<string, unknown> | undefined)?.[key];
		if (!isSetting(part)) {
			const inside = parse(part, given as object | undefined, source, here);
			return [key, given === undefined && Object.keys(inside).length === 0 ? undefined : inside];
		}
		const value = given ?? part.default;
		return [key, value === undefined ? undefined : part.resolve(value, source, here)];
	});
	return Object.fromEntries(values.filter(([, value]) => value !== undefined));
}

function unknownKey(source: string, here: string, key: string, known: readonly string[]): SkeinError {
	const nearest = nearestName(key, known);
	const hint = nearest === undefined ? `; known keys are ${known.join(", ")}` : `; did you mean "${nearest}"?`;
	return new SkeinError("SKEIN_CONFIG_UNKNOWN_KEY", `${source}: unknown key "${here}"${hint}`, {
		details: { key: here, nearest },
	});
}

/** Replaces a value that messages must not show. */
export const HIDDEN = Symbol("hidden");

export function invalid(source: string, here: string, wants: string, value: unknown): SkeinError {
	const shown = value === HIDDEN ? "a value that is not shown" : (JSON.stringify(value) ?? String(value));
	return new SkeinError("SKEIN_CONFIG_INVALID", `${source}: ${here} must be ${wants}, got ${shown}`, {
		details: value === HIDDEN ? { key: here } : { key: here, value },
	});
}
