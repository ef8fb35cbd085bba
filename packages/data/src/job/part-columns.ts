/** Gives all parts of a directory the same columns. Other tools take them from one file, and would misread the rest. */
import { isDeepStrictEqual } from "node:util";
import { openFile } from "@skein/files";
import { invalid } from "../check-arguments.js";
import type { Columns, Sink, StoredFile } from "../formats/format.js";
import { createSource, type WriteCsvOptions } from "../formats/options.js";
import { partitionsOf } from "../formats/partitions.js";
import type { Job } from "./job.js";
import { collect } from "./map-in-order.js";

const MAX_HEADER_BYTES = 64 * 1024;

export const infersColumns = ({ format, options }: Sink): boolean =>
	(format === "csv" || format === "parquet") && (options as WriteCsvOptions).columns === undefined;

export class PartColumns {
	readonly #job: Job;
	readonly #sink: Sink;
	readonly #parts = new Map<string, Columns>();
	/** For Parquet: the type that holds the values of all parts, by the name of the column. */
	readonly #types = new Map<string, string>();
	/** These types, in the order in which the parts first have the columns. */
	#schema: Record<string, string> | undefined;

	constructor(job: Job, sink: Sink) {
		this.#job = job;
		this.#sink = sink;
	}

	/**
	 * @param known the columns of the part; default: they are read from its file
	 * @throws SKEIN_DATA_INVALID if they conflict with those of another part
	 */
	async add(number: string, address: string, known?: Columns): Promise<void> {
		if (!infersColumns(this.#sink)) return;
		const columns = known ?? (await this.#read(address));
		const [first = columns] = this.#parts.values();
		const [expected, found] = [JSON.stringify(first), JSON.stringify(columns)];
		if (this.#sink.format === "parquet") for (const column of columns) this.#merge(...nameAndType(column));
		else if (found !== expected)
			throw invalid(this.#job.method, `the parts have different columns, ${expected} and ${found}; set \`columns\``);
		this.#parts.set(number, found === expected ? first : columns);
	}

	/**
	 * Rewrites a Parquet part whose columns are fewer, narrower or in another order. Call it when all parts are added.
	 * @returns undefined if the part needs no change
	 */
	async widen(number: string, from: string, to: string): Promise<StoredFile | undefined> {
		if (this.#types.size === 0) return undefined;
		this.#schema ??= this.#orderTypes();
		if (isDeepStrictEqual(this.#parts.get(number)?.map(nameAndType), Object.entries(this.#schema))) return undefined;
		const source = createSource("parquet", from, {});
		const sink = { ...this.#sink, options: { ...this.#sink.options, columns: this.#schema } };
		const output = { kind: "file", sink, address: to } as const;
		const [partition] = await collect(partitionsOf(source, { partitionBytes: Infinity, signal: this.#job.signal }));
		const input = { kind: "files", source, partition: partition! } as const;
		return (await this.#job.run({ input, steps: [], output })).file;
	}

	#orderTypes(): Record<string, string> {
		const columns = new Set([...this.#parts.keys()].sort().flatMap((number) => this.#parts.get(number)!));
		return Object.fromEntries([...columns].map(nameAndType).map(([name]) => [name, this.#types.get(name)!]));
	}

	/** The same rules apply within one file. */
	#merge(name: string, type: string): void {
		const known = this.#types.get(name) ?? "null";
		if (fitsInto(known, type)) this.#types.set(name, type);
		else if (!fitsInto(type, known))
			throw invalid(
				this.#job.method,
				`the column "${name}" has the type ${known} in one part, and ${type} in another; convert the values, or set \`columns\``,
			);
	}

	async #read(address: string): Promise<Columns> {
		await using file = await openFile(address);
		if (this.#sink.format === "parquet")
			return await (await import("../formats/parquet/read-columns.js")).readColumns(file);
		const start = new TextDecoder().decode(await file.read(0, Math.min(file.size, MAX_HEADER_BYTES)));
		// It is only compared with other headers, so its fields need not be parsed.
		return [/^(?:"[^"]*"|[^"\n])*/.exec(start)![0]];
	}
}

const fitsInto = (type: string, other: string): boolean =>
	type === other || type === "null" || (type === "number" && other === "bigint");

const nameAndType = (column: string) => column.split(/: (?=\w+$)/) as [name: string, type: string];
