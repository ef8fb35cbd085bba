/** Verifies the optional checksums of Parquet pages, which hyparquet ignores. */
import { crc32 } from "node:zlib";
import type { ColumnMetaData } from "hyparquet";
import { deserializeTCompactProtocol } from "hyparquet/src/thrift.js";

/** Checks the column chunks that lie within the bytes. @param start the position of the bytes in the file */
export function verifyChecksums(bytes: ArrayBuffer, start: number, chunks: readonly ColumnMetaData[]): void {
	for (const chunk of chunks) {
		const offset = Number(chunk.dictionary_page_offset || chunk.data_page_offset) - start;
		const end = offset + Number(chunk.total_compressed_size);
		if (offset < 0 || end > bytes.byteLength) continue;
		for (const reader = { view: new DataView(bytes), offset }; reader.offset < end - 1;) {
			const { field_3: length, field_4: checksum } = deserializeTCompactProtocol(reader);
			const page = new Uint8Array(bytes, reader.offset, length);
			if (checksum !== undefined && crc32(page) !== checksum >>> 0)
				throw new Error(
					`a page of the column "${chunk.path_in_schema[0]}" has a wrong checksum, so the file is damaged`,
				);
			reader.offset += page.length;
		}
	}
}
