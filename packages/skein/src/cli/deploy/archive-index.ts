/** The table of contents of an executable. Paths are relative to the directory into which it unpacks itself. */
export interface ArchiveIndex {
	/** Covers all files, so two builds share a directory only if they are equal. */
	readonly hash: string;
	/** Stands for the directory in which it was built. */
	readonly project: string;
	/** The program, and then the other entries of its nodes. */
	readonly entries: readonly string[];
	readonly config: string | undefined;
	/** The directory of Skein's package. */
	readonly skein: string;
	readonly emptyDirectories: readonly string[];
	readonly links: readonly { readonly path: string; readonly target: string }[];
	readonly files: readonly {
		readonly path: string;
		/** CRC-32. */
		readonly checksum: number;
		readonly isExecutable: boolean;
		/** The range of its gzip data in the asset `contents`. */
		readonly start: number;
		readonly end: number;
	}[];
}
