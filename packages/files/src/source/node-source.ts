/** The files that a node serves, through calls to its files service. */
import {
	type FileSource,
	type FileState,
	type FileWriting,
	type FolderEntry,
	type IdleTimer,
	isSkeinError,
	type ReadOrder,
	SkeinError,
} from "@skein/kernel";
import type { JoinHandle, Placer } from "@skein/runtime";
import { type AddressedSpawns, callAt, despiteAbort, findCurrentTask } from "@skein/runtime/seam";
import { errnoOf, fileError, isCancelled } from "../file-error.js";
import {
	beginOffered,
	changeOffered,
	type DirectoryChange,
	discardOffered,
	hashOffered,
	hasLinkOffered,
	listOffered,
	readOffered,
	statOffered,
	storeOffered,
	writeOffered,
} from "../offer-files.js";
import { PART_BYTES } from "./local-writing.js";

/** How a node of 0.3 rejects a change that was added later. */
const UNKNOWN_TO_0_3 = "EINVAL: this node does not know such a change";

export class NodeSource implements FileSource {
	readonly isHere = false;
	readonly #node: string;
	readonly #path: string;
	readonly #placer: Placer;
	readonly #calls: AddressedSpawns;
	/** The path, if links and permissions are requested from the node. */
	#top: string | undefined;

	/**
	 * @param path starts with the name under which the directory is served; `""` means everything that the node serves
	 */
	constructor(node: string, path: string, placer: Placer) {
		this.#node = node;
		this.#path = path;
		this.#placer = placer;
		this.#calls = callAt({ node }, {}, placer);
	}

	nameOf(path: string): string {
		return `skein://${this.#node}/${this.#at(path)}`;
	}

	stat(path: string, idleTimer: IdleTimer): Promise<FileState> {
		return this.#result(this.#calls.spawnFn(statOffered, this.#at(path), this.#top), idleTimer);
	}

	list(path: string, idleTimer: IdleTimer): Promise<FolderEntry[]> {
		return this.#result(this.#calls.spawnFn(listOffered, this.#at(path), this.#top), idleTimer);
	}

	read(path: string, order: ReadOrder, idleTimer: IdleTimer): Promise<Uint8Array> {
		return this.#result(this.#calls.spawnFn(readOffered, this.#at(path), order), idleTimer);
	}

	hash(path: string, order: ReadOrder, idleTimer: IdleTimer): Promise<string> {
		return this.#result(this.#calls.spawnFn(hashOffered, this.#at(path), order), idleTimer);
	}

	withLinks(): FileSource {
		const source = new NodeSource(this.#node, this.#path, this.#placer);
		source.#top = this.#path;
		return source;
	}

	readonly writing: FileWriting = {
		check: (path, idleTimer) => this.#change(path, { what: "check" }, idleTimer),
		makeFolder: (path, idleTimer, mode) => this.#change(path, { what: "makeFolder", mode }, idleTimer),
		setMode: (path, mode, idleTimer) => this.#change(path, { what: "setMode", mode }, idleTimer),
		setModified: (path, modified, idleTimer) =>
			this.#change(path, { what: "setModified", modified, isTop: path === "" }, idleTimer),
		makeLink: (path, target, idleTimer) => this.#change(path, { what: "makeLink", target }, idleTimer),
		remove: (path, kind, idleTimer) => this.#change(path, { what: "remove", kind, top: this.#path }, idleTimer),
		rename: (path, to, idleTimer) => this.#change(path, { what: "rename", to: this.#at(to) }, idleTimer),
		hasLink: (path, idleTimer) =>
			this.#writeResult(this.#calls.spawnFn(hasLinkOffered, this.#at(path), this.#path), idleTimer),
		begin: async (path, replaces, idleTimer, mode) => {
			const at = this.#at(path);
			const calls = this.#calls;
			const ticket = await this.#writeResult(calls.spawnFn(beginOffered, at, replaces, mode), idleTimer);
			return {
				partLength: () => PART_BYTES,
				write: (part, idleTimer) => this.#result(calls.spawnFn(writeOffered, at, ticket, part), idleTimer),
				store: (last, idleTimer) => this.#result(calls.spawnFn(storeOffered, at, ticket, last), idleTimer),
				discard: (idleTimer) => despiteAbort(() => this.#result(calls.spawnFn(discardOffered, at, ticket), idleTimer)),
			};
		},
	};

	async close(): Promise<void> {}

	async #change<T>(path: string, change: DirectoryChange, idleTimer: IdleTimer): Promise<T> {
		try {
			return (await this.#writeResult(this.#calls.spawnFn(changeOffered, this.#at(path), change), idleTimer)) as T;
		} catch (error) {
			if (!(error as Error).message.includes(UNKNOWN_TO_0_3)) throw error;
			const reason = "it runs Skein 0.3; upgrade it to 0.4 or later";
			throw fileError("EPERM", `node ${this.#node} cannot set times or create symbolic links: ${reason}`, error);
		}
	}

	async #writeResult<T>(call: JoinHandle<T>, idleTimer: IdleTimer): Promise<T> {
		try {
			return await this.#result(call, idleTimer);
		} catch (error) {
			const { cause } = error as Error;
			if (!isSkeinError(cause) || cause.code !== "SKEIN_FUNCTION_UNKNOWN") throw error;
			const reason = "it serves no directories, or runs a Skein older than 0.3.0";
			throw fileError("EROFS", `node ${this.#node} does not accept files: ${reason}`, cause);
		}
	}

	#at(path: string): string {
		return [this.#path, path].filter((part) => part !== "").join("/");
	}

	async #result<T>(call: JoinHandle<T>, { signal, heard }: IdleTimer): Promise<T> {
		const stop = (): void => call.abort();
		signal.addEventListener("abort", stop, { once: true });
		try {
			const result = await call;
			heard();
			return result;
		} catch (error) {
			if (errnoOf(error) !== undefined) throw error;
			if (!isSkeinError(error)) throw fileError("EIO", `node ${this.#node} failed: ${String(error)}`, error);
			if (error.code === "SKEIN_ACCESS_DENIED") {
				const details = { ...error.details, errno: "EACCES" };
				throw new SkeinError(error.code, error.message, { details, cause: error });
			}
			// Each retry would be cancelled too.
			if (isCancelled(error) && (findCurrentTask()?.aborted || isSkeinError(error.cause, "SKEIN_RUNTIME_CLOSED")))
				throw fileError("EIO", `a request to node ${this.#node} was cancelled: ${error.message}`, error);
			const what = `node ${this.#node} does not serve files: ${error.message}`;
			// The node may be restarting. If it has never responded, its name may be wrong.
			throw fileError("EIO", what, error, { retryIn: 0, isAway: true });
		} finally {
			signal.removeEventListener("abort", stop);
		}
	}
}
