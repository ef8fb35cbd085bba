// Tests keyed actors in network partitions between five machines, with TCP and the default timeouts. The machines are network
// namespaces of this one.
import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { it, type TestContext } from "vitest";
import { ROOT } from "../support/install-skein.js";
import { builtRelease } from "../support/releases.js";
import { canMakeHosts, makeHosts } from "./make-hosts.mjs";
import { start, stop } from "./processes.mjs";

const NAMES = [..."abcde"];
const PROGRAM = "hosts/keyed-node.ts";
const POLL = { timeout: 120_000, interval: 500 };
const TIMEOUT_MS = 900_000;

/** @param installed a directory in whose `node_modules` the release is */
function makeProject(folder: string, installed: string): string {
	for (const file of [PROGRAM, "e2e/fixtures/logged-actor.ts"]) cpSync(join(ROOT, "tests", file), join(folder, file));
	writeFileSync(join(folder, "package.json"), '{ "name": "bank", "type": "module" }');
	symlinkSync(join(installed, "node_modules"), join(folder, "node_modules"));
	return folder;
}

/** Sets of nodes are written as their names in a row, such as "abc". @param older the nodes that run the last release */
async function startCluster({ expect, skip, onTestFinished }: TestContext, older = "") {
	if (!canMakeHosts()) skip("needs network namespaces, so root and iproute2");
	const { hosts, remove } = makeHosts(NAMES.length);
	const folder = mkdtempSync(join(tmpdir(), "skein-partitions-"));
	const children = new Map<string, ChildProcess>();
	onTestFinished(async () => {
		await Promise.all(children.values().map((child) => stop(child, "SIGKILL")));
		remove();
		rmSync(folder, { recursive: true });
	});
	const current = makeProject(join(folder, "current"), ROOT);
	const last = older === "" ? current : makeProject(join(folder, "last"), (await builtRelease()).folder);
	const addresses = hosts.map(({ address }) => `tcp://${address}:7420`);
	for (const [at, name] of NAMES.entries()) {
		const args = ["--import", "skein/register", PROGRAM, name, addresses[at]!, ...addresses.toSpliced(at, 1)];
		children.set(name, start(args, { NODE_NO_WARNINGS: "1" }, hosts[at], older.includes(name) ? last : current));
	}
	await Promise.all(children.values().map((child) => once(child, "message")));

	/** The key of an actor is the file in which it logs its starts and stops. */
	const keys = Array.from({ length: 12 }, (_, at) => join(folder, `account-${at}`));
	const ask = async (name: string, asked: string[]): Promise<{ found: string[]; nodes: string }> => {
		const child = children.get(name)!;
		child.send(asked);
		return (await once(child, "message"))[0];
	};
	/** Waits until each node of the side knows just that side, and gets this for each of the keys. */
	const until = async (side: string, result: RegExp): Promise<void> => {
		const wanted = { nodes: side, found: keys.map(() => expect.stringMatching(result)) };
		await Promise.all([...side].map((name) => expect.poll(() => ask(name, keys), POLL).toEqual(wanted)));
	};
	const untilContinues = (side: string) => until(side, new RegExp(`^[${side}]$`));
	for (const name of NAMES) await expect.poll(() => ask(name, []), POLL).toMatchObject({ nodes: "abcde" });
	await untilContinues("abcde");
	return {
		untilContinues,
		untilCutOff: (side: string) => until(side, /^SKEIN_CLUSTER_SPLIT$/),
		partition(...sides: string[]): void {
			for (const [at, name] of NAMES.entries()) hosts[at]!.moveTo(sides.findIndex((side) => side.includes(name)));
		},
		expectOneCopyAtATime(): void {
			for (const key of keys) expect(readFileSync(key, "utf8")).toMatch(/^(start on (.)\nstop on \2\n)*start on .\n$/);
		},
	};
}

it.concurrent(
	"no actor runs twice if a node moves to the side that has lost",
	async (context) => {
		const cluster = await startCluster(context);
		cluster.partition("abc", "de");
		await Promise.all([cluster.untilContinues("abc"), cluster.untilCutOff("de")]);
		cluster.partition("ab", "cde");
		await cluster.untilContinues("ab");
		await cluster.untilCutOff("cde");
		cluster.partition("abcde");
		await cluster.untilContinues("abcde");
		cluster.expectOneCopyAtATime();
	},
	TIMEOUT_MS,
);

it.concurrent(
	"a majority returns after no side has survived, although a node stays away",
	async (context) => {
		const cluster = await startCluster(context);
		cluster.partition("ab", "cd", "e");
		await Promise.all(["ab", "cd", "e"].map(cluster.untilCutOff));
		cluster.partition("abcd", "e");
		await Promise.all([cluster.untilContinues("abcd"), cluster.untilCutOff("e")]);
		cluster.partition("abcde");
		await cluster.untilContinues("abcde");
		cluster.expectOneCopyAtATime();
	},
	TIMEOUT_MS,
);

it.concurrent(
	"nodes of the last release and of this one agree on the surviving side, and all rejoin",
	async (context) => {
		const cluster = await startCluster(context, "ad");
		cluster.partition("abc", "de");
		await Promise.all([cluster.untilContinues("abc"), cluster.untilCutOff("de")]);
		cluster.partition("abcde");
		await cluster.untilContinues("abcde");
		cluster.partition("ab", "cd", "e");
		await Promise.all(["ab", "cd", "e"].map(cluster.untilCutOff));
		cluster.partition("abcde");
		await cluster.untilContinues("abcde");
		cluster.expectOneCopyAtATime();
	},
	TIMEOUT_MS,
);
