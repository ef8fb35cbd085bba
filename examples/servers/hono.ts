// The gateway in front of a Hono application. This works for every framework that has a listener for `node:http`.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { getRequestListener } from "@hono/node-server";
import { Hono } from "hono";
import { createGateway } from "skein/gateway";
import "./poll.ts";

const gateway = await createGateway({ prefix: "/api", actors: { "polls/Poll": ["vote"] } });

const app = new Hono().get("/api/hello", (context) => context.text("hello"));
const listener = getRequestListener(app.fetch);

const server = createServer((request, response) => gateway.handle(request, response) || listener(request, response));
server.on("upgrade", gateway.upgrade);
server.listen(Number(process.env.PORT ?? 3000), "127.0.0.1", () => {
	console.log(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
});
