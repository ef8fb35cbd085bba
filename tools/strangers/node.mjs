// @ts-check
/** A node with one thread on a port of this machine. It sends its parent the port, and ends with it. */
import { createRuntime } from "skein";
import "./answer.mjs";

const node = await createRuntime({
	transport: "tcp://127.0.0.1:0",
	node: { name: "node" },
	pool: { threads: 1 },
});
// The node alone does not keep its process alive.
process.channel?.ref();
process.send?.(Number(new URL(node.address).port));
// The parent has ended.
process.on("disconnect", () => process.exit());
