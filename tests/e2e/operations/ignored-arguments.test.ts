// Tests that commands and the setting `functions` report what they ignore.
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

it.each([
	["cluster stop node-1 --kill 1", /cluster stop ignores --kill\n.*ignores "node-1"/],
	["certs init --client --out= --days 0", /ignores --client\n.*--out is empty/],
	["certs issue ca --force", /would replace those of the CA/],
	["durable cancel --status failed --status sleeping --store=", /--store is empty\n.*all but the last --status/],
	["durable drain --store file:a --server b --config missing.js", /ignores --store/],
	["durable move --to file:b --status failed", /ignores --status; nothing was changed/],
	["actors delete app/Cart ann --namespace=", /--namespace is empty; nothing was changed/],
	["actors delete app/Cart ann --replace", /ignores --replace; nothing was changed/],
	["drain a --json --grace never", /drain ignores --json/],
	["node app.js --grace never", /node ignores "app.js"/],
	["check --accept app/one --project missing", /check ignores "app\/one"/],
	["build app.js --project missing", /build ignores "app.js"/],
])("skein %s says what has no effect", async (line, message) => {
	using project = userProject({});
	expect((await project.skein(...line.split(" "))).stderr).toMatch(message);
});

it("the setting `functions` warns of options that do not apply", async () => {
	using project = userProject({
		"skein.config.js": `export default { functions: {
	"app/old": { timeout: 1 }, "app/two": { checkpoints: true }, "app/Room": { timeout: "1h" } } };`,
		"app.js": `import { actor, distributed, spawnActor, spawnFn } from "skein";
export const one = distributed({ id: "app/one", aliases: ["app/old"] }, () => 1);
export const two = distributed({ id: "app/two" }, () => 2);
export class Room { ping() {} }
actor(Room, { id: "app/Room", reentrant: ["pnig"] });
await spawnActor(Room).ping();
await spawnFn(one);
await spawnFn(two);`,
	});
	const { stderr, code } = await project.skein("run", "app.js");
	expect(code, stderr).toBe(0);
	for (const part of ['"app/old" do not apply', "checkpoints of app/two", "timeout of app/Room", '"pnig"'])
		expect.soft(stderr).toContain(part);
});
