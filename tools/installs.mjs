// @ts-check
/**
 * `npm run installs` installs the packaged Skein in empty directories with each package manager, and runs a program
 * there. It prints a line for each, and fails if one complains or gives a wrong result. Deno
 * and Bun are tried if they are on the path.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { npmCommand } from "./npm-command.mjs";

const root = fileURLToPath(new URL("..", import.meta.url));
const PROGRAM = `import { createRuntime, distributed, spawnFn, spawnStream } from "skein";
export const add = distributed({ id: "app/add", module: import.meta.url }, (a, b) => a + b);
export const count = distributed({ id: "app/count", module: import.meta.url }, function* () { yield 2; });
const sums = [await spawnFn(add, 1, 2)];
for await (const one of spawnStream(count)) sums.push(one);
const node = await createRuntime({ transport: "unix://" + process.cwd() + "/s", node: { name: "a" }, pool: { threads: 1 } });
const far = await createRuntime({ node: { name: "b" }, pool: { threads: 0 }, discovery: { static: [node.address] } });
sums.push(await far.spawnFn(add, 3, 4));
await far.shutdown();
await node.shutdown();
console.log(sums.join(" "));
`;
const RESPONSE = "3 2 7";

const work = mkdtempSync(join(tmpdir(), "skein-installs-"));
const tools = join(work, "tools/node_modules");
// A build in the meantime replaces the original.
const packed = join(work, "skein.tgz");
copyFileSync(join(root, "node_modules/skein.tgz"), packed);
const source = `file:${packed}`;
/** @type {Readonly<Record<string, readonly string[]>>} */
const MANAGERS = {
	npm: ["npm", "install", source],
	"npm --engine-strict": ["npm", "install", "--engine-strict", source],
	"npm --ignore-scripts": ["npm", "install", "--ignore-scripts", source],
	"Yarn 1": ["node", join(tools, "yarn/bin/yarn.js"), "add", "--cache-folder", join(work, "yarn-1"), source],
	"Yarn 4": ["node", join(tools, "@yarnpkg/cli-dist/bin/yarn.js"), "add", `skein@${source}`],
	pnpm: ["node", join(tools, "pnpm/bin/pnpm.mjs"), "add", "--store-dir", join(work, "pnpm"), source],
};
/** Not the names of packages, such as `process-warning`. */
const COMPLAINS = /(?<![\w-])(?:warn(?:ing)?|error|incompatible|deprecated)\b/i;
let failed = 0;

try {
	npm("tools", "yarn@1", "@yarnpkg/cli-dist@4", "pnpm@12");
	const { PATH: path = "" } = process.env;
	for (const [manager, command] of Object.entries(MANAGERS)) check(manager, command, path);
	checkProgram("Deno", ["deno", "run", "-A", "app.js"], path, RESPONSE);
	checkProgram("Bun", ["bun", "--preload", "skein/register", "app.js"], path, RESPONSE);
} finally {
	rmSync(work, { recursive: true, force: true });
}
process.exitCode = failed === 0 ? 0 : 1;

/** @param {string[]} names */
function npm(/** @type {string} */ directory, ...names) {
	mkdirSync(join(work, directory));
	const args = ["install", "--no-save", "--ignore-scripts", "--prefix", join(work, directory), ...names];
	execFileSync(...npmCommand(...args), { stdio: ["ignore", "ignore", "inherit"] });
}

/** @param {readonly string[]} command */
function check(/** @type {string} */ name, command, /** @type {string} */ path) {
	const directory = join(work, "app");
	rmSync(directory, { recursive: true, force: true });
	mkdirSync(directory);
	writeFileSync(join(directory, "package.json"), '{ "name": "app", "private": true, "type": "module" }');
	writeFileSync(join(directory, "app.js"), PROGRAM);
	writeFileSync(join(directory, ".yarnrc.yml"), "nodeLinker: node-modules\nenableTelemetry: false\n");
	if (name.endsWith("Yarn 4")) writeFileSync(join(directory, "yarn.lock"), "");
	const { code, text } = run(command, path);
	const complaint = text.split("\n").find((line) => COMPLAINS.test(line));
	if (code !== 0 || complaint !== undefined) tell(name, complaint ?? text);
	else checkProgram(name, ["node", "app.js"], path, RESPONSE);
}

/** Runs the program in the directory that was installed last. @param {readonly string[]} command */
function checkProgram(/** @type {string} */ name, command, /** @type {string} */ path, /** @type {string} */ response) {
	const { code, text } = run(command, path);
	if (code === undefined) console.log(`${name}: not on the path`);
	else tell(name, text.includes(response) ? undefined : `the program says: ${text}`);
}

/** @param {readonly string[]} command */
function run([program = "", ...args], /** @type {string} */ path) {
	const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^npm_|^NODE_OPTIONS$/.test(name)));
	const options = { cwd: join(work, "app"), env: { ...env, PATH: path }, timeout: 120_000 };
	const { error, status, stdout, stderr } = spawnSync(program, args, { ...options, encoding: "utf8" });
	const isMissing = /** @type {NodeJS.ErrnoException | undefined} */ (error)?.code === "ENOENT";
	return { code: isMissing ? undefined : status, text: `${stdout}${stderr}` };
}

function tell(/** @type {string} */ name, /** @type {string | undefined} */ complaint) {
	if (complaint !== undefined) failed += 1;
	console.log(`${name}: ${complaint === undefined ? "ok" : `FAILED: ${complaint.trim()}`}`);
}
