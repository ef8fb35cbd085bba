/** Reads 1 GiB side by side with 0.3.0 and rclone, and prints a table: `npm run bench:files`. */
import { existsSync } from "node:fs";
import type { Caller } from "../harness/contestant.js";
import { buildDirectory, EARLIER_COMMIT } from "../harness/earlier-commit.js";
import { formatRatio, formatSpread } from "../harness/format-figure.js";
import { median } from "../harness/median.js";
import { readPartFlags } from "../harness/read-part-flags.js";
import { open, type Way } from "./read-file.js";
import { lacks } from "./subjects.js";

interface Part {
	readonly title: string;
	readonly way: Way;
	readonly rclone: Way;
}

const SIZE = 2 ** 30;

const PARTS: Readonly<Record<string, Part>> = {
	cat: { title: "`cat` prints 1 GiB from a web server, with its start", way: "catWeb", rclone: "rcloneCat" },
	mount: { title: "`cp` takes 1 GiB from a mounted bucket, cache on disk", way: "mount", rclone: "rcloneCached" },
};

const USAGE = `usage: npm run bench:files -- [options]
  --only part   cat or mount; several allowed
  --quick       3 rounds instead of 5
  --earlier dir a project in which 0.3.0 is installed; default: it is built once from the git history`;

const { only, quick, earlier = buildDirectory(EARLIER_COMMIT) } = readPartFlags(Object.keys(PARTS), USAGE);
const missing = lacks("rclone");
if (missing !== undefined) console.error(`skipped: ${missing}`);
console.log("| what | Skein | against | its figure | ratio |\n|---|---|---|---|---|");
for (const name of only) {
	if (name !== "mount" || (process.getuid?.() === 0 && existsSync("/dev/fuse"))) await compare(PARTS[name]!);
	else console.error("skipped: mounts need root and /dev/fuse");
}

async function compare({ title, way, rclone }: Part): Promise<void> {
	const entrants = {
		Skein: { way },
		"0.3.0": { way, project: earlier },
		...(missing === undefined && { rclone: { way: rclone } }),
	};
	const sides: { name: string; caller: Caller; rates: number[] }[] = [];
	try {
		for (const [name, options] of Object.entries(entrants))
			sides.push({ name, caller: (await open({ ...options, size: SIZE })) as Caller, rates: [] });
		// The first call counts the bytes, and is not measured.
		for (const { name, caller } of sides) await rateOf(name, caller);
		for (let round = 0; round < (quick ? 3 : 5); round += 1)
			for (const { name, caller, rates } of sides) rates.push(await rateOf(name, caller));
	} finally {
		await Promise.all(sides.map(({ caller }) => caller.close()));
	}
	const ours = sides[0]!.rates;
	const figure = (rates: number[]): string => `${Math.floor(median(rates).median)} MB/s`;
	for (const { name, rates } of sides.slice(1)) {
		const spread = median(rates.map((rate, round) => ours[round]! / rate));
		const ratio = `**${formatRatio(spread.median)}** ${formatSpread(spread)}`;
		console.log(`| ${title} | ${figure(ours)} | ${name} | ${figure(rates)} | ${ratio} |`);
	}
}

/** In MB/s. */
async function rateOf(name: string, caller: Caller): Promise<number> {
	const start = performance.now();
	if (!caller.accepts(await caller.call())) throw new Error(`${name} did not read the whole file`);
	return SIZE / 1_000 / (performance.now() - start);
}
