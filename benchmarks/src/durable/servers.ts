/**
 * The servers of the benchmark, each with its data in `directory`. Unlike those of the tests, they write to the disk as in production:
 * PostgreSQL at each commit, Redis once a second, and NATS every two minutes.
 */
import { type ChildProcess, execFileSync, type SpawnOptions } from "node:child_process";
import { chmodSync, chownSync } from "node:fs";
import { dirname, join } from "node:path";
import { findNatsServer, findPostgres, freePort } from "@skein/testkit";
import { startProcess, waitFor } from "./processes.js";

export interface Server {
	readonly address: string;
	readonly child: ChildProcess;
}

export async function startNats(directory: string): Promise<Server> {
	const port = String(await freePort());
	const args = ["-js", "-sd", directory, "-a", "127.0.0.1", "-p", port];
	const child = await serve(findNatsServer() ?? "nats-server", args, "Server is ready");
	return { address: `nats://127.0.0.1:${port}`, child };
}

/** Its address is only the port. */
export async function startRedis(directory: string): Promise<Server> {
	const port = String(await freePort());
	const storage = ["--appendonly", "yes", "--appendfsync", "everysec", "--save", "", "--dir", directory];
	const child = await serve("redis-server", ["--port", port, "--bind", "127.0.0.1", ...storage], "Ready to accept");
	return { address: port, child };
}

export async function startPostgres(directory: string): Promise<Server> {
	// The server refuses to run as root.
	const idOf = (flag: string): number => Number(execFileSync("id", [flag, "postgres"]));
	const user = process.getuid?.() === 0 ? { uid: idOf("-u"), gid: idOf("-g") } : undefined;
	if (user !== undefined) {
		chmodSync(dirname(directory), 0o711);
		chownSync(directory, user.uid, user.gid);
	}
	const options = { ...user, cwd: directory };
	const data = ["-D", join(directory, "data")];
	const setup = ["-U", "skein", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync"];
	execFileSync(postgresProgram("initdb"), [...data, ...setup], options);
	const port = String(await freePort());
	const args = [
		...data,
		"-p",
		port,
		"-h",
		"127.0.0.1",
		"-k",
		directory,
		"-c",
		"shared_buffers=1GB",
		"-c",
		"max_wal_size=4GB",
	];
	const child = await serve(postgresProgram("postgres"), args, "ready to accept", options, "SIGQUIT");
	return { address: `postgres://skein@127.0.0.1:${port}/postgres`, child };
}

/** Returns the path of a program of PostgreSQL, such as `psql`. */
export function postgresProgram(name: string): string {
	const server = findPostgres();
	if (server === undefined)
		throw new Error("PostgreSQL is not installed. Install it, or select other rows with --only.");
	return join(dirname(server), name);
}

async function serve(
	program: string,
	args: readonly string[],
	ready: string,
	options: SpawnOptions = {},
	signal?: NodeJS.Signals,
): Promise<ChildProcess> {
	const child = startProcess(program, args, options, signal);
	await waitFor<void>(child, (done) => {
		for (const output of [child.stdout!, child.stderr!])
			output.setEncoding("utf8").on("data", (text: string) => text.includes(ready) && done());
	});
	return child;
}
