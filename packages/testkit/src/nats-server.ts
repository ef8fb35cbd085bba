/** A real NATS server for tests. It uses a free port of this machine and has JetStream, whose directory is removed with it. */
import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, dirname, join } from "node:path";
import { freePort } from "./free-port.js";
import { PROGRAM_CACHE } from "./install-programs.js";

export interface NatsServer {
	/** `nats://127.0.0.1:port`. It stays the same after `restart`. */
	readonly uri: string;
	readonly port: number;
	/** Why there is no server, as the reason for skipping a test. Undefined if it runs. */
	readonly missing: string | undefined;
	/** Ends the server as a crash would. */
	kill(): Promise<void>;
	/** Starts the server again on its port. */
	restart(): Promise<void>;
	/** Stops the process without notifying anybody, or lets it continue. */
	freeze(on: boolean): void;
	/** Ends the server permanently and removes its directory. Idempotent. */
	stop(): Promise<void>;
}

export interface NatsServerOptions {
	/** Further lines for the server's configuration file, such as users and TLS. */
	readonly configuration?: string;
	/** The address that it listens on. Default 127.0.0.1. */
	readonly host?: string;
	/** The path of the program. Default: the one that is installed. */
	readonly program?: string | undefined;
}

export async function startNatsServer(options: NatsServerOptions = {}): Promise<NatsServer> {
	const { configuration = "", host = "127.0.0.1", program = findNatsServer() } = options;
	if (program === undefined) return createAbsent("missing nats-server: not on PATH");
	const directory = mkdtempSync(join(tmpdir(), "skein-nats-"));
	const file = join(directory, "server.conf");
	writeFileSync(file, `jetstream { store_dir: "${directory}", max_mem: 16M, max_file: 64M }\n${configuration}\n`);
	let child: ChildProcess | undefined;
	const onExit = () => child?.kill("SIGKILL");
	process.once("exit", onExit);
	const start = async (port: number): Promise<number> => {
		child = spawn(program, ["-c", file, "-a", host, "-p", String(port)], {
			stdio: ["ignore", "ignore", "pipe"],
		});
		return readPort(child);
	};
	const kill = async (): Promise<void> => {
		if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
		const ended = once(child, "exit");
		child.kill("SIGKILL");
		await ended;
	};
	const port = await start(-1);
	return {
		uri: `nats://127.0.0.1:${port}`,
		port,
		missing: undefined,
		kill,
		restart: async () => {
			await start(port);
		},
		freeze: (on) => void child?.kill(on ? "SIGSTOP" : "SIGCONT"),
		async stop() {
			process.off("exit", onExit);
			await kill();
			rmSync(directory, { recursive: true, force: true });
		},
	};
}

/** Three servers, called `s0`, `s1` and `s2`, that form a cluster. They choose a leader some moments later. */
export async function startNatsCluster(program?: string, configuration = ""): Promise<NatsServer[]> {
	const addresses = await Promise.all([0, 1, 2].map(async () => `127.0.0.1:${await freePort()}`));
	const routes = addresses.map((address) => `"nats://${address}"`).join(", ");
	return Promise.all(
		addresses.map((address, at) => {
			const cluster = `server_name: s${at}\ncluster { name: c, listen: "${address}", routes: [${routes}] }`;
			return startNatsServer({ program, configuration: `${cluster}\n${configuration}` });
		}),
	);
}

/** A leaf node, whose `stop` also stops its hub. Like each server of a cluster, it reports the name of a cluster, but it needs no election. */
export async function startNatsLeafNode(): Promise<NatsServer> {
	const address = `127.0.0.1:${await freePort()}`;
	const hub = await startNatsServer({ configuration: `leafnodes { listen: "${address}" }` });
	const remotes = `remotes: [ { url: "nats://${address}" } ]`;
	const leaf = await startNatsServer({ configuration: `server_name: leaf\nleafnodes { ${remotes} }` });
	return { ...leaf, stop: () => leaf.stop().finally(hub.stop) };
}

/** Waits until the server is ready. Its log says so, and names the port. */
function readPort(child: ChildProcess): Promise<number> {
	let log = "";
	return new Promise((resolve, reject) => {
		child.once("exit", (code) => reject(new Error(`nats-server ended with ${String(code)}:\n${log}`)));
		child.stderr!.setEncoding("utf8").on("data", (piece: string) => {
			log += piece;
			const port = /client connections on \S+:(\d+)/.exec(log)?.[1];
			if (port !== undefined && log.includes("Server is ready")) resolve(Number(port));
			if (log.length > 100_000) log = log.slice(-1_000);
		});
	});
}

function createAbsent(missing: string): NatsServer {
	const nothing = async () => {};
	return { uri: "nats://127.0.0.1:1", port: 1, missing, kill: nothing, restart: nothing, freeze() {}, stop: nothing };
}

const RELEASE = "unstable";
const KEYS = "/usr/share/keyrings/debian-archive-keyring.gpg";
const STEP_TIMEOUT_MS = 120_000;

/**
 * Finds the program `nats-server`: the one that is installed, and one of version 2.11 or later. Debian 12 has 2.9. There,
 * the package of Debian unstable is unpacked into a directory, and the machine itself stays as it is.
 * Undefined if it is not installed.
 */
export const findNatsServer = (): string | undefined =>
	findIn([...(process.env.PATH ?? "").split(delimiter), "/usr/sbin"]);

/** A server of version 2.11 or later. Undefined if there is none and none can be unpacked. */
export function unpackNatsServer(): string | undefined {
	const installed = findNatsServer();
	if (installed !== undefined && isRecent(installed)) return installed;
	const program = join(PROGRAM_CACHE, `nats-server-of-${RELEASE}`);
	if (!existsSync(program) && existsSync(KEYS)) {
		console.log(`Unpacking from Debian ${RELEASE} into ${PROGRAM_CACHE}, for the tests: nats-server`);
		mkdirSync(dirname(program), { recursive: true });
		// Other tests may do the same now.
		const directory = mkdtempSync(`${program}-`);
		unpackInto(directory);
		const unpacked = findIn([join(directory, "usr/bin"), join(directory, "usr/sbin")]);
		if (unpacked !== undefined) renameSync(unpacked, program);
		rmSync(directory, { recursive: true });
	}
	return existsSync(program) && isRecent(program) ? program : undefined;
}

const findIn = (directories: readonly string[]): string | undefined =>
	directories.map((directory) => join(directory, "nats-server")).find((path) => existsSync(path));

function isRecent(program: string): boolean {
	const [, major, minor] = /v(\d+)\.(\d+)/.exec(run(program, ["--version"])) ?? [];
	return Number(major) > 2 || (Number(major) === 2 && Number(minor) >= 11);
}

function unpackInto(directory: string): void {
	// The machine's own sources say where its packages come from.
	const mirror = /'(\S+\/debian)\/dists\//.exec(run("apt-get", ["--print-uris", "update"]))?.[1];
	if (mirror === undefined) return;
	for (const name of ["lists/partial", "archives/partial"]) mkdirSync(join(directory, name), { recursive: true });
	const sources = join(directory, "sources.list");
	writeFileSync(sources, `deb [signed-by=${KEYS}] ${mirror} ${RELEASE} main\n`);
	const options = [
		`Dir::Etc::sourcelist=${sources}`,
		"Dir::Etc::sourceparts=/dev/null",
		`Dir::State::lists=${join(directory, "lists")}`,
		`Dir::Cache=${directory}`,
		"Acquire::Retries=3",
	].flatMap((option) => ["-o", option]);
	run("apt-get", [...options, "update"], directory);
	run("apt-get", [...options, "download", "nats-server"], directory);
	const archive = readdirSync(directory).find((name) => name.endsWith(".deb"));
	if (archive !== undefined) run("dpkg-deb", ["-x", archive, "."], directory);
}

const run = (program: string, options: readonly string[], cwd?: string): string =>
	spawnSync(program, options, { cwd, encoding: "utf8", timeout: STEP_TIMEOUT_MS }).stdout ?? "";
