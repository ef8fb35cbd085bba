// Tests the ways in which one function is deployed: on each transport, behind the gateway, and built for plain Node.js.
import { startNatsServer } from "@skein/testkit";
import { connect } from "skein/client";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { startGateway } from "../../support/start-gateway.js";
import { COMPILER_OPTIONS, userProject } from "../../support/user-project.js";

const JOBS = `import { distributed } from "skein";
export const double = distributed((value: number): number => value * 2);
`;
const ROOM = `import { actor, currentActor } from "skein";
@actor()
export class Room {
	say(text: string): number {
		currentActor().broadcast(text);
		return text.length;
	}
}
`;
const APP = `import { spawnFn } from "skein";
import { double } from "./jobs.js";
console.log(await spawnFn(double, 21));
`;
const project = userProject({
	"jobs.ts": JOBS + ROOM,
	"src/jobs.ts": JOBS,
	"src/app.ts": APP,
	"tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS, include: ["src"] }),
});
afterAll(() => project[Symbol.dispose]());

it("a call reaches a node over TCP", async () => {
	const run = await project.skein("run", "src/app.ts", "--nodes", "1", "--transport", "tcp");
	expect(run).toMatchObject({ stdout: "42\n", code: 0 });
});

it("a call reaches a node over NATS", async (context) => {
	const server = await startNatsServer();
	onTestFinished(() => server.stop());
	if (server.missing !== undefined) context.skip(server.missing);
	const run = await project.skein("run", "src/app.ts", "--nodes", "1", "--transport", server.uri);
	expect(run).toMatchObject({ stdout: "42\n", code: 0 });
});

it("clients call the function over HTTP, and an actor with events over a WebSocket", async () => {
	await using gateway = await startGateway(project.folder, { SKEIN_GATEWAY_ACTORS: "my-app/Room#say" });
	const headers = { "content-type": "application/json" };
	const response = await fetch(`${gateway.origin}/call/my-app/double`, { method: "POST", headers, body: "[21]" });
	expect([response.status, await response.json()]).toEqual([200, 42]);

	const client = connect(gateway.origin);
	onTestFinished(() => client.close());
	const events = client.events<string>("my-app/Room", "lobby");
	await events.ready;
	expect(await client.actor<{ say(text: string): number }>("my-app/Room", "lobby").say("hi")).toBe(2);
	expect(await events[Symbol.asyncIterator]().next()).toEqual({ done: false, value: "hi" });
	client.close();
});

it("the built program runs without a loader", async () => {
	expect(await project.skein("build")).toMatchObject({ code: 0 });
	expect(await project.node("dist/app.js")).toMatchObject({ stdout: "42\n", code: 0 });
});
