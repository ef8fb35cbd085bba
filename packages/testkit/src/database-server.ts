/** Real database servers for tests: PostgreSQL, PgBouncer and Redis. Each has a free port of this machine, and a directory that is removed with it. */
import { type ChildProcess, execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chownSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { promisify } from "node:util";
import { freePort } from "./free-port.js";

export interface DatabaseServer {
	/** An address with a login, as people write it. */
	readonly uri: string;
	/** Why there is no server, as the reason for skipping a test. Undefined if it runs. */
	readonly missing: string | undefined;
	/** Ends the server as a crash would. */
	kill(): Promise<void>;
	/** The same, if it runs, and starts it again. */
	restart(): Promise<void>;
	/** Suspends all its processes until `meanwhile` has settled. Its connections stay open. It needs Linux. */
	freeze(meanwhile: () => Promise<unknown>): Promise<void>;
	/** Idempotent. */
	stop(): Promise<void>;
}

interface Start {
	readonly program: string;
	readonly folder: string;
	readonly args: readonly string[];
	/** What the server says when it is ready. */
	readonly ready: string;
	readonly user?: { readonly uid: number; readonly gid: number } | undefined;
}

/** Returns the path of the server's program, or undefined if it is not installed. */
export function findPostgres(): string | undefined {
	const directories = existsSync("/usr/lib/postgresql") ? readdirSync("/usr/lib/postgresql") : [];
	return find(
		"postgres",
		directories.map((version) => `/usr/lib/postgresql/${version}/bin`),
	);
}

export async function startPostgres(): Promise<DatabaseServer> {
	const program = findPostgres();
	if (program === undefined) return absent("missing postgres: not installed");
	const { folder, user } = directoryOfPostgres();
	const data = join(folder, "data");
	const initArgs = ["-D", data, "-U", "skein", "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync"];
	const made = spawnSync(program.replace(/postgres$/, "initdb"), initArgs, { ...user, cwd: folder, encoding: "utf8" });
	if (made.status !== 0) throw new Error(`initdb failed: ${made.stderr}`);
	return servePostgres({ program, folder, user, ready: "ready to accept connections" });
}

/** Starts a streaming replica from a base backup. `SELECT pg_promote()` makes it a primary. @param primary the address of a server of `startPostgres` */
export async function startPostgresReplica(primary: string): Promise<DatabaseServer> {
	const program = findPostgres();
	if (program === undefined) return absent("missing postgres: not installed");
	const { folder, user } = directoryOfPostgres();
	const args = ["-d", primary, "-D", join(folder, "data"), "--write-recovery-conf", "--checkpoint=fast", "--no-sync"];
	// It must not block, because the address may be that of a proxy in this process.
	await promisify(execFile)(program.replace(/postgres$/, "pg_basebackup"), args, { ...user, cwd: folder });
	return servePostgres({ program, folder, user, ready: "started streaming WAL" });
}

async function servePostgres(start: Omit<Start, "args">): Promise<DatabaseServer> {
	const { folder } = start;
	const port = await freePort();
	const args = ["-D", join(folder, "data"), "-p", `${port}`, "-h", "127.0.0.1", "-k", folder, "-c", "fsync=off"];
	return serve(`postgres://skein@127.0.0.1:${port}/postgres`, { ...start, args });
}

/** Starts PgBouncer in transaction mode, in front of a server of `startPostgres`. */
export async function startPgBouncer(postgres: DatabaseServer): Promise<DatabaseServer> {
	const program = find("pgbouncer") ?? find("pgbouncer", ["/usr/sbin"]);
	if (postgres.missing !== undefined) return absent(postgres.missing);
	if (program === undefined) return absent("missing pgbouncer: not installed");
	const { folder, user } = directoryOfPostgres();
	const address = new URL(postgres.uri);
	const database = `* = host=127.0.0.1 port=${address.port} user=${address.username}`;
	address.port = `${await freePort()}`;
	const settings = [
		...["listen_addr = 127.0.0.1", `listen_port = ${address.port}`, "unix_socket_dir =", "auth_type = any"],
		// With few connections that take turns, a client soon misses what it has left in one.
		...["pool_mode = transaction", "default_pool_size = 3", "server_round_robin = 1", "server_login_retry = 1"],
	];
	writeFileSync(join(folder, "pgbouncer.ini"), ["[databases]", database, "[pgbouncer]", ...settings, ""].join("\n"));
	return serve(address.href, { program, folder, args: ["pgbouncer.ini"], ready: "process up", user });
}

export async function startRedis(): Promise<DatabaseServer> {
	const program = find("redis-server") ?? find("valkey-server");
	if (program === undefined) return absent("missing redis-server: not on PATH");
	const folder = mkdtempSync(join(tmpdir(), "skein-redis-"));
	const port = await freePort();
	const args = ["--port", `${port}`, "--bind", "127.0.0.1", "--requirepass", "secret", "--appendonly", "yes"];
	const all = [...args, "--appendfsync", "always", "--dir", folder];
	return serve(`redis://:secret@127.0.0.1:${port}`, {
		program,
		folder,
		args: all,
		ready: "Ready to accept connections",
	});
}

/** PostgreSQL and PgBouncer refuse to run as root. */
function directoryOfPostgres(): Pick<Start, "folder" | "user"> {
	const folder = mkdtempSync(join(tmpdir(), "skein-postgres-"));
	const user = process.getuid?.() === 0 ? userOf("postgres") : undefined;
	if (user !== undefined) chownSync(folder, user.uid, user.gid);
	return { folder, user };
}

async function serve(uri: string, start: Start): Promise<DatabaseServer> {
	const { program, folder, args, ready, user } = start;
	let child: ChildProcess | undefined;
	const onExit = () => child?.kill("SIGKILL");
	process.once("exit", onExit);
	const begin = (): Promise<void> => {
		const server = spawn(program, args, { ...user, cwd: folder, stdio: ["ignore", "pipe", "pipe"] });
		child = server;
		let log = "";
		return new Promise((resolve, reject) => {
			server.once("exit", (code) => reject(new Error(`${program} ended with ${code}:\n${log}`)));
			for (const output of [server.stdout, server.stderr])
				output.setEncoding("utf8").on("data", (piece: string) => {
					log = `${log}${piece}`.slice(-10_000);
					if (log.includes(ready)) resolve();
				});
		});
	};
	const end = async (): Promise<void> => {
		if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
		const ended = once(child, "exit");
		// PostgreSQL ends all its processes at this signal, and recovers at the next start.
		child.kill("SIGQUIT");
		await ended;
	};
	await begin();
	return {
		uri,
		missing: undefined,
		kill: end,
		async freeze(meanwhile) {
			const pid = child!.pid!;
			// A suspended parent neither starts children nor collects them, so their ids stay theirs.
			process.kill(pid, "SIGSTOP");
			while (!/\) T /.test(readFileSync(`/proc/${pid}/stat`, "utf8"))) await new Promise(setImmediate);
			const children = (readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").match(/\d+/g) ?? []).map(Number);
			for (const one of children) process.kill(one, "SIGSTOP");
			try {
				await meanwhile();
			} finally {
				for (const one of [...children, pid]) process.kill(one, "SIGCONT");
			}
		},
		async restart() {
			await end();
			await begin();
		},
		async stop() {
			process.off("exit", onExit);
			await end();
			rmSync(folder, { recursive: true, force: true });
		},
	};
}

const find = (name: string, directories: readonly string[] = (process.env.PATH ?? "").split(delimiter)) =>
	directories.map((directory) => join(directory, name)).find((path) => existsSync(path));

function userOf(name: string): { readonly uid: number; readonly gid: number } {
	const line = readFileSync("/etc/passwd", "utf8")
		.split("\n")
		.find((one) => one.startsWith(`${name}:`));
	const [, , uid, gid] = line!.split(":");
	return { uid: Number(uid), gid: Number(gid) };
}

function absent(missing: string): DatabaseServer {
	const nothing = async () => {};
	return { uri: "", missing, kill: nothing, freeze: nothing, restart: nothing, stop: nothing };
}
