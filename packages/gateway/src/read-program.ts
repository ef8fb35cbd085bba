/** Compares what the settings expose with what the program has, and starts to read the types of it. */
import { errorMessage, nearestName, SkeinError } from "@skein/kernel";
import type { ManifestFunction } from "@skein/macros/types";
import type { GatewaySettings } from "@skein/runtime/config";
import { exposedIds } from "./exposed-functions.js";
import { findManifestTypes, findTypes, isComplete, readAnnotatedTypes, type TypedFunction } from "./find-types.js";

type Types = Promise<readonly ManifestFunction[]>;

export interface Program {
	/** The modules from which the compiler starts. */
	readonly files: readonly string[];
	/** With the classes and methods of actors. */
	readonly functions: readonly TypedFunction[];
}

export interface ProgramTypes {
	/** The ids of the functions, without actors. */
	readonly known: readonly string[];
	readonly types: Types;
	/** Never rejects, and leaves out the methods whose types are unknown. */
	readonly methodTypes: Types;
}

/** @throws SKEIN_CONFIG_INVALID if `gateway.actors` names a class that the program does not have */
export function readProgram(
	{ files, functions }: Program,
	{ actors, expose, authorize, keys }: GatewaySettings,
	warn: (message: string) => void,
): ProgramTypes {
	const ids = functions.map(({ id }) => id);
	const classes = new Set(ids.filter((id) => id.includes("#")).map((id) => id.slice(0, id.lastIndexOf("#"))));
	const methods = Object.entries(actors).flatMap(([actor, names]) => {
		const module = functions.find(({ id }) => id === actor)?.module;
		if (module === undefined) throw unknownClass(actor, [...classes]);
		return names.map((name) => ({ id: `${actor}#${name}`, module }));
	});
	const known = ids.filter((id) => !id.includes("#") && !classes.has(id) && !Object.hasOwn(actors, id));
	const exposed = new Set(exposedIds(known, expose));
	const called = functions.filter(({ id }) => exposed.has(id));
	if (called.length > 0 && authorize !== undefined && keys === undefined)
		warn("gateway.authorize does not protect the functions in gateway.expose; only gateway.keys does");
	const types = findTypes(files, called);
	types.catch((error: unknown) => warn(errorMessage(error)));
	const methodTypes = findMethodTypes({ files, functions }, methods, types).then(
		({ found, failure }) => {
			for (const { id } of methods) if (!has(found, id)) warn(explainMissing(id, ids, failure));
			return found;
		},
		(error: unknown) => {
			warn(`the types of the actors could not be read: ${errorMessage(error)}`);
			return [];
		},
	);
	return { known, types, methodTypes };
}

const has = (types: Awaited<Types>, id: string): boolean => types.some((one) => one.id === id);

/** The compiler takes seconds and may not be installed, so annotations are used where they say enough. */
async function findMethodTypes(
	{ files, functions }: Program,
	methods: readonly TypedFunction[],
	ofFunctions: Types,
): Promise<{ found: Awaited<Types>; failure?: string }> {
	if (methods.length === 0) return { found: [] };
	// The others are inherited or misspelt, and a misspelt name must not disqualify the manifest.
	const declared = methods.filter(({ id }) => functions.some((one) => one.id === id));
	const built = findManifestTypes(files, methods) ?? (declared[0] && findManifestTypes(files, declared));
	if (built !== undefined) return { found: built };
	const covers = (types: Awaited<Types>): boolean => methods.every(({ id }) => has(types, id));
	const annotated = readAnnotatedTypes(methods).filter(isComplete);
	if (covers(annotated.filter(({ types }) => !/\bunknown\b/.test(types!.result)))) return { found: annotated };
	try {
		const compiled = await ofFunctions;
		return { found: covers(compiled) ? compiled : await findTypes(files, methods) };
	} catch (error) {
		return { found: annotated, failure: errorMessage(error) };
	}
}

function explainMissing(id: string, ids: readonly string[], failure: string | undefined): string {
	const why = failure === undefined ? "" : ` (${failure})`;
	if (ids.includes(id)) return `${id} cannot be called, because the types of its parameters are not known${why}`;
	const nearest = nearestName(id, ids);
	const hint = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
	return `gateway.actors names ${id}, but no such public method with known types was found${why}${hint}`;
}

function unknownClass(actor: string, classes: readonly string[]): SkeinError {
	const hint = classes.length === 0 ? "" : ` Its classes are ${classes.join(", ")}.`;
	return new SkeinError(
		"SKEIN_CONFIG_INVALID",
		`gateway.actors names "${actor}", but the program has no such actor class.${hint} The module of the class must be imported, or named by \`entry\`. Without Skein's source transform (skein run, node --import skein/register, or skein/vitest), actor() needs the options \`id\` and \`module\`.`,
	);
}
