// Installs the packed product next to Jest, and runs a user's tests there.
import { join } from "node:path";
import { it } from "vitest";
import { ROOT, run } from "../support/install-skein.js";
import { userProject } from "../support/user-project.js";

/** Jest gives each test file its own classes of the language, and a `require` that knows no ES modules. */
const SHOP = `const { distributed, registerErrorClass } = require("skein");
exports.NotFound = class NotFound extends Error {};
registerErrorClass("shop/NotFound", exports.NotFound);
exports.find = distributed((kind) => {
	if (kind === "date") return new Date(0);
	if (kind === "instant") return new Temporal.Instant(0n);
	throw kind === "class" ? new exports.NotFound("no pear") : new TypeError("no text");
});
`;
const SHOP_TEST = `const { isSkeinError, spawnFn } = require("skein");
const { find, NotFound } = require("./shop.js");
test("dates are of their classes", async () => {
	expect(await spawnFn(find, "date")).toBeInstanceOf(Date);
	expect(await spawnFn(find, "instant")).toBeInstanceOf(Temporal.Instant);
});
test("errors are of their classes", async () => {
	await expect(spawnFn(find, "type")).rejects.toBeInstanceOf(Error);
	await expect(spawnFn(find, "type")).rejects.toBeInstanceOf(TypeError);
	await expect(spawnFn(find, "type")).rejects.not.toBeInstanceOf(NotFound);
	await expect(spawnFn(find, "class")).rejects.toBeInstanceOf(NotFound);
});
test("an error of Skein is an Error", () => {
	expect.assertions(2);
	try {
		spawnFn(() => 1);
	} catch (error) {
		expect(isSkeinError(error)).toBe(true);
		expect(error).toBeInstanceOf(Error);
	}
});
`;

it("Skein works in Jest, with calls in threads and in the test itself", { timeout: 1_200_000 }, async () => {
	using project = userProject({
		"my-app/package.json": "{}",
		"my-app/shop.js": SHOP,
		"my-app/shop.test.js": SHOP_TEST,
	});
	const cwd = join(project.folder, "my-app");
	await run(cwd, "npm", "install", "--prefer-offline", join(ROOT, "node_modules/skein.tgz"), "jest@30");
	for (const setupFiles of [[], ["skein/jest"]]) {
		// Jest would give up after five seconds, which is too early on a busy machine.
		const config = JSON.stringify({ rootDir: cwd, testMatch: ["**/shop.test.js"], testTimeout: 60_000, setupFiles });
		await run(cwd, process.execPath, "node_modules/jest/bin/jest.js", "--config", config);
	}
});
