/** The web server of the chat: `skein run chat.ts`. It serves the page, and lets the page call rooms under /api. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createGateway } from "skein/gateway";
import "./room.js";
import type { User } from "./room.js";

const gateway = await createGateway({
	prefix: "/api",
	actors: { "chat/Room": ["say", "history", "visit"] },
	runs: ["chat/answer"],
	// Anybody may take any name here. A real application verifies a signed token, and checks who may enter which room.
	authorize: ({ token: name = "" }): User | undefined =>
		name.trim() !== "" && name.length <= 24 ? { name } : undefined,
});

const read = (path: string, type: string) => ({ type, body: readFileSync(new URL(path, import.meta.url)) });
const files = new Map([
	["/", read("page.html", "text/html")],
	["/page.css", read("page.css", "text/css")],
	["/page.mjs", read("page.mjs", "text/javascript")],
	["/view.mjs", read("view.mjs", "text/javascript")],
	["/client.js", read(import.meta.resolve("skein/client"), "text/javascript")],
]);

const server = createServer((request, response) => {
	if (gateway.handle(request, response)) return;
	const file = files.get(request.url!.split("?")[0]!);
	if (file === undefined) response.writeHead(404).end();
	else response.writeHead(200, { "content-type": `${file.type}; charset=utf-8` }).end(file.body);
}).on("upgrade", gateway.upgrade);

await once(server.listen(Number(process.env.PORT ?? 8080), "127.0.0.1"), "listening");
console.log(`Open http://127.0.0.1:${(server.address() as AddressInfo).port} in two tabs.`);
