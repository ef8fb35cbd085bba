// The gateway as a hook of Fastify.
import Fastify from "fastify";
import { createGateway } from "skein/gateway";
import "./poll.ts";

const gateway = await createGateway({ prefix: "/api", actors: { "polls/Poll": ["vote"] } });

// This also limits `preClose`, and the gateway waits up to 15 s for calls in flight.
const app = Fastify({ pluginTimeout: 20_000 });
app.addHook("onRequest", async (request, reply) => {
	if (gateway.handle(request.raw, reply.raw)) reply.hijack();
});
app.addHook("preClose", () => gateway.close());
app.server.on("upgrade", gateway.upgrade);
app.get("/api/hello", () => "hello");

console.log(await app.listen({ port: Number(process.env.PORT ?? 3000), host: "127.0.0.1" }));
