/**
 * What fuzz tests need: their inputs, and the number of their rounds. A mutator creates bytes that are almost right
 * from a seed, like those that a decoder may get from a faulty or hostile peer.
 * Besides random changes and cuts, it writes lengths and counts that are close to a limit.
 */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { SeededRandom } from "./seeded-random.js";

/**
 * Little-endian words: 0, very small numbers, about the length of a header, changes of the sign, and the ends of the
 * ranges.
 */
const WORDS = [
	0,
	1,
	23,
	24,
	31,
	32,
	33,
	255,
	256,
	65_535,
	65_536,
	2 ** 26,
	2 ** 26 + 1,
	2 ** 31 - 1,
	2 ** 31,
	2 ** 32 - 1,
];
/** Varints: 127, 128, 2^32 - 1, 2^53, -1, and one that never ends. */
const VARINTS = ["7f", "8001", "ffffffff0f", "808080808080801 0", "ffffffffffffffffff01", "ffffffffffffffffffffff"].map(
	(hex) => Buffer.from(hex.replace(" ", ""), "hex"),
);

export interface Mutator {
	/**
	 * A copy of one of the `samples` with one to four faults. Sometimes it is a mixture of two samples, or only random
	 * bytes.
	 */
	mutate(samples: readonly Uint8Array[]): Buffer;
	noise(length: number): Buffer;
}

export function createMutator(random: SeededRandom): Mutator {
	const pick = <T>(items: readonly T[]): T => items[random.integer(items.length)]!;
	const noise = (length: number) => Buffer.from(Array.from({ length }, () => random.integer(256)));
	const faults: readonly ((bytes: Buffer, samples: readonly Uint8Array[]) => Buffer)[] = [
		(bytes) => {
			const at = random.integer(bytes.length);
			bytes[at] = bytes[at]! ^ (1 << random.integer(8));
			return bytes;
		},
		(bytes) => {
			bytes[random.integer(bytes.length)] = random.integer(256);
			return bytes;
		},
		(bytes) => {
			const at = random.integer(Math.max(1, bytes.length - 3));
			if (at + 4 <= bytes.length) bytes.writeUInt32LE(pick(WORDS), at);
			return bytes;
		},
		(bytes) => {
			const at = random.integer(bytes.length);
			return Buffer.concat([bytes.subarray(0, at), pick(VARINTS), bytes.subarray(at + random.integer(3))]);
		},
		(bytes) => bytes.subarray(0, random.integer(bytes.length + 1)),
		(bytes) => {
			const from = random.integer(bytes.length);
			const to = from + random.integer(Math.min(64, bytes.length - from) + 1);
			return Buffer.concat([bytes.subarray(0, to), bytes.subarray(from)]);
		},
		(bytes) => {
			const from = random.integer(bytes.length);
			return Buffer.concat([bytes.subarray(0, from), bytes.subarray(from + random.integer(64))]);
		},
		(bytes) => Buffer.concat([bytes, noise(random.integer(40))]),
		(bytes, samples) => {
			const other = pick(samples);
			return Buffer.concat([
				bytes.subarray(0, random.integer(bytes.length + 1)),
				other.subarray(random.integer(other.length + 1)),
			]);
		},
	];
	return {
		noise,
		mutate(samples) {
			if (random.integer(50) === 0) return noise(random.integer(300));
			let bytes = Buffer.from(pick(samples));
			for (let times = random.integer(4); times >= 0 && bytes.length > 0; times -= 1)
				bytes = pick(faults)(bytes, samples) as typeof bytes;
			return bytes;
		},
	};
}

/** This environment variable asks for more rounds: `SKEIN_TEST_FUZZ_ROUNDS=1000000`. */
const VARIABLE = "SKEIN_TEST_FUZZ_ROUNDS";
const SEED_VARIABLE = "SKEIN_TEST_FUZZ_SEED";

/** How long fuzz tests run. It is short when they run with all other tests, and longer on request. */
export interface FuzzRounds {
	readonly rounds: number;
	readonly seed: number;
	/** True if more rounds than the default were requested. */
	readonly isThorough: boolean;
}

export function readFuzzRounds(rounds: number, environment = process.env): FuzzRounds {
	const asked = environment[VARIABLE];
	return {
		rounds: asked === undefined ? rounds : Number(asked),
		seed: Number(environment[SEED_VARIABLE] ?? 20_261_121),
		isThorough: asked !== undefined,
	};
}

export interface CorpusEntry {
	/** The file's name without its extension. */
	readonly name: string;
	readonly bytes: Buffer;
}

/**
 * Reads a directory of inputs that are tried first. Each file has hexadecimal bytes, with `#` comments that say what is
 * special about them.
 */
export function readCorpus(directory: string): readonly CorpusEntry[] {
	const files = readdirSync(directory).filter((file) => file.endsWith(".hex"));
	return files.sort().map((file) => {
		const text = readFileSync(join(directory, file), "utf8").replace(/#.*$/gm, "").replace(/\s+/g, "");
		return { name: file.slice(0, -".hex".length), bytes: Buffer.from(text, "hex") };
	});
}
