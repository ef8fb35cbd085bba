/** `skein ls`, `cat`, `manifest` and `split` work with files of nodes, stores and web servers. */
import { promisify } from "node:util";
import { MessageChannel } from "node:worker_threads";
import { listDirectory, makeManifest, openFile, splitFile } from "@skein/files";
import { addressWithSlashes } from "@skein/kernel";
import { CLUSTER_FLAGS, JOIN_FLAGS } from "./ask-cluster.js";
import { STORE_FLAGS, storeOptions, withFiles } from "./file-flags.js";
import { onlyOne, parseFlags, UsageError } from "./parse-flags.js";
import { printTable } from "./printing.js";
import { exitOnOutputError } from "./standard-output.js";
import { print, printJson } from "./terminal.js";

const LIST_FLAGS = {
	...CLUSTER_FLAGS,
	at: STORE_FLAGS.at,
	long: { type: "boolean", help: "show sizes and times" },
} as const;

const LIST_USAGE = "usage: skein ls skein://node[/directory/path] [options]";

/** `skein ls` lists the files that a node offers, or those in a bucket. */
export async function listCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, LIST_FLAGS, LIST_USAGE);
	const [address, ...rest] = positionals;
	if (address === undefined || rest.length > 0)
		throw new UsageError(
			`${address === undefined ? "missing directory" : `expected one directory, but also got "${rest[0]}"`}\n${LIST_USAGE}`,
		);
	const entries = await withFiles(flags, [address], () => listDirectory(address, storeOptions(flags)));
	if (flags.json === true) printJson(entries, 2);
	else if (flags.long === true)
		printTable(
			entries.map(({ kind, size, modified, ...entry }) => ({
				size: kind === "file" ? String(size) : kind,
				changed: timeOf(modified),
				name: nameOf(entry),
			})),
		);
	else for (const { kind, ...entry } of entries) print(nameOf(entry) + (kind === "folder" ? "/" : ""));
	return 0;
}

/** Names are shown as in an address, so that no name can move the cursor and each one can be typed. */
const nameOf = ({ address }: { readonly address: string }): string =>
	address.slice(addressWithSlashes(address).lastIndexOf("/") + 1).replace(/\p{Cc}/gu, encodeURIComponent);

const timeOf = (modified: number): string =>
	modified === 0 ? "" : new Date(modified).toISOString().slice(0, 19).replace("T", " ");

const CAT_FLAGS = { ...JOIN_FLAGS, ...STORE_FLAGS };

const CAT_USAGE = "usage: skein cat skein://node/directory/path … [options]";

/** `skein cat` prints files of nodes, web servers and stores while they arrive. */
export async function catCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, CAT_FLAGS, CAT_USAGE);
	if (positionals.length === 0) throw new UsageError(`missing file\n${CAT_USAGE}`);
	exitOnOutputError();
	await withFiles(flags, positionals, async () => {
		for (const address of positionals) {
			await using file = await openFile(address, storeOptions(flags));
			await writeToStdout(file.stream({ once: true }), /^(?:https?|s3|file|skein):/i.test(address));
		}
	});
	return 0;
}

/** @param isOwn whether nobody else has the memory of large pieces. A custom source may retain it */
async function writeToStdout(pieces: AsyncIterable<Uint8Array>, isOwn: boolean): Promise<void> {
	const write = promisify<Uint8Array, void>((piece, done) => process.stdout.write(piece, (error) => done(error)));
	// What is sent to a closed port is freed at once. Collecting the pieces would take a third of the processor time.
	const { port1: nowhere } = new MessageChannel();
	nowhere.close();
	for await (const piece of pieces) {
		await write(piece);
		const { buffer } = piece;
		if (isOwn && piece.length >= 2 ** 20 && buffer instanceof ArrayBuffer) nowhere.postMessage(null, [buffer]);
	}
}

const HASHING_FLAGS = {
	...JOIN_FLAGS,
	key: { type: "string", help: "private key file with which to sign the manifest" },
} as const;

const MANIFEST_USAGE = "usage: skein manifest skein://node/directory[/path] [options] > file.manifest";

/** `skein manifest` prints the manifest of a file or directory: the hashes of all blocks, by which readers check what they get. */
export async function manifestCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, HASHING_FLAGS, MANIFEST_USAGE);
	const address = onlyOne(positionals, "file", MANIFEST_USAGE);
	const options = typeof flags.key === "string" ? { key: flags.key } : {};
	const text = await withFiles(flags, [address], () => makeManifest(address, options));
	process.stdout.write(text);
	return 0;
}

const SPLIT_FLAGS = {
	...JOIN_FLAGS,
	parts: { type: "string", help: "number of data parts + parity parts; default 4+2" },
	out: { type: "string", help: "directory for the parts and their manifest; default: the current one" },
	key: { type: "string", help: "private key file with which to sign the manifest" },
} as const;

const SPLIT_USAGE = "usage: skein split file:path [options]";

/** `skein split` writes a file as parts, of which some may be lost. */
export async function splitCommand(args: string[]): Promise<number> {
	const { flags, positionals } = parseFlags(args, SPLIT_FLAGS, SPLIT_USAGE);
	const address = onlyOne(positionals, "file", SPLIT_USAGE);
	const { parts = "4+2", out = ".", key } = flags as Readonly<Record<string, string | undefined>>;
	const options = { parts, out, ...(key === undefined ? {} : { key }) };
	const paths = await withFiles(flags, [address], () => splitFile(address, options));
	print(paths.join("\n"));
	return 0;
}
