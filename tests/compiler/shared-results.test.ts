// Tests shared values that tasks return, yield and report. A built program must do the same as one that was not built.
import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { FrameKind, frameIn, frameKind, HEADER_BYTES, writeHeader } from "@skein/kernel";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { dialStranger } from "../support/dial-stranger.ts";
import { CLI, REGISTER } from "../support/start-node.ts";
import { COMPILER_OPTIONS, type UserProject, userProject } from "../support/user-project.ts";

// Each of these tests starts a compiler or a program with threads.
vi.setConfig({ testTimeout: 120_000, hookTimeout: 120_000 });

const MAKE = `import { setImmediate as nextTurn } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { currentTask, distributed, spawnFn } from "skein";
import { type Shared, share } from "skein/objects";

async function collect(): Promise<void> {
	setFlagsFromString("--expose-gc");
	for (let round = 0; round < 3; round += 1) {
		await nextTurn();
		runInNewContext("gc")();
	}
}

const made: WeakRef<object>[] = [];
export const isLastHeld = distributed(async (): Promise<boolean> => {
	await collect();
	return made.at(-1)!.deref() !== undefined;
});
export const dropped = distributed(async (): Promise<Shared<number[]>> => {
	const numbers = await share([1, 2]);
	made.push(new WeakRef(numbers));
	void collect();
	return numbers;
});
export const freed = distributed(async (): Promise<{ all: Shared<Float64Array>[] }> => {
	const numbers = await share(new Float64Array(300_000).fill(3));
	await numbers.value();
	setImmediate(() => void numbers.free());
	return { all: [numbers] };
});
export const each = distributed(async function* (): AsyncGenerator<Shared<Float64Array>, Shared<string>> {
	for (const length of [1, 300_000]) {
		await using numbers = await share(new Float64Array(length).fill(length));
		yield numbers;
	}
	return share("the end");
});
export const filled = distributed((length: number): Float64Array => new Float64Array(length).fill(length));
export const kept = distributed((length: number): Shared<Float64Array> => spawnFn(filled, length).keep());
export const either = distributed(async (isShared: boolean): Promise<number[] | Shared<string[]> | undefined> =>
	isShared ? share(["shared"]) : [4],
);
export const reports = distributed(async (): Promise<void> => {
	// The caller takes no report before the end, so the last one waits here.
	for (let number = 0; number < 256; number += 1) currentTask().report(number);
	await share(["reported"]).then((words) => currentTask().report(words));
	await collect();
});
export const lies = distributed(async (): Promise<{ name: string; words: Shared<string[]> }> => ({
	name: 5 as never,
	words: await share(["true"]),
}));
export class Shelf {
	async take(): Promise<Shared<string>> { return share("inherited"); }
}
`;
const ACTOR = `import { actor, spawnFn } from "skein";
import type { Shared } from "skein/objects";
import { filled, Shelf } from "./make.js";

export class Store extends Shelf {
	small(): Shared<Float64Array> { return spawnFn(filled, 2).keep(); }
}
actor(Store);
`;
const MAIN = `import { createRuntime } from "skein";
import { dropped, each, either, freed, isLastHeld, kept, lies, reports } from "./make.js";
import { Store } from "./store.js";

const nodes = process.argv.slice(2);
await using rt = await createRuntime({ pool: { threads: 1 - nodes.length }, discovery: { static: nodes } });
const seen: Record<string, unknown> = {};
const see = async (name: string, get: () => PromiseLike<unknown>): Promise<void> => {
	seen[name] = await get().then(undefined, (error: Error) => error.message);
};
await see("dropped", async () => [await rt.spawnFn(dropped), await rt.spawnFn(isLastHeld)]);
await see("freed", async () => (await rt.spawnFn(freed)).all[0]!.at(-1));
await see("each", async () => {
	const stream = rt.spawnStream(each)[Symbol.asyncIterator]();
	const steps = [await stream.next(), await stream.next(), await stream.next()];
	return steps.map((step) => (step.done === true ? step.value : step.value.at(-1)));
});
await see("kept", async () => [(await rt.spawnFn(kept, 2)).at(-1), (await rt.spawnFn(kept, 300_000)).at(-1)]);
await see("keptAgain", () => Promise.all([2, 300_000].map(async (n) => (await rt.spawnFn(kept, n).keep().value()).at(-1))));
await see("either", async () => [await rt.spawnFn(either, true), await rt.spawnFn(either, false)]);
await see("reported", async () => {
	const task = rt.spawnFn(reports);
	await task;
	let last: unknown;
	for await (last of task.progress);
	return last;
});
await see("actor", async () => {
	const store = rt.place().spawnActor(Store);
	return [await store.take(), (await store.small()).at(-1)];
});
await see("lies", () => rt.spawnFn(lies));
console.log(JSON.stringify(seen));
`;
const SEEN = {
	dropped: [[1, 2], false],
	freed: 3,
	each: [1, 300_000, "the end"],
	kept: [2, 300_000],
	keptAgain: [2, 300_000],
	either: [["shared"], [4]],
	reported: ["reported"],
	actor: ["inherited", 2],
};

let project: UserProject;
const nodes: ChildProcess[] = [];
const addressOf = (folder: string): string => `unix://${join(project.folder, `${folder}.sock`)}`;

async function startNode(folder: string, entry: string): Promise<void> {
	const args = ["node", "--transport", addressOf(folder), "--entry", join(folder, entry), "--threads", "1"];
	const node = fork(CLI, args, { cwd: project.folder, stdio: ["ignore", "ignore", "inherit", "ipc"] });
	nodes.push(node);
	await once(node, "message");
}

beforeAll(async () => {
	project = userProject({
		"tsconfig.json": JSON.stringify({ compilerOptions: COMPILER_OPTIONS, include: ["src"] }),
		"src/make.ts": MAKE,
		"src/store.ts": ACTOR,
		"src/main.ts": MAIN,
	});
	expect(await project.skein("build")).toMatchObject({ code: 0, stderr: "" });
	await Promise.all([startNode("src", "store.ts"), startNode("dist", "store.js")]);
});
afterAll(() => {
	for (const node of nodes) node.kill("SIGKILL");
	project[Symbol.dispose]();
});

describe.each([
	["was not built", "src", ["--import", REGISTER, "src/main.ts"], { name: 5, words: ["true"] }],
	["was built", "dist", ["dist/main.js"], expect.stringContaining("result, .name: expected string, got number 5")],
])("in a program that %s, callers get the contents of shared values", (_, folder, program, lies) => {
	it.each(["from threads", "from another node"])("%s", async (where) => {
		const { stdout, stderr } = await project.node(...program, ...(where === "from threads" ? [] : [addressOf(folder)]));
		expect(stderr).toBe("");
		expect(JSON.parse(stdout)).toEqual({ ...SEEN, lies });
	});
});

it("a typed call of 0.2.0 gets the address of a shared value, which is not collected (W261)", async () => {
	let respond: (payload: Buffer) => void;
	const link = await dialStranger(addressOf("dist"), (bytes, start, end) => {
		const { view } = frameIn(bytes);
		if (frameKind(view, start) === FrameKind.ok) respond(Buffer.from(bytes.subarray(start + HEADER_BYTES, end)));
	});
	let calls = 0;
	const call = (name: string, flags: number): Promise<Buffer> => {
		const frame = frameIn(new Uint8Array(HEADER_BYTES));
		const target = link.peer.functions.findIndex(({ id }) => id === `my-app/${name}`);
		calls += 1;
		writeHeader(frame.view, 0, { kind: FrameKind.call, call: calls, target, origin: 1, sequence: calls }, 0);
		frame.bytes[5] = flags;
		link.send(frame.bytes, 0, HEADER_BYTES);
		return new Promise((resolve) => {
			respond = resolve;
		});
	};
	const seenWith = async (flags: number) => ({
		isAddress: (await call("dropped", flags)).includes("skein.object"),
		isHeld: (await call("isLastHeld", flags))[0] === 1,
	});
	expect(await seenWith(2)).toEqual({ isAddress: true, isHeld: true });
	expect(await seenWith(2 + 4)).toEqual({ isAddress: false, isHeld: false });
	await link.close();
});
