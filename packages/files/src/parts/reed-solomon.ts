/**
 * Reed-Solomon erasure coding over GF(256). It computes parity blocks from k data blocks, so that any k blocks can
 * rebuild all others.
 *
 * Each block is a linear combination of the data blocks. The factors of the parity blocks form a Cauchy matrix, whose
 * square submatrices are all invertible.
 */

/** The exponent and logarithm tables for the generator 2. The field's polynomial is 0x11d. */
const POWERS = new Uint8Array(510);
const EXPONENTS = new Uint8Array(256);
for (let i = 0, power = 1; i < 255; i += 1) {
	POWERS[i] = power;
	POWERS[i + 255] = power;
	EXPONENTS[power] = i;
	power = power < 128 ? power << 1 : (power << 1) ^ 0x11d;
}

const times = (a: number, b: number): number => (a === 0 || b === 0 ? 0 : POWERS[EXPONENTS[a]! + EXPONENTS[b]!]!);
const inverse = (a: number): number => POWERS[255 - EXPONENTS[a]!]!;

/** Computes the blocks numbered `data.length` and up. Data blocks are zero-padded to the length of the first. */
export function parityBlocks(data: readonly Uint8Array[], count: number): Uint8Array[] {
	return Array.from({ length: count }, (_, i) =>
		sumOf(data, factorsOf(data.length + i, data.length), data[0]?.length ?? 0),
	);
}

export interface MissingBlock {
	readonly number: number;
	readonly length: number;
}

/** @param known as many blocks as there are data blocks, by their numbers */
export function rebuildBlock(known: ReadonlyMap<number, Uint8Array>, { number, length }: MissingBlock): Uint8Array {
	const factors = solve([...known.keys()], number);
	return sumOf([...known.values()], factors, length);
}

/** The factors with which the data blocks add up to the block with this number. */
const factorsOf = (number: number, data: number): number[] =>
	Array.from({ length: data }, (_, i) => (number < data ? Number(i === number) : inverse(number ^ i)));

/** The factors with which the known blocks add up to the wanted one. */
function solve(known: readonly number[], wanted: number): number[] {
	const data = known.length;
	const columns = [...known, wanted].map((number) => factorsOf(number, data));
	// Gauss-Jordan elimination, with one equation per data block. The last column is the right-hand side.
	let rows = Array.from({ length: data }, (_, i) => columns.map((column) => column[i]!));
	for (let at = 0; at < data; at += 1) {
		const pivot = rows.findIndex((row, i) => i >= at && row[at] !== 0);
		const scale = inverse(rows[pivot]![at]!);
		const solved = rows[pivot]!.map((value) => times(value, scale));
		rows[pivot] = rows[at]!;
		rows[at] = solved;
		rows = rows.map((row, i) => (i === at ? row : row.map((value, k) => value ^ times(row[at]!, solved[k]!))));
	}
	return rows.map((row) => row[data]!);
}

function sumOf(blocks: readonly Uint8Array[], factors: readonly number[], length: number): Uint8Array {
	const sum = new Uint8Array(length);
	for (const [k, block] of blocks.entries()) {
		const factor = factors[k]!;
		if (factor === 0) continue;
		const products = Uint8Array.from({ length: 256 }, (_, value) => times(factor, value));
		const end = Math.min(length, block.length);
		for (let i = 0; i < end; i += 1) sum[i]! ^= products[block[i]!]!;
	}
	return sum;
}
