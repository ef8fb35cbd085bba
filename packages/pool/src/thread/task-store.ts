/** Follows the running task, or the running import, across awaits and callbacks. */
import { AsyncLocalStorage } from "node:async_hooks";
import { platform } from "@skein/kernel";

/** An import of a function's module, with everything that this module imports. */
export interface Import {
	readonly isImport: true;
	/** Set if a task imports the module itself. */
	readonly isOfTask?: true;
	/** Milliseconds since 1970, as in the times of files. */
	readonly startedAt: number;
	/** By the thread's clock. Absent while the import runs. */
	end?: number;
}

/** It also holds imports, so that one context says whether code belongs to a task or to an import. */
export class TaskStore<Task extends { readonly next?: Task | undefined }> extends AsyncLocalStorage<Task | Import> {
	/** The task whose function runs at this moment, if nothing follows it across its awaits. */
	#now: Task | undefined;
	/** Bun 1.3.14 and later evaluate modules without an async context. So there, code without one belongs to the import in progress. */
	#bunImport: Import | undefined;

	override getStore(): Task | undefined {
		const store = this.#now ?? super.getStore();
		return store === undefined || "isImport" in store ? undefined : (store.next ?? store);
	}

	/** The import whose top level is running, or has started the running code. */
	getImport(): Import | undefined {
		const store = this.#now ?? super.getStore();
		if (store === undefined) return this.#bunImport?.end === undefined ? this.#bunImport : undefined;
		return "isImport" in store ? (store as Import) : undefined;
	}

	runImport<T>(current: Import, start: () => T): T {
		if (platform.isBun) this.#bunImport = current;
		return this.run(current, start);
	}

	/** Like `run`, for a body that asks for its task only before its first await. */
	runAtOnce<T>(task: Task, body: () => T): T {
		const outer = this.#now;
		this.#now = task;
		try {
			return body();
		} finally {
			this.#now = outer;
		}
	}
}
