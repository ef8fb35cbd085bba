/** The temporary directory of one run of a program, with the log of what the program has loaded. */
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { LOAD_LOG, type LoadRecord } from "@skein/macros";

export class RunLog {
	readonly directory: string = mkdtempSync(join(resolve(tmpdir()), "skein-run-"));
	readonly #path = join(this.directory, "loads.jsonl");
	readonly #descriptor = openSync(this.#path, "w+");
	readonly #records: LoadRecord[] = [];
	/** The start of a line that is still being written. */
	#partial = Buffer.alloc(0);

	/** The variables with which the program and its nodes write the log. */
	get environment(): Readonly<Record<string, string>> {
		return { [LOAD_LOG]: this.#path };
	}

	/** All records so far, the oldest first. */
	read(): readonly LoadRecord[] {
		const bytes = Buffer.concat([this.#partial, readFileSync(this.#descriptor)]);
		const end = bytes.lastIndexOf("\n") + 1;
		this.#partial = bytes.subarray(end);
		for (const line of bytes.toString("utf8", 0, end).split("\n").slice(0, -1))
			this.#records.push(JSON.parse(line) as LoadRecord);
		return this.#records;
	}

	close(): void {
		closeSync(this.#descriptor);
		rmSync(this.directory, { recursive: true, force: true });
	}
}
