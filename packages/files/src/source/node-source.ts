/** Files that a node offers. The node's files service answers. */
import {
	type FileSource,
	type FileState,
	type FileWriting,
	type FolderEntry,
	isSkeinError,
	type Patience,
	type ReadOrder,
	SkeinError,
} from "@skein/kernel";
import type { JoinHandle, Placer } from "@skein/runtime";
import { type AddressedSpawns, callAt } from "@skein/runtime/seam";
import { errnoOf, fileError } from "../file-error.js";
import {
	beginOffered,
	changeOffered,
	discardOffered,
	type FolderChange,
	hashOffered,
	hasLinkOffered,
	listOffered,
	readOffered,
	statOffered,
	storeOffered,
	writeOffered,
} from "../offer-files.js";
import { PART } from "./local-writing.js";

export class NodeSource implements FileSource {
	readonly isHere = false;
	readonly #node: string;
	readonly #path: string;
	readonly #by: Placer;
	readonly #calls: AddressedSpawns;
	/** The path, if the node is asked for links and rights. */
	#top: string | undefined;

	/** @param path begins with the name under which the folder is offered; `""` means everything that the node offers */
	constructor(node: string, path: string, by: Placer) {
		this.#node = node;
		this.#path = path;
		this.#by = by;
		this.#calls = callAt({ node }, {}, by);
	}

	nameOf(path: string): string {
		return `skein://${this.#node}/${this.#at(path)}`;
	}

	stat(path: string, patience: Patience): Promise<FileState> {
		return this.#answer(this.#calls.spawnFn(statOffered, this.#at(path), this.#top), patience);
	}

	list(path: string, patience: Patience): Promise<FolderEntry[]> {
		return this.#answer(this.#calls.spawnFn(listOffered, this.#at(path), this.#top), patience);
	}

	read(path: string, order: ReadOrder, patience: Patience): Promise<Uint8Array> {
		return this.#answer(this.#calls.spawnFn(readOffered, this.#at(path), order), patience);
	}

	hash(path: string, order: ReadOrder, patience: Patience): Promise<string> {
		return this.#answer(this.#calls.spawnFn(hashOffered, this.#at(path), order), patience);
	}

	withLinks(): FileSource {
		const source = new NodeSource(this.#node, this.#path, this.#by);
		source.#top = this.#path;
		return source;
	}

	readonly writing: FileWriting = {
		check: (path, patience) => this.#change(path, { what: "check" }, patience),
		makeFolder: (path, patience, mode) => this.#change(path, { what: "makeFolder", mode }, patience),
		setMode: (path, mode, patience) => this.#change(path, { what: "setMode", mode }, patience),
		remove: (path, kind, patience) => this.#change(path, { what: "remove", kind, top: this.#path }, patience),
		rename: (path, to, patience) => this.#change(path, { what: "rename", to: this.#at(to) }, patience),
		hasLink: (path, patience) =>
			this.#written(this.#calls.spawnFn(hasLinkOffered, this.#at(path), this.#path), patience),
		begin: async (path, replaces, patience, mode) => {
			const at = this.#at(path);
			const calls = this.#calls;
			const ticket = await this.#written(calls.spawnFn(beginOffered, at, replaces, mode), patience);
			return {
				partLength: () => PART,
				write: (part, patience) => this.#answer(calls.spawnFn(writeOffered, at, ticket, part), patience),
				store: (last, patience) => this.#answer(calls.spawnFn(storeOffered, at, ticket, last), patience),
				discard: (patience) => this.#answer(calls.spawnFn(discardOffered, at, ticket), patience),
			};
		},
	};

	async close(): Promise<void> {}

	#change(path: string, change: FolderChange, patience: Patience): Promise<void> {
		return this.#written(this.#calls.spawnFn(changeOffered, this.#at(path), change), patience);
	}

	async #written<T>(call: JoinHandle<T>, patience: Patience): Promise<T> {
		try {
			return await this.#answer(call, patience);
		} catch (error) {
			const { cause } = error as Error;
			if (!isSkeinError(cause) || cause.code !== "SKEIN_FUNCTION_UNKNOWN") throw error;
			const why = "it serves no directories, or runs a Skein older than 0.3.0";
			throw fileError("EROFS", `node ${this.#node} does not accept files: ${why}`, cause);
		}
	}

	#at(path: string): string {
		return [this.#path, path].filter((part) => part !== "").join("/");
	}

	async #answer<T>(call: JoinHandle<T>, { signal, heard }: Patience): Promise<T> {
		const stop = (): void => call.abort();
		signal.addEventListener("abort", stop, { once: true });
		try {
			const answer = await call;
			heard();
			return answer;
		} catch (error) {
			if (errnoOf(error) !== undefined) throw error;
			if (!isSkeinError(error)) throw fileError("EIO", `node ${this.#node} failed: ${String(error)}`, error);
			if (error.code === "SKEIN_ACCESS_DENIED") {
				const details = { ...error.details, errno: "EACCES" };
				throw new SkeinError(error.code, error.message, { details, cause: error });
			}
			const what = `node ${this.#node} does not serve files: ${error.message}`;
			// It may be started again. Of a node that was never there, the name may be wrong.
			throw fileError("EIO", what, error, { retryIn: 0, isAway: true });
		} finally {
			signal.removeEventListener("abort", stop);
		}
	}
}
