/**
 * Decides which generated codecs get a module of their own, so that the modules with the same types need no copies.
 *
 * S1  such a module has one codec and imports nothing. So a thread loads only the codecs of the modules that it imports,
 *     and no cycle of imports can keep a codec from being ready.
 * S2  its name is a hash of its text. So a module of an earlier build never gets another codec than its own.
 * S3  a codec that only one module uses stays in that module, because each file makes the start of a thread longer.
 */
import { createHash } from "node:crypto";
import type { ProjectFile } from "../project/describe-project.js";
import type { GeneratedTypes } from "./emit-registrations.js";

export interface CodecModule {
	/** The path without an extension, from a directory that the caller chooses. */
	readonly name: string;
	/** This is the source text of the module, which exports `codec`. */
	readonly text: string;
}

export const CODEC_DIRECTORY = "skein-codecs";

/** Returns the modules for the codecs that several of these files use, by the source text of each codec. */
export function shareCodecs(
	files: readonly ProjectFile[],
	types: ReadonlyMap<string, GeneratedTypes>,
	isScript = false,
): Map<string, CodecModule> {
	const seen = new Set<string>();
	const shared = new Map<string, CodecModule>();
	for (const { functions } of files) {
		for (const codec of new Set(functions.flatMap(({ id }) => types.get(id)?.codec ?? []))) {
			if (seen.has(codec) && !shared.has(codec)) shared.set(codec, codecModule(codec, isScript));
			seen.add(codec);
		}
	}
	return shared;
}

export function codecModule(codec: string, isScript = false): CodecModule {
	const text = `${isScript ? '"use strict";\nexports.codec' : "export const codec"} = ${codec};\n`;
	return { name: `${CODEC_DIRECTORY}/${createHash("sha256").update(text).digest("hex").slice(0, 16)}`, text };
}
