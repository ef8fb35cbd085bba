/** The contract between datasets and file formats. Sources, partitions and sinks are plain data, so tasks can get them. */

/** What a reader was asked to read. */
export interface Source {
	readonly format: "lines" | "jsonl" | "csv" | "parquet" | "files";
	/** Paths, addresses or globs. */
	readonly addresses: readonly string[];
	/** The checked options of the reader. */
	readonly options: object;
}

/** A range of one file. */
export interface FileRange {
	/** Does not depend on the working directory. */
	readonly address: string;
	/** The size of the whole file, in bytes. */
	readonly size: number;
	/** Changes when the file does. */
	readonly version: string;
	readonly start: number;
	readonly end: number;
}

/** What one task reads: a range of a large file, or several small files. */
export interface Partition {
	readonly ranges: readonly FileRange[];
	/** The stored bytes of the ranges. */
	readonly bytes: number;
}

/** A row that `onBadRow: "skip"` has left out. */
export interface BadRow {
	/** Names the file, the line, the problem and the row's text. */
	readonly message: string;
}

/** What a writer was asked to write. */
export interface Sink {
	readonly format: "lines" | "jsonl" | "csv" | "parquet";
	/** The checked options of the writer. */
	readonly options: object;
}

/** Lists the partitions in the order of the input. The same files and `partitionBytes` give the same partitions. */
export type PartitionsOf = (
	source: Source,
	options: { readonly partitionBytes: number; readonly signal: AbortSignal },
) => AsyncIterable<Partition>;

/** Reads the rows in batches, which the caller may change. Leaving the loop closes the files. */
export type ReadPartition = (
	source: Source,
	partition: Partition,
	options: { readonly signal: AbortSignal; readonly onBadRow: (row: BadRow) => void },
) => AsyncIterable<unknown[]>;

/** Writes the whole file, or nothing if `batches` throws. It replaces an existing file and creates missing directories. */
export type WriteRows = (sink: Sink, address: string, batches: AsyncIterable<readonly unknown[]>) => Promise<void>;
