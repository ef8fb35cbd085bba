// A node with keyed actors, which also runs with the last release. Its arguments are its name, its address and its seeds.
// Each message to it has the keys of actors. It responds with the node of each, or with the code of the error.
import { actorOf, createRuntime } from "skein";
import { Logged } from "../e2e/fixtures/logged-actor.js";

const [, , name = "", transport = "", ...seeds] = process.argv;
const runtime = await createRuntime({
	node: { name },
	transport,
	discovery: { static: seeds },
	secret: "a secret of five machines",
	pool: { threads: 1 },
	cluster: { split: { strategy: "keep-majority" } },
});

async function findNode(key: string): Promise<string> {
	try {
		return await actorOf(Logged, key).node();
	} catch (error) {
		return (error as { code: string }).code;
	}
}

process.on("message", async (keys: string[]) => {
	const found = await runtime.run(() => Promise.all(keys.map(findNode)));
	const nodes = runtime.nodes().map((node) => node.name);
	process.send!({ found, nodes: nodes.toSorted().join("") });
});
process.send!({});
