// @ts-check
/**
 * A server that does only the minimum: it accepts strangers, reads, and closes. If the first message of a client is
 * `echo`, it sends everything back. It sends its parent the port.
 */
import { createServer } from "node:net";

const server = createServer({ noDelay: true }, (socket) => {
	socket.on("error", () => {});
	socket.once("data", (first) => {
		if (first.toString() !== "echo") socket.destroy();
		else socket.on("data", (bytes) => void socket.write(bytes));
	});
});
server.listen(0, "127.0.0.1", () =>
	process.send?.(/** @type {import("node:net").AddressInfo} */ (server.address()).port),
);
// The parent has ended.
process.on("disconnect", () => process.exit());
