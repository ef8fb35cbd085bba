/** Runs the nodes and programs of the upgrade test. Each release has its own directory, with its own copy of the program. */
import { type ChildProcess, fork } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { ROOT, run } from "../support/install-skein.js";
import { COMPILER_OPTIONS } from "../support/user-project.js";
import type { Command } from "./fixtures/program.js";
import type { Side, Stage } from "./fixtures/workload.js";

export const NODES = ["a", "b", "c"] as const;
export type NodeName = (typeof NODES)[number];

const FIXTURES = fileURLToPath(new URL("fixtures", import.meta.url));
const CLI = "node_modules/skein/bin/skein.js";
const REPLY_TIMEOUT_MS = 180_000;
/** A busy machine must not turn the graceful stop of a node into the loss of a node. */
const GRACE = "60s";

export interface Program {
	/** Returns all failures of the program's workloads so far. */
	ask(command: Command): Promise<string[]>;
	/** Waits until the program has ended by itself, and returns its exit code. */
	end(): Promise<number | null>;
}

export class Deployment implements AsyncDisposable {
	/** What all processes have printed, in order. */
	output = "";
	readonly #root = mkdtempSync(join(tmpdir(), "skein-upgrade-"));
	/** A node keeps its address when it is replaced. Nothing else uses these loopback addresses meanwhile. */
	readonly #subnet = `127.${randomInt(1, 255)}.${randomInt(255)}`;
	readonly #nodes = new Map<NodeName, { child: ChildProcess; side: Side }>();
	readonly #children: ChildProcess[] = [];
	readonly #releases: Record<Side, string>;
	readonly #nats: string;
	#isBuilt = false;

	/** @param installed for each side, a project in which its release is installed */
	constructor(releases: Record<Side, string>, installed: Record<Side, string>, nats: string) {
		this.#releases = releases;
		this.#nats = nats;
		writeFileSync(join(this.#root, "ledger"), "");
		const served = { folder: join(this.#root, "served"), write: true };
		mkdirSync(served.folder);
		const config = { files: { served }, processes: { allow: ["head", "seq", "yes"] } };
		writeFileSync(join(this.#root, "node.json"), JSON.stringify(config));
		for (const [side, project] of Object.entries(installed)) {
			const folder = join(this.#root, side);
			cpSync(FIXTURES, join(folder, "src"), { recursive: true });
			cpSync(join(project, "node_modules"), join(folder, "node_modules"), { recursive: true, verbatimSymlinks: true });
			writeFileSync(join(folder, "package.json"), '{ "name": "shop", "type": "module" }');
		}
	}

	/** Builds the program with each release. */
	async build(): Promise<void> {
		const compilerOptions = { ...COMPILER_OPTIONS, rewriteRelativeImportExtensions: true };
		const builds = (["old", "new"] as const).map((side) => {
			const folder = join(this.#root, side);
			writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ compilerOptions, include: ["src"] }));
			// That release lacks the module, but compiles the workload that imports it.
			if (this.#releases[side] === "0.3.0")
				writeFileSync(join(folder, "src/missing.d.ts"), 'declare module "skein/data";');
			mkdirSync(join(folder, "node_modules/@types"), { recursive: true });
			for (const name of ["node_modules/ts-morph", "node_modules/@types/node"]) {
				rmSync(join(folder, name), { recursive: true, force: true });
				symlinkSync(join(ROOT, name), join(folder, name));
			}
			return run(folder, process.execPath, CLI, "build");
		});
		await Promise.all(builds);
		this.#isBuilt = true;
	}

	async startNode(name: NodeName, side: Side): Promise<void> {
		const entries = readdirSync(join(FIXTURES, "workloads")).flatMap((file) => [
			"--entry",
			this.#module(`workloads/${file}`),
		]);
		const flags = ["--name", name, "--label", `side=${side}`, "--transport", this.#address(name), "--grace", GRACE];
		const args = ["node", ...flags, ...entries, "--threads", "1", "--config", join(this.#root, "node.json")];
		const child = this.#fork(`${side} node ${name}`, side, CLI, { args });
		this.#nodes.set(name, { child, side });
		await reply(child, `node ${name}`);
	}

	/** Sends SIGTERM, and returns the exit code. */
	stopNode(name: NodeName): Promise<number | null> {
		const { child } = this.#nodes.get(name)!;
		this.#nodes.delete(name);
		child.kill("SIGTERM");
		return exitCode(child);
	}

	/** Describes the nodes that run now. */
	stage(id: string): Stage {
		const nodes = [...this.#nodes].map(([name, { side }]) => ({ name, side, release: this.#releases[side] }));
		return { id, nodes };
	}

	/** @param seeds the nodes whose addresses it is given. It learns of the others from them. */
	async startProgram(side: Side, seeds: readonly NodeName[] = NODES): Promise<Program> {
		const name = `${side} program`;
		const execArgv = this.#isBuilt ? [] : ["--import", "skein/register"];
		const env = { SKEIN_POOL_THREADS: "0", SKEIN_DISCOVERY_STATIC: this.#addresses(seeds) };
		const child = this.#fork(name, side, this.#module("program.ts"), { execArgv, env });
		await reply(child, name);
		return {
			async ask(command) {
				child.send(command);
				return ((await reply(child, name)) as { failures: string[] }).failures;
			},
			end() {
				child.disconnect();
				return exitCode(child);
			},
		};
	}

	async [Symbol.asyncDispose](): Promise<void> {
		for (const child of this.#children) child.kill("SIGKILL");
		await Promise.all(this.#children.map(exitCode));
		rmSync(this.#root, { recursive: true, force: true });
	}

	#module(file: string): string {
		return this.#isBuilt ? `dist/${file.replace(/\.ts$/, ".js")}` : `src/${file}`;
	}

	#address(name: NodeName): string {
		return `tcp://${this.#subnet}.${NODES.indexOf(name) + 1}:17420`;
	}

	#addresses(names: readonly NodeName[]): string {
		return names.map((name) => this.#address(name)).join(",");
	}

	#fork(name: string, side: Side, file: string, { args = [], execArgv = [], env }: ForkOptions): ChildProcess {
		const cwd = join(this.#root, side);
		const child = fork(join(cwd, file), args, {
			cwd,
			execArgv,
			stdio: ["ignore", "pipe", "pipe", "ipc"],
			env: {
				...process.env,
				NODE_OPTIONS: "",
				UPGRADE_SIDE: side,
				UPGRADE_LEDGER: join(this.#root, "ledger"),
				UPGRADE_SERVED: join(this.#root, "served"),
				SKEIN_SECRET: "the secret of the upgrade test",
				SKEIN_DISCOVERY_STATIC: this.#addresses(NODES),
				SKEIN_ACTORS_STORE: this.#nats,
				SKEIN_DURABLE_SERVER: this.#nats,
				SKEIN_DURABLE_LEASE: "30s",
				SKEIN_LIMITS_IDLE_TIMEOUT: GRACE,
				...env,
			},
		});
		for (const stream of [child.stdout!, child.stderr!]) {
			stream.setEncoding("utf8").on("data", (text: string) => {
				this.output += `[${name}] ${text}`;
			});
		}
		this.#children.push(child);
		return child;
	}
}

interface ForkOptions {
	readonly args?: string[];
	readonly execArgv?: string[];
	readonly env?: NodeJS.ProcessEnv;
}

function reply(child: ChildProcess, name: string): Promise<unknown> {
	let timer: NodeJS.Timeout;
	return new Promise((resolve, reject) => {
		timer = setTimeout(() => reject(new Error(`${name} did not answer`)), REPLY_TIMEOUT_MS);
		child.once("message", resolve);
		child.once("exit", (code, signal) => reject(new Error(`${name} ended with ${code ?? signal}`)));
	}).finally(() => clearTimeout(timer));
}

async function exitCode(child: ChildProcess): Promise<number | null> {
	const isRunning = child.exitCode === null && child.signalCode === null;
	if (isRunning) await once(child, "exit", { signal: AbortSignal.timeout(REPLY_TIMEOUT_MS) });
	return child.exitCode;
}
