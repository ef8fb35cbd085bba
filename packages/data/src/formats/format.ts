/** The contract between datasets and file formats. Sources, partitions and sinks are plain data, so tasks can get them. */
import type { Match, OpenedFile, WriteFileOptions } from "@skein/files";

/** What a reader was asked to read. */
export interface Source {
	readonly format: "lines" | "jsonl" | "csv" | "parquet" | "files";
	/** Paths, addresses or globs. */
	readonly addresses: readonly string[];
	/** The checked options of the reader. */
	readonly options: object;
}

/** A file as it was when it was listed. */
export interface FileVersion {
	/** Does not depend on the working directory. */
	readonly address: string;
	/** The size of the whole file, in bytes. */
	readonly size: number;
	/** In milliseconds since 1970. */
	readonly modified: number;
	/** Changes when the file does. Empty if only the size and the time show a change. */
	readonly version: string;
	/** On a disk, distinguishes a file that has grown from a larger one that has replaced it. */
	readonly inode?: string | undefined;
}

/** A range of one file. */
export interface FileRange extends FileVersion {
	readonly start: number;
	readonly end: number;
	/** Set if the file is split: what its format needs to know to read this range alone. */
	readonly split?: object;
}

/** What one task reads: a range of a large file, or several small files. */
export interface Partition {
	readonly ranges: readonly FileRange[];
	/** The stored bytes of the ranges. */
	readonly bytes: number;
	/** The names in the header of the source's first file, if later files are checked against them. */
	readonly firstHeader?: readonly string[] | undefined;
}

/** A row that `onBadRow: "skip"` has left out. */
export interface BadRow {
	/** Names the file, the line, the problem and the row's text. */
	readonly message: string;
	/** Set if the message counts lines from the start of a range. `locateBadRow` then finds the line in the file. */
	readonly place?: {
		readonly address: string;
		readonly encoding: string | undefined;
		readonly start: number;
		readonly line: number;
		readonly problem: string;
	};
}

/** A range that is being read. */
export interface Reading<Options> extends Pick<Partition, "firstHeader"> {
	readonly file: OpenedFile;
	readonly range: FileRange;
	readonly options: Options;
	readonly signal: AbortSignal;
	readonly onBadRow: (row: BadRow) => void;
}

/** A file that is larger than a partition. */
export interface Splitting<Options> extends Pick<Reading<Options>, "file" | "options" | "signal"> {
	readonly partitionBytes: number;
}

/** A range that a format has chosen. */
export type Split = Pick<FileRange, "start" | "end" | "split">;

/** How files of one format are split and read. */
export interface Reader<Options = object> {
	split(splitting: Splitting<Options>): AsyncIterable<Split>;
	read(reading: Reading<Options>): AsyncIterable<unknown[]>;
}

/** The rows that a writer gets. */
export type Batches = AsyncIterable<readonly unknown[]>;

/** Describes each column of a written file. */
export type Columns = readonly string[];

/** A file that a writer has stored. */
export interface StoredFile {
	readonly bytes: number;
	/** Those of a CSV or Parquet file, with their types if it stores them. */
	readonly columns: Columns | undefined;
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
	options: {
		readonly partitionBytes: number;
		readonly signal: AbortSignal;
		readonly files?: AsyncIterable<Match>;
	},
) => AsyncIterable<Partition>;

/** Reads the rows in batches, which the caller may change. Leaving the loop closes the files. */
export type ReadPartition = (
	source: Source,
	partition: Partition,
	options: { readonly signal: AbortSignal; readonly onBadRow: (row: BadRow) => void },
) => AsyncIterable<unknown[]>;

/** Writes the whole file, or nothing if `batches` throws. It replaces an existing file and creates missing directories. */
export type WriteRows = (
	sink: Sink,
	address: string,
	batches: Batches,
	options?: Pick<WriteFileOptions, "signal" | "isKnown">,
) => Promise<StoredFile>;
