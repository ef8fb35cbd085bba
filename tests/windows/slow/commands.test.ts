// The commands and the further parts under Wine. `fetch` cannot connect there, so HTTP requests come from Linux.
import { appendFileSync, cpSync, existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { connect } from "skein/client";
import { expect, it, onTestFinished } from "vitest";
import { fixture } from "../../support/start-node.js";
import { useWindows, type WindowsProcess } from "../use-windows.js";

const { skein, node, path } = useWindows("ts-morph@29");

async function outputOf({ ended }: WindowsProcess, expectedCode = 0): Promise<string> {
	const { code, output } = await ended;
	expect(code, output).toBe(expectedCode);
	return output;
}

it("the command that skein init suggests works", async () => {
	const [, command = ""] = /npx skein (.*)/.exec(await outputOf(skein("init", "src\\first.ts"))) ?? [];
	expect(command).toBe("run src/first.ts --nodes 2");
	expect(await outputOf(skein(...command.split(" ")))).toMatch(/^33860 primes below 400000 counted on node-.*\n$/);
});

it("an entry may be spelled in another letter case than the path of Skein", async () => {
	expect(await outputOf(skein("run", "c:\\my café\\built\\src\\main.ts", "--nodes", "1"))).toBe("");
});

it("CommonJS may have `using`", async () => {
	writeFileSync(path("using.cts"), '{ using _ = { [Symbol.dispose]: () => console.log("disposed") }; }');
	expect(await outputOf(skein("run", "using.cts"))).toBe("disposed\n");
});

it("each part works on two nodes", async () => {
	cpSync(fixture("every-part/data"), path("data"), { recursive: true });
	const program = readFileSync(fixture("every-part/app.ts"), "utf8")
		.replace('"echo", ["a program"]', '"node", ["-v"]')
		.replace(/.*await fetch.*/, "");
	writeFileSync(path("every-part.ts"), program);
	const output = await outputOf(skein("run", "every-part.ts", "--nodes", "2"));
	expect(output).not.toMatch(/FAILS|Warning/);
	expect(output).toContain("durable calls: 5");
});

it("datasets shuffle, and replace their output", async () => {
	expect(await outputOf(skein("run", "tables.ts", "--nodes", "2"))).toBe("");
});

it("programs run, and end with their node when skein run is killed", async () => {
	const run = skein("run", "programs.ts", "--nodes", "1");
	await run.printed(/^ready\n$/);
	expect(run.tree()).toHaveLength(4);
	run.kill();
	await expect.poll(run.tree).toEqual([]);
});

it("--watch lets the program's handler for SIGTERM run", async () => {
	const handler = 'process.on("SIGTERM", () => { console.log("closed"); process.exit(); });';
	writeFileSync(path("watched.ts"), `${handler} setInterval(() => {}, 1000); console.log("first");`);
	const run = skein("run", "watched.ts", "--watch");
	await run.printed(/first/);
	appendFileSync(path("watched.ts"), 'console.log("second");');
	expect(await run.printed(/.*second/s)).toContain("closed");
	run.pressCtrlC();
	await run.ended;
});

it("a cluster starts, works, restarts a killed node, and stops", async () => {
	const start = skein("cluster", "start", "--nodes", "2");
	expect(await outputOf(start)).toContain("2 nodes are running");
	expect(await outputOf(skein("cluster", "inject", "word-count", "data\\orders.csv"))).toMatch(/2 oslo/i);
	expect(await outputOf(skein("cluster", "chaos", "--freeze", "1"), 2)).toContain("Windows does not have");
	const secondPid = (): number => JSON.parse(readFileSync(path(".skein/cluster.json"), "utf8")).nodes[1].pid;
	const killed = secondPid();
	await outputOf(skein("cluster", "chaos", "--kill", "node-2", "--for", "1ms"));
	await expect.poll(secondPid).not.toBe(killed);
	expect(await outputOf(skein("cluster", "stop"))).toContain("2 nodes stopped");
	await expect.poll(start.tree).toEqual([]);
	expect(existsSync(path(".skein/cluster.json"))).toBe(false);
});

it("skein build writes the manifest into its output, which runs without the loader", async () => {
	await outputOf(skein("build", "--project", "built\\tsconfig.json"));
	expect(readFileSync(path("built/dist/skein.manifest.json"), "utf8")).toContain('"src/more/negate.ts"');
	expect(await outputOf(node("built\\dist\\main.js"))).toBe("");
});

it("a further standalone build has a module whose name changed only in letter case", async () => {
	mkdirSync(path("case"));
	writeFileSync(path("case/greet.mjs"), 'console.log("hello");');
	for (const name of ["greet.mjs", "Greet.mjs"]) {
		renameSync(path("case/greet.mjs"), path(`case/${name}`));
		writeFileSync(path("case/app.mjs"), `import "./${name}";`);
		await outputOf(skein("build", "--standalone", "case\\app.mjs", "--out", "..\\deploy"));
	}
	expect(await outputOf(node("..\\deploy\\case\\app.mjs"))).toBe("hello\n");
});

it("datasets and skein cp use a share of the server localhost", async () => {
	const share = path("../../dosdevices/unc/localhost/share");
	mkdirSync(share, { recursive: true });
	writeFileSync(`${share}/a.txt`, "one\n");
	const program = String.raw`import { readLines } from "skein/data";
await readLines("\\\\localhost\\share\\*.txt").writeLines("\\\\localhost\\share\\b.log");`;
	writeFileSync(path("share.mjs"), program);
	await outputOf(skein("run", "share.mjs"));
	await outputOf(skein("cp", "\\\\localhost\\share\\b.log", "\\\\localhost\\share\\c.log"));
	expect(readFileSync(`${share}/c.log`, "utf8")).toBe("one\n");
});

it("the gateway calls a function, serves an actor and its events over a WebSocket, and stops at Ctrl-C", async () => {
	const entries = ["--entry", "built\\src\\double.ts", "--entry", "room.ts"];
	const exposed = ["--expose", "my-app/*", "--expose-actor", "my-app/Room#say"];
	const run = skein("gateway", ...entries, ...exposed, "--http", "127.0.0.1:0");
	const origin = await run.printed(/http:\/\/127\.0\.0\.1:\d+/);
	const response = await fetch(`${origin}/call/my-app/double`, { method: "POST", body: '[{ "x": 21 }]' });
	expect(await response.json()).toEqual({ x: 42 });

	const client = connect(origin);
	onTestFinished(() => client.close());
	const events = client.events<string>("my-app/Room", "lobby");
	await events.ready;
	expect(await client.actor<{ say(text: string): number }>("my-app/Room", "lobby").say("hi")).toBe(2);
	expect(await events[Symbol.asyncIterator]().next()).toEqual({ done: false, value: "hi on win32" });
	run.pressCtrlC();
	await outputOf(run);
});

it("a node serves the dashboard, and stops at Ctrl-C", async () => {
	writeFileSync(path("control.json"), '{ "control": "127.0.0.1:0" }');
	const run = skein("node", "--config", "control.json");
	const address = new URL(await run.printed(/http:\/\/127\.0\.0\.1\S+/));
	const login = await fetch(address, { redirect: "manual" });
	const headers = { cookie: login.headers.getSetCookie()[0]!.split(";")[0]! };
	expect(await (await fetch(address.origin, { headers })).text()).toContain("<title>");
	expect(await (await fetch(`${address.origin}/metrics`, { headers })).text()).toContain("skein_");
	run.pressCtrlC();
	await outputOf(run);
});

it("skein cp and skein ls take paths with backslashes", async () => {
	await outputOf(skein("cp", "data\\*.csv", "C:\\copied\\here\\"));
	expect(await outputOf(skein("ls", "file:C:\\copied\\here\\orders.csv"))).toBe("orders.csv\n");
});
