/**
 * Benchmarks of `skein gateway`. Run it by itself: `node benchmarks/dist/measure-gateway.js`.
 * The contestants take turns, and each result is the median of the rounds.
 */
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { fileURLToPath } from "node:url";
import { credentials, makeClientConstructor } from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";

const ROUNDS = 9;
/** These rounds do not count, because V8 still compiles. */
const WARM_UP = 6;
const ROUND = 1_000;
const CONNECTIONS = 50;
const NUMBERS = Float64Array.from({ length: 131_072 }, (_, at) => Math.sin(at));

const file = (path: string): string => fileURLToPath(new URL(`../../${path}`, import.meta.url));
const median = (values: readonly number[]): number => values.toSorted((a, b) => a - b)[values.length >> 1]!;

/** The gateway and fastify, with the same functions. Each is a process of its own. */
async function start(path: string, ...args: string[]): Promise<{ child: ChildProcess; ready: string; grpc: string }> {
	const child = fork(file(path), args, { stdio: ["ignore", "ignore", "inherit", "ipc"] });
	const [message] = (await once(child, "message")) as [{ ready: string; grpc: string }];
	return { child, ...message };
}

/** The microseconds that all threads of a process have run. Linux counts them in hundredths of a second. */
function processorTime({ pid }: ChildProcess): number {
	const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]!.split(" ");
	return (Number(fields[11]) + Number(fields[12])) * 10_000;
}

/** Calls in a second, and the processor time for each, with one request at a time on each connection. */
async function measureCalls({
	ready,
	child,
}: {
	ready: string;
	child: ChildProcess;
}): Promise<[rate: number, cost: number]> {
	const { hostname, port, host } = new URL(ready);
	const before = processorTime(child);
	const body = "[1,2]";
	const head = `POST /call/benchmark/add HTTP/1.1\r\nhost: ${host}\r\ncontent-type: application/json`;
	const request = `${head}\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
	let responses = 0;
	const sockets = Array.from({ length: CONNECTIONS }, () => connect(Number(port), hostname));
	const since = performance.now();
	for (const socket of sockets) {
		socket.on("data", (data: Buffer) => {
			if (!data.toString("latin1").endsWith("\r\n\r\n3")) throw new Error(data.toString());
			responses += 1;
			socket.write(request);
		});
		socket.write(request);
	}
	await new Promise((over) => setTimeout(over, ROUND));
	const rate = (responses / (performance.now() - since)) * 1_000;
	for (const socket of sockets) socket.destroy();
	return [rate, (processorTime(child) - before) / responses];
}

/** Milliseconds for one megabyte there and back. */
async function timeOf(send: () => Promise<ArrayLike<number>>): Promise<number> {
	const since = performance.now();
	const { length } = await send();
	if (length !== NUMBERS.length) throw new Error(`${length} numbers came back`);
	return performance.now() - since;
}

const functions = file("benchmarks/src/gateway-functions.ts");
const ports = ["--http", "127.0.0.1:0", "--grpc", "127.0.0.1:0"];
const gateway = await start(
	"node_modules/skein/bin/skein.js",
	"gateway",
	"--entry",
	functions,
	"--expose",
	"*",
	...ports,
);
const fastify = await start("benchmarks/src/fastify-server.mjs");

const definition = loadSync(file("packages/gateway/proto/skein/gateway/v1/gateway.proto"));
const Service = makeClientConstructor(definition["skein.gateway.v1.GatewayService"] as never, "GatewayService");
const limits = { "grpc.max_receive_message_length": -1 };
const client = new Service(gateway.grpc, credentials.createInsecure(), limits);

async function byGrpc(): Promise<ArrayLike<number>> {
	const value = { json: '[{"@buffer":0,"type":"Float64Array"}]', buffers: [Buffer.from(NUMBERS.buffer)] };
	const { result } = await new Promise<{ result: { buffers: Buffer[] } }>((resolve, reject) => {
		client.Call!({ function: "benchmark/same", arguments: value }, (error: Error | null, response: never) =>
			error === null ? resolve(response) : reject(error),
		);
	});
	return new Float64Array(new Uint8Array(result.buffers[0]!).buffer);
}

async function byJson(): Promise<ArrayLike<number>> {
	const body = JSON.stringify([Array.from(NUMBERS)]);
	return (await fetch(`${gateway.ready}/call/benchmark/same`, { method: "POST", body })).json() as Promise<number[]>;
}

const rates: [gateway: number, fastify: number][] = [];
const costs: [gateway: number, fastify: number][] = [];
const times: [grpc: number, json: number][] = [];
for (let round = -WARM_UP; round < ROUNDS; round += 1) {
	const [own, other] = [await measureCalls(gateway), await measureCalls(fastify)];
	const sizes: [number[], number[]] = [[], []];
	for (let time = 0; time < 5; time += 1) {
		sizes[0].push(await timeOf(byGrpc));
		sizes[1].push(await timeOf(byJson));
	}
	if (round < 0) continue;
	rates.push([own[0], other[0]]);
	costs.push([own[1], other[1]]);
	times.push([median(sizes[0]), median(sizes[1])]);
}
const of = (pairs: readonly (readonly [number, number])[], at: 0 | 1): string =>
	median(pairs.map((pair) => pair[at])).toFixed(1);
const ratio = median(rates.map(([own, other]) => own / other)).toFixed(2);
console.log(`JSON calls in a second: gateway ${of(rates, 0)}, fastify ${of(rates, 1)}, ratio ${ratio}`);
const cheaper = median(costs.map(([own, other]) => other / own)).toFixed(2);
console.log(`processor time of a call: gateway ${of(costs, 0)} µs, fastify ${of(costs, 1)} µs, ratio ${cheaper}`);
const faster = median(times.map(([grpc, json]) => json / grpc)).toFixed(1);
console.log(`1 MB of numbers there and back: gRPC ${of(times, 0)} ms, JSON ${of(times, 1)} ms, ratio ${faster}`);
client.close();
for (const { child } of [gateway, fastify]) child.kill();
