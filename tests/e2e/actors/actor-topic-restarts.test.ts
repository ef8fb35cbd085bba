// Tests the subscription of a spawned actor that restarts in a program. A simulated program has no threads.
import { createRuntime, topic } from "skein";
import { expect, it } from "vitest";
import { Listener } from "../fixtures/listeners.js";

it("an actor that leaves a node and restarts in a program counts the values that it has missed", async () => {
	const options = { pool: { threads: 1 }, actors: { store: "memory:" } };
	await using node = await createRuntime({ ...options, node: { name: "node" }, transport: "tcp://127.0.0.1:0" });
	const discovery = { static: [node.address] };
	await using program = await createRuntime({ ...options, node: { name: "program" }, discovery });
	await program.run(async () => {
		const chosen = { chosen: "yes" };
		await program.changeNode("node", { setLabels: chosen });
		const listener = program.place().withNodeSelector(chosen).waitForNodes().spawnActor(Listener);
		expect(await listener.listen()).toBe("node");
		await program.changeNode("node", { removeLabels: ["chosen"] });
		await expect(listener.crash()).rejects.toThrow("no signal");
		for (const value of ["a", "b", "c"]) await topic("news").publish(value);
		await program.changeNode("program", { setLabels: chosen });
		expect(await listener.listen()).toBe("program");
		await topic("news").publish("d");
		expect(await listener.countDropped()).toBe(3);
	});
});
