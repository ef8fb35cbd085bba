/**
 * `npm start [-- --transport unix|tcp|memory|nats://host:port]` builds what it needs, and runs the example on three
 * nodes.
 */
import { spawn, spawnSync } from "node:child_process";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("..", import.meta.url));
const { status } = spawnSync(process.execPath, ["tools/build.mjs"], { cwd: root, stdio: "inherit" });
if (status !== 0) process.exit(status ?? 1);

const example = ["node_modules/skein/bin/skein.js", "run", "examples/docs-index/src/main.ts", "--nodes", "3"];
const child = spawn(process.execPath, [...example, ...process.argv.slice(2)], { cwd: root, stdio: "inherit" });
// The terminal sends Ctrl-C to all processes of the group. This one only waits for the others to end.
// On Windows, `kill` would end the child at once.
for (const signal of ["SIGINT", "SIGTERM"])
	process.on(signal, () => process.platform === "win32" || child.kill(signal));
child.on("exit", (code, signal) => process.exit(code ?? (signal === "SIGINT" ? 130 : 143)));
