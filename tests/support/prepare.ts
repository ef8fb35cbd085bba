/** Runs once before all tests. It installs what they need besides the packages from npm, and says so first. */
import { spawnSync } from "node:child_process";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { findNatsServer, installDebianPackages, installFromCondaForge, unpackNatsServer } from "@skein/testkit";
import type { TestProject } from "vitest/node";
import { installOutside } from "./install-outside.js";
import { hasPythonGrpc, PYTHON_PACKAGES } from "./python-grpc.js";

/** The packages of Debian with the programs that the tests start. */
const PROGRAMS = {
	// This program makes the sandboxes.
	"/usr/bin/bwrap": "bubblewrap",
	"/usr/bin/chromium": "chromium",
	"/usr/bin/fusermount3": "fuse3",
	"/usr/bin/gcc": "gcc",
	"/usr/bin/prometheus": "prometheus",
	"/usr/bin/redis-server": "redis-server",
	"/usr/bin/rsync": "rsync",
	"/usr/bin/sqlite3": "sqlite3",
	"/usr/bin/strace": "strace",
	"/usr/bin/systemd-notify": "systemd",
	"/usr/lib/postgresql": "postgresql",
	"/usr/sbin/ip": "iproute2",
	"/usr/sbin/pgbouncer": "pgbouncer",
};

let installed: string | undefined;

export async function setup(project: TestProject): Promise<void> {
	const missing = Object.entries(PROGRAMS).flatMap(([path, name]) => (existsSync(path) ? [] : [name]));
	if (findNatsServer() === undefined) missing.push("nats-server");
	// Rust is often installed in the home directory.
	if (spawnSync("cargo", ["--version"]).status !== 0) missing.push("cargo");
	const runs = (folder: string): boolean =>
		project.vitest.state.getPaths().some((path) => path.startsWith(join(project.config.root, folder)));
	// Without the preloader, Linux sometimes puts the heap of a new process on a page that Wine needs, and the process does not start.
	if (runs("tests/windows/") && !existsSync("/usr/lib/wine/wine64-preloader"))
		missing.push("wine", "wine64", "wine64-preloader");
	installDebianPackages(...missing, ...(hasPythonGrpc() ? [] : PYTHON_PACKAGES));
	installFromCondaForge("minio", "minio-server");
	installFromCondaForge("grpcurl");
	installFromCondaForge("actionlint");
	installFromCondaForge("duckdb", "duckdb-cli");
	// One of these tests has a network namespace of its own, from which it could not download the server.
	if (runs("packages/transport-nats/test/slow/")) unpackNatsServer();

	if (!runs("tests/e2e/") && !runs("tests/upgrade/")) return;
	installed = await installOutside();
	project.provide("installed", installed);
}

export function teardown(): void {
	if (installed !== undefined) rmSync(installed, { recursive: true, force: true });
}
