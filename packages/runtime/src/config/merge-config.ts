/** Merges configurations. Later ones replace earlier ones key by key, and lists and maps are replaced as a whole. */

import { isRecord } from "@skein/kernel";
import { isSetting, type Table } from "@skein/settings";
import { settings } from "./own-settings.js";
import type { SkeinConfig } from "./skein-config.js";

export const mergeConfig = (...layers: readonly SkeinConfig[]): SkeinConfig =>
	layers.map(inFull).reduce<object>((merged, layer) => merge(merged, layer, settings), {});

/** `logs: "json"` is short for its form alone. */
export const inFull = (config: SkeinConfig): SkeinConfig =>
	typeof config?.logs === "string" ? { ...config, logs: { form: config.logs } } : config;

function merge(earlier: unknown, later: object, table: Table): object {
	const merged: Record<string, unknown> = isRecord(earlier) ? { ...earlier } : {};
	for (const [key, given] of Object.entries(later)) {
		if (given === undefined) continue;
		const part = Object.hasOwn(table, key) ? table[key] : undefined;
		const isSection = part !== undefined && !isSetting(part) && isRecord(given);
		merged[key] = isSection ? merge(merged[key], given, part) : given;
	}
	return merged;
}
