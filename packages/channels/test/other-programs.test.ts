// Tests that programs in other languages use channels, as docs/RING.md describes it. They use the files of the installed package.
import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { bytes, type Channel, type ChannelOptions, channel, matrix, struct, vector } from "@skein/channels";
import { type CallTracer, callTracing } from "@skein/kernel";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished, type TestContext } from "vitest";
import { trafficOf } from "../src/channel-service.js";
import { sendHandshake } from "../src/socket/handshake.js";
import type { SocketChannel } from "../src/socket-channel.js";

const folder = mkdtempSync(join(tmpdir(), "skein-c-"));
const COUNT = 20_000;
const TRACE = "00-0af7651916cd43dd8448eb211c80319c-00000000000000a1-01";
const SOON = { timeout: 30_000 };
const started: ChildProcess[] = [];
const CLIENTS = fileURLToPath(new URL("../../../node_modules/skein/clients", import.meta.url));

/** Does the same as `clients/rust/examples/double.rs`. With "lag", it holds up to three messages, and releases the newest first. */
const PROGRAM = `
#include "skein_channel.h"
int main(int count, char **given) {
	skein_channel from, to;
	if (skein_open(&from, given[1]) != 0 || skein_open(&to, given[2]) != 0) return fputs(from.words ? to.error : from.error, stderr), 1;
	const char *last = count > 3 ? given[3] : "";
	int left = atoi(last) > 0 ? atoi(last) : -1, held = 0;
	to.drops_oldest = strcmp(last, "drop-oldest") == 0;
	size_t bytes;
	const double *numbers[3], *number;
	while ((number = numbers[held++] = skein_take(&from, &bytes, -1)) != NULL) {
		if (left-- == 0) abort();
		double *doubled = skein_claim(&to, -1);
		if (doubled == NULL || bytes != to.message_bytes) return 2;
		*doubled = 2 * *number;
		strcpy(to.trace, skein_trace(&from, number));
		skein_commit(&to, doubled, bytes);
		if (strcmp(last, "lag") != 0) skein_release(&from, numbers[--held]);
		else if (held == 3) {
			skein_release(&from, numbers[1]);
			skein_release(&from, numbers[0]);
			numbers[0] = number;
			held = 1;
		}
	}
	int why = from.why;
	skein_end(&to);
	printf("%d\\n", (int)skein_dropped(&from));
	skein_leave(&from);
	return why == SKEIN_CLOSED ? 0 : 3;
}`;

const LANGUAGES = {
	C: {
		compiler: "/usr/bin/gcc",
		build(): string {
			writeFileSync(join(folder, "double.c"), PROGRAM);
			const strict = ["-std=c11", "-Wall", "-Wextra", "-Werror", "-O2", "-I", join(CLIENTS, "c")];
			execFileSync(this.compiler, [...strict, "double.c", "-o", "double"], { cwd: folder });
			return join(folder, "double");
		},
	},
	Rust: {
		compiler: "cargo",
		build(): string {
			const cwd = join(folder, "rust");
			cpSync(join(CLIENTS, "rust"), cwd, { recursive: true });
			execFileSync(this.compiler, ["build", "--quiet", "--offline", "--example", "double", "--target-dir", "."], {
				cwd,
			});
			return join(cwd, "debug/examples/double");
		},
	},
};

afterAll(() => {
	for (const one of started) one.kill("SIGKILL");
	rmSync(folder, { recursive: true });
});

type Numbers = SocketChannel<Float64Array>;
let opened = 0;
async function open(options: Partial<ChannelOptions<Float64Array>> = {}, name = join(folder, `${++opened}`)) {
	const numbers = channel(`ipc://${name}`, { of: vector("f64", 1), ...options }) as unknown as Numbers;
	await numbers.opened;
	expect(numbers.carrier).toBe("memory");
	return numbers;
}

async function send(to: Numbers, first: number, last: number): Promise<void> {
	for (let n = first; n <= last; n++) await to.send([n]);
}

async function collect(from: Channel<Float64Array>): Promise<number[]> {
	const got: number[] = [];
	for await (const [number] of from.values()) got.push(number!);
	return got;
}

const doubled = (last: number): number[] => Array.from({ length: last + 1 }, (_, n) => 2 * n);
const readersOf = ({ inner }: Numbers) => trafficOf(inner!.rings.to, inner!.rings.from).readers;

/** Until the test ends, messages are sent in the span of TRACE. */
function enterSpan(): void {
	callTracing.tracer = { current: (): Uint8Array => Buffer.from(TRACE) } as CallTracer;
	onTestFinished(() => {
		callTracing.tracer = undefined;
	});
}

describe.each(Object.entries(LANGUAGES))("a program in %s", (name, language) => {
	let program: string | undefined;
	beforeAll(() => {
		if (spawnSync(language.compiler, ["--version"]).status === 0) program = language.build();
	}, 300_000);
	beforeEach((context) => context.skip(program === undefined, `missing ${language.compiler}`));

	/** Resolves with the exit code and the output. */
	function run(from: Numbers, to: Numbers, ...more: string[]) {
		const child = spawn(program!, [from.address, to.address, ...more], {
			cwd: folder,
			stdio: ["ignore", "pipe", "inherit"],
		});
		started.push(child);
		const ended = Promise.all([once(child, "exit"), child.stdout.toArray()]);
		return Object.assign(
			ended.then(([[code], output]) => [code, output.join("")]),
			{ pid: child.pid },
		);
	}

	it("reads and writes messages, and what it held is free when it is killed", async () => {
		const [from, to] = [await open({}, `from-${process.pid}-${name}`), await open({ slots: 3 })];
		const killed = run(from, to, "100");
		const first = send(from, 0, 100);
		const received = collect(to);
		await Promise.all([first, killed]);

		const whole = run(from, to);
		await send(from, 101, COUNT);
		from.close();
		expect(await whole).toEqual([0, "0\n"]);
		// The message that the killed program was reading is lost.
		expect(await received).toEqual(doubled(COUNT).filter((n) => n !== 200));
	});

	it("uses channels that grow", async () => {
		const [from, to] = [await open({ slots: { min: 2, max: 16 } }), await open({ slots: { min: 3, max: 10 } })];
		await send(from, 0, 15);
		const ended = run(from, to);
		await expect.poll(() => to.slots, SOON).toBe(10);
		const received = collect(to);
		await send(from, 16, COUNT);
		await expect.poll(() => from.slots, SOON).toBe(2);
		from.close();
		expect([await received, await ended]).toEqual([doubled(COUNT), [0, "0\n"]]);
	});

	it("is one of several readers that all receive everything, and blocks nobody when it is killed", async () => {
		const all = { consumers: "all", slots: 5 } as const;
		const [from, to, other, lost] = [await open(all), await open(all), await open(), await open({ slots: 128 })];
		const received = [from, to, to, other].map(collect);
		const programs = [run(from, to), run(from, other, "lag"), run(from, lost, "100")];
		const names = programs.map(({ pid }) => `process ${pid}`);
		await expect.poll(() => readersOf(from)?.map((reader) => reader.name), SOON).toEqual(expect.arrayContaining(names));
		await send(from, 0, COUNT / 4);
		from.close();
		const whole = doubled(COUNT / 4);
		expect(await Promise.all(received)).toEqual([whole.map((n) => n / 2), whole, whole, whole]);
		expect((await Promise.all(programs)).map(([code]) => code)).toEqual([0, 0, null]);
	});

	it.each(["many", "all"] as const)("drops the oldest messages if it wants to (consumers: %s)", async (consumers) => {
		const [from, to] = [await open(), await open({ consumers, slots: 4 })];
		const ended = run(from, to, "drop-oldest");
		await from.send([0]);
		await to.receive();
		await send(from, 1, 100);
		from.close();
		await ended;
		expect([await collect(to), to.dropped]).toEqual([[194, 196, 198, 200], 96]);
	});

	it("knows how many messages it has missed", async () => {
		const [from, to] = [await open({ consumers: "all", whenFull: "drop-oldest", slots: 4 }), await open()];
		const ended = run(from, to);
		await from.send([0]);
		await to.receive();
		await expect.poll(() => readersOf(from)?.[0]?.behind, SOON).toBe(0);
		process.kill(ended.pid!, "SIGSTOP");
		await expect.poll(() => readFileSync(`/proc/${ended.pid}/stat`, "utf8"), SOON).toContain(") T ");
		await send(from, 1, 100);
		process.kill(ended.pid!, "SIGCONT");
		from.close();
		expect([await collect(to), await ended]).toEqual([
			[194, 196, 198, 200],
			[0, "96\n"],
		]);
	});

	it("reads and writes traces", async () => {
		const [from, to] = [await open({ trace: true }), await open({ trace: true, consumers: "all" })];
		await from.send([1]);
		enterSpan();
		await from.send([2]);
		from.close();
		const ended = run(from, to);
		const got: unknown[] = [];
		for await (using frame of to) got.push([...frame.data, frame.trace]);
		expect([got, await ended]).toEqual([
			[
				[2, undefined],
				[4, TRACE],
			],
			[0, "0\n"],
		]);
	});

	it.each(["many", "all"] as const)("does not take a lost host for the end (consumers: %s)", async (consumers) => {
		const [from, to] = [await open({ consumers }), await open()];
		const ended = run(from, to);
		await from.send([1]);
		await to.receive();
		// As another end does when it finds that the host is gone.
		from.inner!.rings.to.close();
		expect((await ended)[0]).toBe(name === "C" ? 3 : 1);
	});

	it("says why it cannot open a channel", () => {
		const { status, stderr } = spawnSync(program!, [join(folder, "none"), join(folder, "none")], { encoding: "utf8" });
		expect([status, stderr]).toEqual([1, expect.stringContaining("no program has opened this channel")]);
	});
});

/** Reads a channel to its end, and says what the messages were. Then it writes into another one. */
const READER = `
import sys
from skein.channels import channel
frames, trades, texts = map(channel, sys.argv[1:])
with texts:
    for frame in frames:
        texts.send(f"{frame.shape} {frame.dtype} {frame.sum()}".encode())
    with trades:
        trade = trades.receive()
    trade["price"] *= 2
    with trades:
        trades.send(trade, trades.trace)
    texts.send(b"")
`;

it("a program in Python reads messages as numpy arrays, and sends them", async (context) => {
	if (!existsSync("/usr/lib/python3/dist-packages/grpc")) context.skip("missing python3-grpcio");
	const frames = channel("tcp://127.0.0.1:0", { of: matrix("f16", 2, 3) });
	const trades = channel(`ipc://${join(folder, "trades")}`, { of: struct({ id: "u8", price: "f64" }), trace: true });
	const texts = channel(`ipc://${join(folder, "texts")}`, { of: bytes(100) });
	for (let n = 0; n < 50; n++) await frames.send([n, 0, 0, 0, 0, 0.5]);
	frames.close();
	enterSpan();
	await trades.send({ id: 7, price: 1.25 });
	await expect.poll(() => texts.carrier).toBe("memory");
	const reader = spawn("/usr/bin/python3", ["-c", READER, frames.address, trades.address, texts.address], {
		stdio: "inherit",
		env: { ...process.env, PYTHONPATH: join(CLIENTS, "python") },
	});
	started.push(reader);
	for (let n = 0; n < 50; n++) expect(String(Buffer.from((await texts.receive())!))).toBe(`(2, 3) float16 ${n}.5`);
	expect(await texts.receive()).toEqual(new Uint8Array());
	const frame = (await trades[Symbol.asyncIterator]().next()).value!;
	expect([trades.of.copy(frame.data), frame.trace]).toEqual([{ id: 7, price: 2.5 }, TRACE]);
	expect(await once(reader, "exit")).toEqual([0, null]);
});

/** Sends a message to each channel, and prints the outcome. */
const WRITER = `
import sys, warnings
from skein.channels import channel
warnings.simplefilter("error")
for address in sys.argv[1:]:
    try:
        with channel(address) as texts:
            texts.send(b"12345")
        print("sent")
    except Exception as error:
        print(getattr(error, "code", type(error).__name__))
`;

it("a program in Python learns that its message has not arrived", async (context) => {
	if (!existsSync("/usr/lib/python3/dist-packages/grpc")) context.skip("missing python3-grpcio");
	const short = channel(`ipc://${join(folder, "short")}`, { of: bytes(4) });
	const taken = channel("tcp://127.0.0.1:0", { of: bytes(5), producers: "one" });
	await Promise.all([short.send(Uint8Array.of(1)), taken.send(Uint8Array.of(1))]);
	onTestFinished(() => void [short, taken].map((one) => one.close()));
	// A host that exits before it has read the message.
	const dying = createServer((socket) => {
		sendHandshake(socket, { slots: 1, offers: ["confirm"], of: bytes(5).description });
		let received = Buffer.alloc(0);
		socket.on("data", (chunk: Buffer) => {
			received = Buffer.concat([received, chunk]);
			if (received.readInt32LE(received.length - 4) === -1) socket.end();
		});
	});
	await once(dying.listen(join(folder, "dying")), "listening");
	onTestFinished(() => void dying.close());
	const writer = spawn("/usr/bin/python3", ["-uc", WRITER, short.address, `ipc://${dying.address()}`, taken.address], {
		stdio: ["ignore", "pipe", "inherit"],
		env: { ...process.env, PYTHONPATH: join(CLIENTS, "python") },
	});
	started.push(writer);
	expect(await text(writer.stdout)).toBe("ValueError\nRuntimeWarning\nSKEIN_CHANNEL_OCCUPIED\n");
});

/** Starts a program in Python, which has `frames`, the channel at the address. */
function runPython(context: TestContext, address: string, code: string) {
	if (!existsSync("/usr/lib/python3/dist-packages/grpc")) context.skip("missing python3-grpcio");
	const start = "import sys, warnings\nfrom skein.channels import channel\nframes = channel(sys.argv[1])";
	const child = spawn("/usr/bin/python3", ["-uc", `${start}\n${code}`, address], {
		stdio: ["pipe", "pipe", "inherit"],
		env: { ...process.env, PYTHONPATH: join(CLIENTS, "python") },
	});
	started.push(child);
	return child;
}

const ENDLESS_WRITER = `
warnings.simplefilter("error")
try:
    with frames:
        while True:
            frames.send(b"1")
except Exception as error:
    print(getattr(error, "code", error))
`;

it("a program in Python that keeps sending learns that the channel was closed", async (context) => {
	const frames = channel(`ipc://${join(folder, "endless")}`, { of: bytes(1) }) as unknown as SocketChannel<Uint8Array>;
	await frames.opened;
	const output = text(runPython(context, frames.address, ENDLESS_WRITER).stdout);
	await frames.receive();
	void frames.close();
	while ((await frames.receive()) !== undefined);
	expect(await output).toContain("was closed");
});

it("a program in Python that keeps sending learns that the channel has another producer", async (context) => {
	const frames = channel("tcp://127.0.0.1:0", { of: bytes(1), producers: "one" });
	await frames.send(Uint8Array.of(1));
	onTestFinished(() => void frames.close());
	expect(await text(runPython(context, frames.address, ENDLESS_WRITER).stdout)).toBe("SKEIN_CHANNEL_OCCUPIED\n");
});

it("a slow program in Python reads what it has prefetched after the host has exited", async (context) => {
	const host = createServer();
	await once(host.listen(join(folder, "finished")), "listening");
	onTestFinished(() => void host.close());
	const reader = runPython(context, `ipc://${host.address()}`, "print(frames.receive(), sys.stdin.read(), *frames)");
	const [socket] = await once(host, "connection");
	await once(socket, "data");
	sendHandshake(socket, { slots: 2, of: bytes(1).description });
	await once(socket, "data");
	socket.end(Buffer.from("0100000061" + "0100000062" + "ffffffff", "hex"), () => socket.destroy());
	await once(socket, "close");
	reader.stdin.end("then");
	expect(await text(reader.stdout)).toBe("b'a' then b'b'\n");
});
