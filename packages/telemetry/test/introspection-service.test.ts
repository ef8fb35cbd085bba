import { createRuntime, Runtime } from "@skein/runtime";
import { callAt, callHere, currentTask, distributed } from "@skein/runtime/seam";
import { expect, it, vi } from "vitest";
import { askEach } from "../src/ask-each.js";
import { askAround, IntrospectionService, inspectCluster, relay } from "../src/introspection-service.js";

it("a node relays only read-only queries for its caller", async () => {
	await using runtime = await createRuntime({ pool: { threads: 0 }, services: [new IntrospectionService()] });
	const here = callHere(runtime.place());
	expect(await here.spawnFn(relay, "$skein/channels", [])).toEqual([]);
	for (const id of ["my-app/pay", "$skein/changeNode", "skein/durable/change"])
		await expect(here.spawnFn(relay, id, [])).rejects.toMatchObject({ code: "SKEIN_ACCESS_DENIED" });
});

it("a service whose metrics throw is left out of those of its node", async () => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	const metrics = (): never => {
		throw new Error("no numbers");
	};
	const services = [Object.assign(new IntrospectionService(), { metrics })];
	await using runtime = await createRuntime({ pool: { threads: 0 }, services });
	expect(runtime.metrics().services).not.toHaveProperty("sight");
	expect(warn).toHaveBeenCalledWith("the metrics of the service sight are left out: no numbers", expect.anything());
});

const origin = { module: import.meta.url, service: "asking" };
const timeLeft = distributed({ id: "asking/timeLeft", ...origin }, () => currentTask().deadline);
const askFurther = distributed({ id: "asking/further", ...origin }, () =>
	askEach(Runtime.current(), Runtime.current().nodes(), timeLeft),
);

it("a node that asks for another one gives up on a frozen program before its own time is over", async () => {
	const parts = { name: "asking", functions: ["asking/timeLeft", "asking/further"], module: import.meta.url };
	const services = [Object.assign(new IntrospectionService(), parts)];
	await using runtime = await createRuntime({ pool: { threads: 0 }, node: { name: "a" }, services });
	const { answers } = await callAt({ node: "a" }, { timeout: "2s" }, runtime.place()).spawnFn(askFurther);
	expect(answers[0]!.answer).toBeLessThanOrEqual(1_500);
});

it("a node names the programs that it has asked in vain", async () => {
	const pool = { threads: 0 };
	const services = [new IntrospectionService()];
	await using node = await createRuntime({ pool, services, transport: "tcp://127.0.0.1:0" });
	const discovery = { static: [node.address] };
	await using _ = await createRuntime({ pool, discovery, node: { name: "no-service" } });
	await using asker = await createRuntime({ pool, discovery });
	expect(await inspectCluster(asker)).toMatchObject({ snapshots: { length: 1 }, silent: ["no-service"] });
	expect(await askAround(asker, "$skein/report")).toMatchObject({ answers: { length: 1 }, silent: ["no-service"] });
	// Nodes older than 0.4 take each entry for a response.
	expect(await callHere(node.place()).spawnFn(relay, "$skein/report", [])).toEqual([]);
});
