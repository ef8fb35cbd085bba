/** Avoids copies of byte ranges that follow each other in one buffer. */

export const areAdjacent = (parts: readonly Uint8Array[]): boolean =>
	parts.slice(1).every(({ buffer, byteOffset }, i) => {
		const previous = parts[i]!;
		return buffer === previous.buffer && byteOffset === previous.byteOffset + previous.length;
	});

/** Like `Buffer.concat`, but the result may share their memory, so it must not be changed. */
export function joinBytes(parts: readonly Uint8Array[]): Buffer {
	const [first] = parts;
	if (first === undefined || !areAdjacent(parts)) return Buffer.concat(parts);
	const length = parts.reduce((sum, part) => sum + part.length, 0);
	return Buffer.from(first.buffer, first.byteOffset, length);
}
