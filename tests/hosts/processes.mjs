// @ts-check
/** Starts nodes and programs with the packed product, on hosts in network namespaces or on this machine, and ends them all. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { findNatsServer } from "@skein/testkit";

/** @typedef {import("./make-hosts.mjs").Host} Host */
/** @typedef {import("node:child_process").ChildProcess} ChildProcess */

const path = (/** @type {string} */ relative) => fileURLToPath(new URL(relative, import.meta.url));
const CLI = path("../../node_modules/skein/bin/skein.js");
const REGISTER = new URL("../../node_modules/skein/dist/register.js", import.meta.url).href;

/** @type {Set<ChildProcess>} */
const children = new Set();

/**
 * Starts a program of this directory, which can send messages. Its configuration is in the variables.
 * @param {string[]} command
 * @param {NodeJS.ProcessEnv} env
 * @param {Host} [host]
 */
export function startProgram([file = "", ...args], env, host) {
	return start(["--import", REGISTER, path(file), ...args], env, host);
}

/**
 * Resolves when the node runs.
 * @param {string} name
 * @param {NodeJS.ProcessEnv} env
 * @param {Host} [host]
 */
export async function startNode(name, env, host) {
	const flags = ["--name", name, "--entry", path("functions.ts"), "--threads", "1", "--quiet"];
	const child = start([CLI, "node", ...flags], env, host);
	const [message] = await Promise.race([
		once(child, "message"),
		once(child, "exit").then(([code]) => Promise.reject(new Error(`node ${name} ended with ${code}`))),
	]);
	return { child, address: /** @type {{ ready: string }} */ (message).ready };
}

/**
 * Resolves when a NATS server runs.
 * @param {Host} host
 * @param {string[]} args
 */
export async function startNats(host, ...args) {
	const server = track(spawn(...host.command(findNatsServer() ?? "nats-server", ...args), { stdio: "pipe" }));
	let log = "";
	for await (const piece of server.stderr.iterator({ destroyOnReturn: false })) {
		log += piece;
		if (log.includes("Server is ready")) return;
	}
	throw new Error(`nats-server has ended: ${log}`);
}

export async function stopAll() {
	await Promise.all([...children].map((child) => stop(child, "SIGKILL")));
}

/** @param {ChildProcess} child @param {NodeJS.Signals} signal */
export async function stop(child, signal) {
	if (!children.has(child)) return;
	const ended = once(child, "exit");
	child.kill(signal);
	await ended;
}

/**
 * Starts Node.js with these arguments.
 * @param {string[]} args
 * @param {NodeJS.ProcessEnv} env
 * @param {Host | undefined} host
 */
export function start(args, env, host, cwd = path(".")) {
	/** @type {[string, string[]]} */
	const command = host === undefined ? [process.execPath, args] : host.command(process.execPath, ...args);
	const child = spawn(...command, {
		env: { ...process.env, ...env },
		stdio: ["ignore", "inherit", "inherit", "ipc"],
		cwd,
	});
	return track(child);
}

/** @template {ChildProcess} T @param {T} child */
function track(child) {
	children.add(child);
	child.on("exit", () => children.delete(child));
	return child;
}
