/**
 * Files of another process, read with `openFile` and through a mount, compared with a copy over a plain Unix socket.
 * Run it by itself, as root on Linux: `npx skein run benchmarks/src/files/measure.ts`.
 *
 * All of them take turns. Each round creates a new mount with an empty cache, and then a second one with that cache,
 * for which the kernel has no pages.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, mkdtempSync, openSync, readSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { createConnection } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createRuntime } from "skein";
import { openFile } from "skein/files";

const ROUNDS = 7;
const MEBIBYTE = 2 ** 20;
const SIZE = 256 * MEBIBYTE;
const SPARSE = 10 * 1024 * MEBIBYTE;
const SMALL_READS = 4_000;

const directory = mkdtempSync(join(tmpdir(), "skein-files-"));
const [data, mounted, cache, copy] = ["data", "mounted", "cache", "copy"].map((name) => join(directory, name)) as [
	string,
	string,
	string,
	string,
];
for (const one of [data, mounted]) mkdirSync(one);
const line = (number: number): string => `${String(number).padStart(62)};\n`;
const log = join(data, "log");
writeFileSync(log, Buffer.concat(Array.from({ length: SIZE / MEBIBYTE }, (_, i) => linesFrom(i * 16_384))));
writeFileSync(join(data, "sparse"), "");
truncateSync(join(data, "sparse"), SPARSE);
writeFileSync(join(directory, "skein.config.json"), JSON.stringify({ files: { data: "data" } }));

function linesFrom(first: number): Buffer {
	return Buffer.from(Array.from({ length: 16_384 }, (_, i) => line(first + i)).join(""));
}

const skein = fileURLToPath(new URL("../../../node_modules/skein/bin/skein.js", import.meta.url));
/** Starts a program and waits for its first line. */
async function start(program: string, ...args: readonly string[]): Promise<ChildProcess> {
	const child = spawn(program, args, { cwd: directory, stdio: ["ignore", "pipe", "inherit"] });
	await once(child.stdout!, "data");
	child.stdout!.resume();
	return child;
}
async function end(child: ChildProcess): Promise<void> {
	const exited = once(child, "exit");
	child.kill();
	await exited;
}

const at = `unix://${join(directory, "far")}`;
const far = await start(process.execPath, skein, "node", "--name", "far", "--transport", at, "--threads", "0");
const socket = join(directory, "plain");
const serve = `require("net").createServer((to) => require("fs").createReadStream("${log}", { highWaterMark: ${MEBIBYTE} }).pipe(to))
	.listen("${socket}", () => console.log("ready"))`;
const plain = await start(process.execPath, "-e", serve);
const mountFar = (): Promise<ChildProcess> =>
	start(process.execPath, skein, "mount", "skein://far/data", mounted, "--seed", at, "--cache", cache);

async function timeOf(work: () => unknown): Promise<number> {
	const begin = performance.now();
	await work();
	return performance.now() - begin;
}
const shell = async (command: string): Promise<void> => {
	const [code] = await once(spawn("sh", ["-c", command], { cwd: directory }), "exit");
	if (code !== 0) throw new Error(`${command} ended with ${code}`);
};

/** The plain link: nobody keeps the bytes. */
async function readPlain(): Promise<void> {
	let bytes = 0;
	for await (const piece of createConnection(socket)) bytes += (piece as Buffer).length;
	if (bytes !== SIZE) throw new Error(`${bytes} bytes arrived`);
}

/**
 * Reads 4 KiB here and there, and returns the milliseconds of each.
 * @param shift another one leads to other pages of the same blocks
 */
function readHereAndThere(shift: number): number[] {
	const file = openSync(join(mounted, "log"), "r");
	const bytes = new Uint8Array(4096);
	const times = Array.from({ length: SMALL_READS }, (_, i) => {
		const begin = performance.now();
		readSync(file, bytes, 0, bytes.length, ((i * 40_503 + shift) % (SIZE / 4096)) * 4096);
		return performance.now() - begin;
	});
	closeSync(file);
	return times;
}

const seen: Record<string, number[]> = {};
const note = (what: string, ...figures: readonly number[]): void => {
	seen[what] = [...(seen[what] ?? []), ...figures];
};
const rate = (milliseconds: number): number => SIZE / MEBIBYTE / (milliseconds / 1_000);

const runtime = await createRuntime({ pool: { threads: 0 }, discovery: { static: [at] } });
await runtime.ready;
for (let round = 0; round < ROUNDS; round += 1) {
	const first = () => runtime.run(async () => (await openFile("skein://far/data/sparse")).read((round + 1) * 1e9, 1));
	note("openFile: first byte of 10 GiB, ms", await timeOf(first));
	note("plain link, MiB/s", rate(await timeOf(readPlain)));
	const cold = await mountFar();
	note("mount: first line, ms", await timeOf(() => shell("head -n 1 mounted/log > first")));
	const toLast = await timeOf(() => shell("cat mounted/log > /dev/null"));
	note("mount: all lines, ms", toLast);
	note("mount, nothing cached, MiB/s", rate(toLast));
	note("mount, pages of the kernel, MiB/s", rate(await timeOf(() => shell("cat mounted/log > /dev/null"))));
	await end(cold);
	const warm = await mountFar();
	note("mount, cached on disk, MiB/s", rate(await timeOf(() => shell("cat mounted/log > /dev/null"))));
	await end(warm);
	const other = await mountFar();
	note("mount, cached on disk, 4 KiB here and there, ms", ...readHereAndThere(0));
	note("mount, cached in memory, 4 KiB here and there, ms", ...readHereAndThere(1));
	await end(other);
	const copied = await timeOf(() =>
		shell(`"${process.execPath}" -e '
		require("net").createConnection("${socket}").pipe(require("fs").createWriteStream("${copy}"))'; head -n 1 copy > first`),
	);
	note("plain copy: first line, ms", copied);
	note("plain copy: all lines, ms", copied + (await timeOf(() => shell("cat copy > /dev/null"))));
	rmSync(cache, { recursive: true });
}
for (const [what, figures] of Object.entries(seen)) {
	const sorted = figures.sort((a, b) => a - b);
	const part = (share: number): string => sorted[Math.floor((sorted.length - 1) * share)]!.toPrecision(3);
	console.log(`${what}: ${part(0.5)} (${part(0)}–${part(1)}), p99 ${part(0.99)}`);
}
await runtime.shutdown();
await Promise.all([end(far), end(plain)]);
rmSync(directory, { recursive: true });
