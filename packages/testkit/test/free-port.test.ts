// Tests that a port is given out only once, although no server listens at it yet.
import { expect, it } from "vitest";
import { freePort } from "../src/free-port.js";

it("gives each caller another port", async () => {
	// Of so many ports that are only chosen at random, two are almost always the same.
	const ports = new Set<number>();
	for (let count = 0; count < 500; count += 1) ports.add(await freePort());
	expect(ports.size).toBe(500);
});
