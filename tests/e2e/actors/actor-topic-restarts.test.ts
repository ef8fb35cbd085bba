// Tests the subscription of a spawned actor that restarts in a program. A simulated program has no threads.
import { createRuntime, topic } from "skein";
import { expect, it } from "vitest";
import { Listener } from "../fixtures/listeners.js";

it.each([
	["node", "program"],
	["program", "node"],
])("an actor that leaves a %s and restarts in a %s counts the values that it has missed", async (from, to) => {
	const options = { pool: { threads: 1 }, actors: { store: "memory:" } };
	await using node = await createRuntime({ ...options, node: { name: "node" }, transport: "tcp://127.0.0.1:0" });
	const discovery = { static: [node.address] };
	await using program = await createRuntime({ ...options, node: { name: "program" }, discovery });
	await program.run(async () => {
		const chosen = { chosen: "yes" };
		await program.changeNode(from, { setLabels: chosen });
		const listener = program.place().withNodeSelector(chosen).waitForNodes().spawnActor(Listener);
		expect(await listener.listen()).toBe(from);
		await program.changeNode(from, { removeLabels: ["chosen"] });
		await expect(listener.crash()).rejects.toThrow("no signal");
		for (const value of ["a", "b", "c"]) await topic("news").publish(value);
		await program.changeNode(to, { setLabels: chosen });
		expect(await listener.listen()).toBe(to);
		await topic("news").publish("d");
		expect(await listener.countDropped()).toBe(3);
	});
});
