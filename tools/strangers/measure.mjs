// @ts-check
/**
 * Measures how long a client of a node has to wait while many strangers connect to the node's port, and does the same
 * with the simplest possible server. It prints both times as ratios to the time of the same client alone. It has no
 * limits that could fail, because times differ from machine to machine.
 *
 * The server, the strangers and the client (this process) have a process each. Each caller of the client asks one
 * request after the other, with a delay of a millisecond. Each result is the median over several rounds, in which all
 * cases take turns.
 */
import { execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { setTimeout as wait } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { createRuntime } from "skein";
import { answer } from "./answer.mjs";

const { values } = parseArgs({
	options: {
		rounds: { type: "string", default: "9" },
		seconds: { type: "string", default: "1" },
		// The number of strangers per second. With 0, their process sends as many as it can.
		rates: { type: "string", default: "200,500,2000,0" },
		// The number of callers at the same time.
		callers: { type: "string", default: "1,16" },
		seed: { type: "string", default: "1" },
	},
});
const [rounds, seconds, seed] = [Number(values.rounds), Number(values.seconds), values.seed];
const rates = values.rates.split(",").map(Number);
/** The rounds that do not count, because much of the code is still interpreted. */
const WARM_UP = 3;
/**
 * Three of the samples: a frame of an unknown kind, one that is too short, and one with the longest possible length.
 */
const FRAMES = ["2000000009", "1f00000001", "ffffffff01"];

/** @typedef {{ readonly name: string, readonly port: number, readonly pid: number, ask(): PromiseLike<unknown> }} Server */
/** @typedef {{ p99: number, strangers: number, cpu: number }} Figure */

const strangers = start("strangers.mjs", seed);
// On other machines, the strangers would have their own processors. Here they run only when no other process wants to
// (SCHED_IDLE).
execFileSync("chrt", ["--all-tasks", "--idle", "--pid", "0", String(strangers.pid)]);
const [node, bare] = [start("node.mjs"), start("bare-server.mjs")];
const [[nodePort], [barePort]] = await Promise.all([once(node, "message"), once(bare, "message")]);
const samples = await greetings();
const program = await createRuntime({
	node: { name: "client" },
	pool: { threads: 0 },
	discovery: { static: [`tcp://127.0.0.1:${nodePort}`] },
});
/** @type {readonly Server[]} */
const servers = [
	{ name: "node", port: nodePort, pid: Number(node.pid), ask: () => program.spawnFn(answer, 42) },
	{ name: "bare server", port: barePort, pid: Number(bare.pid), ask: await echoOf(barePort) },
];
const cases = values.callers
	.split(",")
	.map(Number)
	.flatMap((callers) =>
		[undefined, ...rates].flatMap((rate) => servers.map((server) => ({ server, callers, rate, figures: figures() }))),
	);
for (let round = 0; round < WARM_UP; round += 1) {
	for (const server of servers) await measure(server, undefined, 16);
}
for (let round = 0; round < rounds; round += 1) {
	for (const { server, rate, callers, figures } of cases) figures.push(await measure(server, rate, callers));
}
report();
await program.shutdown();
for (const child of [strangers, node, bare]) child.kill();
process.exit();

/** @returns {Figure[]} */
function figures() {
	return [];
}

/** @param {string} file @param {string[]} args */
function start(file, ...args) {
	return fork(fileURLToPath(new URL(file, import.meta.url)), args, { stdio: "inherit" });
}

/** Records what a program first sends to a node, with and without a frame after it. */
async function greetings() {
	const server = createServer().listen(0, "127.0.0.1");
	await once(server, "listening");
	const { port } = /** @type {import("node:net").AddressInfo} */ (server.address());
	const heard = once(server, "connection").then(async ([socket]) => {
		const [greeting] = await once(socket, "data");
		socket.destroy();
		server.close();
		return /** @type {Buffer} */ (greeting);
	});
	const seeds = { static: [`tcp://127.0.0.1:${port}`] };
	const stranger = await createRuntime({ node: { name: "stranger" }, pool: { threads: 0 }, discovery: seeds });
	const greeting = await heard;
	await stranger.shutdown();
	const frames = FRAMES.map((hex) => Buffer.concat([greeting, Buffer.from(hex.padEnd(80, "0"), "hex")]));
	return [greeting, ...frames].map((sample) => sample.toString("hex"));
}

/** @param {number} port */
async function echoOf(port) {
	const socket = connect({ port, host: "127.0.0.1", noDelay: true });
	await once(socket, "connect");
	socket.write("echo");
	const request = Buffer.alloc(36);
	/** @type {(() => void)[]} */
	const waiting = [];
	let heard = 0;
	socket.on("data", ({ length }) => {
		for (heard += length; heard >= request.length; heard -= request.length) waiting.shift()?.();
	});
	return () =>
		/** @type {Promise<void>} */ (
			new Promise((resolve) => {
				waiting.push(resolve);
				socket.write(request);
			})
		);
}

/** @param {Server} server @param {number | undefined} rate @param {number} callers @returns {Promise<Figure>} */
async function measure(server, rate, callers) {
	if (rate !== undefined) strangers.send({ port: server.port, rate, samples });
	/** @type {number[]} */
	const times = [];
	const [begin, cpuBefore] = [performance.now(), cpuOf(server.pid)];
	const call = async () => {
		while (performance.now() - begin < seconds * 1000) {
			const asked = performance.now();
			await server.ask();
			times.push(performance.now() - asked);
			await wait(1);
		}
	};
	await Promise.all(Array.from({ length: callers }, call));
	const cpu = cpuOf(server.pid) - cpuBefore;
	const took = (performance.now() - begin) / 1000;
	if (rate !== undefined) strangers.send({});
	const [made] = rate === undefined ? [0] : await once(strangers, "message");
	// Waits until the last strangers have left.
	await wait(100);
	times.sort((one, other) => one - other);
	const p99 = /** @type {number} */ (times[Math.floor(times.length * 0.99)]);
	return { p99: p99 * 1000, strangers: made / took, cpu: cpu / took };
}

/**
 * Returns the milliseconds of processor time that a process has used, or 0 if the operating system does not report it.
 * @param {number} pid
 */
function cpuOf(pid) {
	try {
		const fields = readFileSync(`/proc/${pid}/stat`, "utf8")
			.replace(/^.*\) /, "")
			.split(" ");
		return (Number(fields[11]) + Number(fields[12])) * 10;
	} catch {
		return 0;
	}
}

/** @param {Figure[]} all @param {keyof Figure} key */
function median(all, key) {
	const ordered = all.map((one) => one[key]).sort((one, other) => one - other);
	return /** @type {number} */ (ordered[ordered.length >> 1]);
}

function report() {
	console.log(`a client beside strangers, p99, medians of ${rounds} rounds of ${seconds} s:`);
	for (const { server, callers, rate, figures } of cases) {
		const isSame = (/** @type {typeof cases[number]} */ one) => one.server === server && one.callers === callers;
		const alone = /** @type {typeof cases[number]} */ (cases.find(isSame));
		const p99 = median(figures, "p99");
		if (rate === undefined) {
			console.log(`  ${callers} at a time, ${server.name} alone: ${p99.toFixed(0)} µs`);
			continue;
		}
		const ratio = p99 / median(alone.figures, "p99");
		const many = median(figures, "strangers");
		const cost = ((median(figures, "cpu") - median(alone.figures, "cpu")) / many) * 1000;
		const what = rate === 0 ? "as many strangers as can be sent" : `${rate} strangers a second`;
		const share = `${many.toFixed(0)} a second came, ${cost.toFixed(0)} µs of its CPU each`;
		console.log(
			`  ${callers} at a time, ${server.name} beside ${what}: ${p99.toFixed(0)} µs, ${ratio.toFixed(2)} times; ${share}`,
		);
	}
}
