/**
 * The configuration files that threads import, too, because they may define what tasks need: kinds of values, sources of
 * files, verbs, or the instances of `context`. Threads import them only in a process where something was defined.
 */
import { globalSlot } from "@skein/kernel";

interface Extensions {
	isDefined: boolean;
	readonly files: Set<string>;
}

const extensions: Extensions = globalSlot("skein.extensions", () => ({ isDefined: false, files: new Set() }));

/** Each `define…` of `skein/extend` calls this, and so does a configuration with `context`. */
export function noteDefinition(): void {
	extensions.isDefined = true;
}

/** @param url a configuration file that was imported */
export function noteConfigFile(url: string): void {
	extensions.files.add(url);
}

export const filesForThreads = (): readonly string[] => (extensions.isDefined ? [...extensions.files] : []);
