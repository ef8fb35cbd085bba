/** `skein init` adds a working example to the project in this directory, and says how to start it. */
import { mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { withSlashes } from "@skein/kernel";
import { parseFlags, UsageError } from "./parse-flags.js";
import { print } from "./terminal.js";

const USAGE = "usage: skein init [file]; default: skein-example.ts, in src if that directory exists";

/** The example has no `await` outside a function, because CommonJS does not allow that. */
const EXAMPLE = `import { currentTask, distributed, spawnMap } from "skein";

const STEP = 50_000;

/** Each item runs on a worker thread of this process or, with --nodes, on one of the nodes. */
const countPrimes = distributed((from: number): { primes: number; node: string } => {
	let primes = 0;
	for (let n = Math.max(2, from); n < from + STEP; n += 1) {
		let divisor = 2;
		while (divisor * divisor <= n && n % divisor !== 0) divisor += 1;
		if (divisor * divisor > n) primes += 1;
	}
	return { primes, node: currentTask().node };
});

async function main(): Promise<void> {
	const starts = [0, 1, 2, 3, 4, 5, 6, 7].map((n) => n * STEP);
	// For a long job, add { progress: true } as the third argument.
	const parts = await spawnMap(countPrimes, starts);
	const total = parts.reduce((sum, part) => sum + part.primes, 0);
	const nodes = new Set(parts.map((part) => part.node));
	console.log(total, "primes below", 8 * STEP, "counted on", [...nodes].sort().join(" and "));
}

void main();
`;

export function initCommand(args: string[]): Promise<number> {
	const { positionals } = parseFlags(args, {}, USAGE);
	const [file = defaultFile(), ...rest] = positionals;
	if (rest.length > 0) throw new UsageError(`unexpected "${rest[0]}"\n${USAGE}`);
	if (!/\.[cm]?ts$/.test(file)) throw new UsageError(`the example is TypeScript: "${file}" does not end in .ts`);
	const added = addFile(file);
	print(
		`${file} ${added ? "was added" : "already exists"}. Run it on two nodes:\n\n  ${commandFor(withSlashes(file))}`,
	);
	return Promise.resolve(0);
}

const defaultFile = (): string =>
	join(statSync("src", { throwIfNoEntry: false })?.isDirectory() === true ? "src" : "", "skein-example.ts");

/** Returns false if the example exists already. @throws UsageError if there is another file with this name */
function addFile(file: string): boolean {
	try {
		mkdirSync(dirname(file), { recursive: true });
		writeFileSync(file, EXAMPLE, { flag: "wx" });
		return true;
	} catch (error) {
		const { code, message } = error as NodeJS.ErrnoException;
		if (code !== "EEXIST") throw new UsageError(`could not write the example: ${message}`);
		if (statSync(file, { throwIfNoEntry: false })?.isFile() === true && readFileSync(file, "utf8") === EXAMPLE)
			return false;
		throw new UsageError(`${file} already exists and was not changed; choose another file: npx skein init other.ts`);
	}
}

function commandFor(file: string): string {
	const plain = /^[\w./\\:@+][\w./\\:@+-]*$/.test(file);
	return `npx skein run ${plain ? file : `"${file}"`} --nodes 2`;
}
