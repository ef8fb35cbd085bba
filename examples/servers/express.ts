// The gateway as middleware of Express.
import type { AddressInfo } from "node:net";
import express from "express";
import { createGateway } from "skein/gateway";
import "./poll.ts";

const gateway = await createGateway({ prefix: "/api", actors: { "polls/Poll": ["vote"] } });

const app = express();
app.use(express.json());
app.use(gateway.middleware);
app.get("/api/hello", (_request, response) => response.send("hello"));

const server = app.listen(Number(process.env.PORT ?? 3000), "127.0.0.1");
server.on("upgrade", gateway.upgrade);
server.on("listening", () => console.log(`http://127.0.0.1:${(server.address() as AddressInfo).port}`));
