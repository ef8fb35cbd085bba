// @ts-check
/**
 * `npm run hosts`: real node processes. First 20 on this machine, to see how long the eleventh takes to join. Then, for root, ten hosts in network
 * namespaces, of which three are cut off for a while: which calls are lost? All addresses are of this machine or of the namespaces, which have no
 * way out and are removed at the end.
 */
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { canMakeHosts, makeHosts } from "./make-hosts.mjs";
import { startNode, startProgram, stopAll } from "./processes.mjs";

const folder = mkdtempSync(join(tmpdir(), "skein-hosts-"));
const SECRET = { SKEIN_SECRET: "of this measurement" };
const settings = (/** @type {string} */ transport, /** @type {string} */ seed) => ({
	...SECRET,
	SKEIN_TRANSPORT: transport,
	SKEIN_DISCOVERY_STATIC: seed,
});

async function measureJoining() {
	const first = await startNode("n1", settings("tcp://127.0.0.1:0", ""));
	for (let number = 2; number <= 20; number += 1) {
		const begin = performance.now();
		const { child } = await startNode(`n${number}`, settings("tcp://127.0.0.1:0", first.address));
		if (number !== 11 && number !== 20) continue;
		const usage = readFileSync(`/proc/${child.pid}/stat`, "utf8").split(" ");
		const busy = (Number(usage[13]) + Number(usage[14])) * 10;
		console.log(
			`node ${number} has joined ${Math.round(performance.now() - begin)} ms after its process was started, of which it worked ${busy} ms`,
		);
	}
	await stopAll();
}

const HOSTS = 10;
const CUT = 3;

/** @param {readonly import("./make-hosts.mjs").Host[]} hosts */
async function measureCut(hosts) {
	const log = join(folder, "begun");
	writeFileSync(log, "");
	const seed = `tcp://${hosts[0]?.address}:7420`;
	for (const [at, host] of hosts.entries())
		await startNode(`host-${at + 1}`, settings(`tcp://${host.address}:7420`, at === 0 ? "" : seed), host);
	const program = { SKEIN_NODE_NAME: "caller", SKEIN_POOL_THREADS: "0", SKEIN_DISCOVERY_JOIN_TIMEOUT: "60s" };
	const calls = { ...SECRET, ...program, SKEIN_DISCOVERY_STATIC: seed };
	const caller = startProgram(["caller.ts", log, String(HOSTS)], calls, hosts[0]);
	await once(caller, "message");
	/** Which call has begun on which host. */
	const readBegun = () =>
		new Map(
			readFileSync(log, "utf8")
				.trim()
				.split("\n")
				.map((line) => /** @type {[string, string]} */ (line.split(" "))),
		);
	// The thread of a host starts with its first call, which takes a while on a busy machine.
	while (new Set(readBegun().values()).size < HOSTS) await wait(500);
	await wait(5_000);
	const cut = hosts.slice(-CUT);
	const names = cut.map((host) => `host-${hosts.indexOf(host) + 1}`);
	console.log(`the caller reaches ${HOSTS} hosts; ${names.join(", ")} are cut off for 25 s`);
	for (const host of cut) host.moveTo(1);
	await wait(25_000);
	for (const host of cut) host.moveTo(0);
	await wait(20_000);
	caller.send("stop");
	const [result] = await once(caller, "message");
	const { made, answered, lost, failed, nodes } =
		/** @type {{ made: number, answered: number, lost: number[], failed: string[], nodes: number }} */ (result);
	const begun = readBegun();
	const there = lost.filter((call) => names.includes(begun.get(String(call)) ?? ""));
	console.log(
		`${made} calls, ${answered} answered, ${lost.length} lost, ${failed.length} failed otherwise; ${nodes} hosts are there again`,
	);
	console.log(
		`of the lost ones ${there.length} had begun on the side that was cut off, and ${lost.length - there.length} had not`,
	);
	console.log(`of those that may be retried, ${lost.filter((call) => call % 2 === 1).length} were lost`);
}

/** @type {ReturnType<typeof makeHosts> | undefined} */
let made;
try {
	if (!process.argv.includes("--only-cut")) await measureJoining();
	if (canMakeHosts()) {
		made = makeHosts(HOSTS);
		await measureCut(made.hosts);
	} else console.log("only root can make network namespaces, so the cut was left out");
} finally {
	await stopAll();
	made?.remove();
	rmSync(folder, { recursive: true, force: true });
}
