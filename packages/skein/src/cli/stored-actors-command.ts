/** `skein actors show`, `export`, `import` and `delete` work on the actor store itself, so they need no running node. */
import { once } from "node:events";
import { createReadStream, existsSync } from "node:fs";
import { DEFAULT_STORE, deleteActor, exportActors, importActors, openStore, showActor } from "@skein/actors/stored";
import { KeepAlive, type StateStore, splitLines, withoutLogin } from "@skein/kernel";
import { loadConfig } from "@skein/runtime/config";
import { reportIgnored } from "./ignored-arguments.js";
import { configFlags, type FlagValues, noFile, parseFlags, UsageError, unknownArgument } from "./parse-flags.js";
import { exitOnOutputError } from "./standard-output.js";
import { print, printError, printJsonWithNotes, printValue } from "./terminal.js";

const FLAGS = {
	...configFlags(),
	store: { type: "string", help: "the address of the store; default: actors.store, or file:./.skein/state" },
	namespace: { type: "string", help: "default: actors.namespace" },
	replace: { type: "boolean", help: "import: overwrite states and reminders that the store has" },
	json: { type: "boolean", help: "show: print JSON" },
} as const;

const USAGE = `usage: skein actors <command> [options]

  show <class> <key>        print the stored states and reminders of a keyed actor
  export [<class> [<key>]]  write states, event logs and reminders to stdout
  import <file>             read an export; - is stdin
  delete <class> <key>      delete all that is stored of an actor

<class> is an id, such as my-app/Cart. Put -- before a key that starts with a dash.`;

interface Request {
	readonly store: StateStore;
	/** Names the store in messages. */
	readonly address: string;
	readonly words: readonly string[];
	readonly flags: FlagValues;
}

interface Verb {
	/** The allowed numbers of arguments. */
	readonly words: readonly number[];
	/** The flags that only this command has. */
	readonly flags?: readonly string[];
	/** Resolves with the exit code. */
	run(request: Request): Promise<number>;
}

const VERBS: Readonly<Record<string, Verb>> = {
	show: {
		words: [2],
		flags: ["json"],
		async run(request) {
			const shown = await showActor(request.store, identityIn(request));
			if (shown === undefined) return reportMissing(request);
			if (request.flags.json === true) printJsonWithNotes(shown, 2);
			else printValue(shown);
			return 0;
		},
	},
	export: {
		words: [0, 1, 2],
		async run(request) {
			exitOnOutputError();
			const [entry, key] = request.words;
			// The first and the last line are not records.
			let count = -2;
			const wanted = { ...(entry !== undefined && { entry }), ...(key !== undefined && { key }) };
			for await (const line of exportActors(request.store, wanted)) {
				count += 1;
				if (!process.stdout.write(`${line}\n`)) await once(process.stdout, "drain");
			}
			if (count === 0) return reportMissing(request);
			printError(`exported ${count} states and reminders from ${request.address}`);
			return 0;
		},
	},
	import: {
		words: [1],
		flags: ["replace"],
		async run({ store, address, words: [file = ""], flags }) {
			if (file !== "-" && !existsSync(file)) throw noFile(file);
			const input = file === "-" ? process.stdin : createReadStream(file);
			const { imported, kept } = await importActors(store, splitLines(input), flags.replace === true);
			print(`imported ${imported} states and reminders into ${address}`);
			if (kept > 0) printError(`${kept} were skipped because the store has different ones; --replace overwrites them`);
			return kept > 0 ? 1 : 0;
		},
	},
	delete: {
		words: [2],
		async run(request) {
			if (!(await deleteActor(request.store, identityIn(request)))) return reportMissing(request);
			print("deleted; if the actor is active, it keeps its values until it ends, and cannot save them");
			return 0;
		},
	},
};

export async function storedActorsCommand(args: string[]): Promise<number> {
	const parsed = parseFlags(args, FLAGS, USAGE);
	const { flags, positionals } = parsed;
	const [name = "", ...words] = positionals;
	if (!Object.hasOwn(VERBS, name)) throw unknownArgument(name, Object.keys(VERBS), USAGE);
	const verb = VERBS[name]!;
	if (!verb.words.includes(words.length)) throw new UsageError(USAGE);
	reportIgnored(`actors ${name}`, parsed, {
		flags: ["config", "store", "namespace", ...(verb.flags ?? [])],
		isStrict: name === "import" || name === "delete",
	});
	const { store: given, namespace } = flags as { readonly store?: string; readonly namespace?: string };
	const { actors = { store: DEFAULT_STORE, login: {} } } = await loadConfig({
		file: flags.config as string | undefined,
		flags: { actors: { ...(given !== undefined && { store: given }), ...(namespace !== undefined && { namespace }) } },
	});
	const address = typeof actors.store === "string" ? withoutLogin(actors.store) : "the configured store";
	if (address.startsWith("memory:"))
		throw new UsageError(`${address} is in the memory of a node, which no command can read`);
	const alive = new KeepAlive();
	alive.hold();
	try {
		const store = await openStore(actors);
		return await verb.run({ store, address, words, flags }).finally(() => store.close());
	} finally {
		alive.close();
	}
}

const identityIn = ({ words: [entry = "", key = ""] }: Request) => ({ entry, key });

function reportMissing({ address, words: [entry, key] }: Request): number {
	if (entry === undefined) {
		printError(`${address} has no states or reminders; check --store and --namespace`);
		return 1;
	}
	const hint = entry.includes("/") ? "" : `; name the class by its id, such as my-app/${entry}`;
	printError(`${address} has nothing of ${entry}${key === undefined ? "" : ` ${JSON.stringify(key)}`}${hint}`);
	return 1;
}
