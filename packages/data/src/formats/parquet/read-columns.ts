/** Finds the columns of a file that `encodeParquet` has written, in the form in which it returns them. */
import type { OpenedFile } from "@skein/files";
import type { Columns } from "../format.js";
import { STORED } from "./encode-parquet.js";
import { metadataOf } from "./read-parquet.js";

export async function readColumns(file: OpenedFile): Promise<Columns> {
	return (await metadataOf(file)).schema.slice(1).map(({ name, type, converted_type }) => {
		const found = Object.entries(STORED).find(([, one]) => one.type === type && one.converted_type === converted_type);
		return `${name}: ${found?.[0]}`;
	});
}
