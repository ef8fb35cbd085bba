/**
 * Copies the options that commander has parsed on the main thread. A thread cannot parse them itself: that would call the
 * handlers of commands, and options may be declared in statements that it skips. `thread/adopt-commands.ts` is the thread's side.
 */
import { isDeepStrictEqual } from "node:util";
import {
	type Command,
	type CommandCopy,
	describeCommand,
	findCommanderFile,
	isParsed,
	requireCommander,
} from "../command-copy.js";

const SLOT = "skein.instances";

/** Undefined if nothing is parsed yet, or a value would not stay the same. It collects garbage, so call it only if it is needed. */
export function copyParsedCommands(): CommandCopy[] | undefined {
	try {
		const copies = findLoadedFiles().flatMap((file) =>
			findInstances(requireCommander(file).Command.prototype).map((command) => ({
				...describeCommand(command, file),
				values: isParsed(command) ? { own: command.opts(), all: command.optsWithGlobals?.() } : undefined,
			})),
		);
		const clones = structuredClone(copies);
		return copies.some(({ values }) => values !== undefined) && isDeepStrictEqual(clones, copies) ? clones : undefined;
	} catch {
		// A value cannot be cloned, or Node.js has no inspector. The caller warns that functions see no flags.
		return undefined;
	}
}

/** One file for each copy of commander. Node.js has no list of the loaded ES modules, but a debugger receives every script when it is enabled. */
function findLoadedFiles(): string[] {
	const files = new Set<string>();
	const session = new (process.getBuiltinModule("node:inspector").Session)();
	session.connect();
	try {
		session.on("Debugger.scriptParsed", ({ params }) => {
			const file = findCommanderFile(params.url);
			if (file !== undefined) files.add(file);
		});
		session.post("Debugger.enable");
	} finally {
		session.disconnect();
	}
	return [...files];
}

/** Commander keeps no list of its commands, and they may have been created before Skein was loaded. */
function findInstances(prototype: object): Command[] {
	const slot = { prototype, found: [] as Command[] };
	const path = `globalThis[Symbol.for("${SLOT}")]`;
	const session = new (process.getBuiltinModule("node:inspector").Session)();
	session.connect();
	Reflect.set(globalThis, Symbol.for(SLOT), slot);
	try {
		// A session that inspects its own thread responds synchronously.
		session.post("Runtime.evaluate", { expression: `${path}.prototype` }, (_, evaluated) => {
			session.post("Runtime.queryObjects", { prototypeObjectId: evaluated?.result.objectId ?? "" }, (_, queried) => {
				const functionDeclaration = `function () { ${path}.found = this; }`;
				session.post("Runtime.callFunctionOn", { objectId: queried?.objects.objectId, functionDeclaration });
			});
		});
	} finally {
		Reflect.deleteProperty(globalThis, Symbol.for(SLOT));
		session.disconnect();
	}
	// The prototypes of subclasses are found, too.
	return slot.found.filter(({ rawArgs }) => Array.isArray(rawArgs));
}
