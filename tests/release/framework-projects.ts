/**
 * The recipes of docs/FRAMEWORKS.md as projects. Each server responds to `/` with what a function and an actor have returned, and leaves a workflow open.
 * After a restart, it queues tells that stay in the mailbox until Skein is stopped.
 */

export interface FrameworkProject {
	readonly packages: readonly string[];
	readonly type?: "commonjs";
	readonly files: Readonly<Record<string, string>>;
	/** Commands of the project. */
	readonly build: readonly string[];
	/** The directory that is deployed, and the server in it. */
	readonly output: readonly [directory: string, server: string];
	/** Variables of the server. */
	readonly env?: Readonly<Record<string, string>>;
	/** A path whose function throws the framework's error for status 404, with the message "no such order". */
	readonly missing?: string;
	/** A path that responds with what functions got from `useStorage()`: see `STORED`. */
	readonly storage?: string;
	/** Paths of pages that show the result of `square(3)`. */
	readonly pages?: readonly string[];
}

export const NO_TELEMETRY = {
	NEXT_TELEMETRY_DISABLED: "1",
	NUXT_TELEMETRY_DISABLED: "1",
	DO_NOT_TRACK: "1",
	NO_UPDATE_NOTIFIER: "1",
	CI: "1",
};

export const ANSWER = "49ms in a thread, visit 1";

const refused = (key: string): string => `useStorage() has no driver for "${key}" in this worker thread`;

export const STORED = {
	write: refused("orders:2"),
	read: refused("orders:1"),
	list: refused("orders:"),
	clear: refused("orders:"),
	unmounted: refused("seen"),
	mounted: [["a"], true],
	inServer: ["paid", "note"],
	cached: [1, 1],
};

/** A module with functions, which imports its set-up, a module of the project and a package. */
const jobs = (directory: string, identity?: (name: string) => string | undefined): Record<string, string> => ({
	[`${directory}/times.ts`]: "export const times = (a: number, b: number): number => a * b;",
	[`${directory}/set-up.ts`]: '(globalThis as any).place = " in a thread"; export {};',
	[`${directory}/jobs.ts`]: `import "./set-up";
import { existsSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { isMainThread } from "node:worker_threads";
import ms from "ms";
import { actor, actorOf, actorState, distributed, Runtime, spawnFn, tell } from "skein";
import { durable, sleep, step } from "skein/durable";
import { times } from "./times";

export const square = distributed(${identity?.("square") ?? "{}"}, (n: number) => ms(times(n, n)) + (isMainThread ? "" : (globalThis as any).place));
export class Visits {
	readonly count = actorState(0);
	async add(): Promise<number> {
		await this.count.update((count) => count + 1);
		return this.count.value;
	}
	async addAtStop(): Promise<void> {
		while (!existsSync("stopping")) await setTimeout(10);
		await this.add();
	}
	ping(): void {}
	[Symbol.dispose](): void {
		writeFileSync("disposed", "visit " + this.count.value);
	}
}
actor(Visits, ${(identity?.("Visits") ?? "{}").replace("{", '{ reentrant: ["ping"],')});
export const sell = distributed(${(identity?.("sell") ?? "{}").replace("{", "{ idempotent: true,")}, async () => {
	for (let n = 0; !(await step("check " + n, () => process.env.RESTARTED)); n++) await sleep("1s");
	await step("print", () => console.log("resumed"));
});
export function start() {
	writeFileSync("started", "");
	return Runtime.current().warmUp(sell, Visits);
}
export function stop() {
	writeFileSync("stopping", "");
	return Runtime.current().shutdown({ grace: "10m" });
}
export async function answer() {
	if (process.env.RESTARTED) {
		const visits = actorOf(Visits, "home");
		for (let n = 0; n < 10; n++) tell(visits).addAtStop();
		// It arrives after the tells, and does not wait for them.
		await visits.ping();
		return "queued";
	}
	await durable({ retries: 1 }).spawnFn(sell);
	return (await spawnFn(square, 7)) + ", visit " + (await actorOf(Visits, "home").add());
}
`,
});

const svelteKit = (kit: number, adapter: number): FrameworkProject => ({
	packages: [
		`@sveltejs/kit@${kit}`,
		`@sveltejs/adapter-node@${adapter}`,
		"@sveltejs/vite-plugin-svelte@7",
		"svelte@5",
		"vite@8",
	],
	files: {
		...jobs("src/lib/server"),
		"src/hooks.server.ts": `import { building } from "$app/${kit === 2 ? "environment" : "env"}";
import { start, stop } from "./lib/server/jobs";
export const init = () => (building ? undefined : start());
process.on("sveltekit:shutdown", stop);`,
		"src/app.html": "<html><head>%sveltekit.head%</head><body><div>%sveltekit.body%</div></body></html>",
		"src/routes/+server.ts": `import { answer } from "../lib/server/jobs";
export const GET = async () => new Response(await answer());`,
		"vite.config.js": `import adapter from "@sveltejs/adapter-node";
import { sveltekit } from "@sveltejs/kit/vite";
import { skein } from "skein/vite";
export default { plugins: [skein(), sveltekit({ adapter: adapter() })] };`,
	},
	build: ["vite build", "skein build --standalone build/index.js --include build --out deploy"],
	output: ["deploy", "build/index.js"],
});

const NITRO_SERVER: Readonly<Record<string, string>> = {
	...jobs("server"),
	"server/plugins/skein.ts": `import { start, stop } from "../jobs";
export default defineNitroPlugin((nitro) => {
	nitro.hooks.hook("close", stop);
	return import.meta.prerender ? undefined : start();
});`,
	"server/routes/missing.ts": `import { spawnFn } from "skein";
export default defineEventHandler(() =>
	spawnFn(() => {
		throw createError({ statusCode: 404, message: "no such order" });
	}).catch((error) => {
		throw error.statusCode === 404 ? createError(error) : error;
	}),
);`,
	"server/storage.ts": `import { distributed } from "skein";
import fsDriver from "unstorage/drivers/fs";
useStorage().mount("notes", fsDriver({ base: "./notes" }));
let calls = 0;
const count = defineCachedFunction(async () => ++calls, { name: "count", maxAge: 3600 });
const cases = {
	write: () => useStorage("orders").setItem("2", "paid"),
	read: () => useStorage("orders").getItem("1"),
	list: () => useStorage("orders").getKeys(),
	clear: () => useStorage("orders").clear().then(() => "cleared"),
	unmounted: () => useStorage().setItem("seen", true),
	async mounted() {
		await useStorage("notes").setItem("old", "note");
		await useStorage().clear("notes");
		await useStorage("notes").setItem("a", "note");
		return [await useStorage("notes").getKeys(), (await useStorage().getKeys()).includes("notes:a")];
	},
	cached: async () => [await count(), await count()],
};
export const names = Object.keys(cases);
export const store = distributed((name: string) => cases[name]());`,
	// The build does not look for set-up in routes, so nothing has warned of this driver.
	"server/routes/storage.ts": `import { spawnFn } from "skein";
import fsDriver from "unstorage/drivers/fs";
import { names, store } from "../storage";
export default defineEventHandler(async () => {
	await useStorage().mount("orders", fsDriver({ base: "./orders" })).setItem("orders:1", "paid");
	await useStorage().setItem("seen", true);
	const results = {};
	for (const name of names) results[name] = await spawnFn(store, name).catch((error) => error.message.split(",")[0]);
	return { ...results, inServer: [await useStorage("orders").getItem("1"), await useStorage("notes").getItem("a")] };
});`,
	"server/routes/index.ts": `import { spawnFn } from "skein";
import { answer } from "../jobs";
export default defineEventHandler(async () => {
	const text = await answer();
	return spawnFn(() => text.trim());
});`,
};

export const FRAMEWORKS: Readonly<Record<string, FrameworkProject>> = {
	Nitro: {
		packages: ["nitropack@2"],
		files: {
			...NITRO_SERVER,
			"nitro.config.ts": `import { skein } from "skein/rollup";
export default { srcDir: "server", compatibilityDate: "2025-01-01", rollupConfig: { plugins: [skein()] } };`,
		},
		build: ["nitro build"],
		output: [".output", "server/index.mjs"],
		missing: "/missing",
		storage: "/storage",
	},
	Nuxt: {
		packages: ["nuxt@4"],
		files: {
			...NITRO_SERVER,
			"server/utils/side.ts": "export const side = (): number => Number(useRuntimeConfig().side);",
			"server/api/square.ts": `import { spawnFn } from "skein";
import { square } from "~~/server/jobs";
export default defineEventHandler(() => spawnFn(() => square(side())));`,
			"app/pages/pages/[kind].vue": `<script setup>const { data } = await useFetch("/api/square");</script>
<template><p>{{ data }}</p></template>`,
			"nuxt.config.ts": `import { skein } from "skein/rollup";
export default defineNuxtConfig({
	compatibilityDate: "2025-07-15",
	runtimeConfig: { side: 3 },
	routeRules: { "/pages/prerendered": { prerender: true } },
	nitro: { rollupConfig: { plugins: [skein()] } },
});`,
		},
		build: ["nuxt build"],
		output: [".output", "server/index.mjs"],
		missing: "/missing",
		storage: "/storage",
		pages: ["/pages/live", "/pages/prerendered"],
	},
	"Next.js": {
		packages: ["next@16", "react@19", "react-dom@19"],
		files: {
			...jobs("lib", (name) => `{ id: "shop/${name}", module: process.cwd() + "/lib/jobs.ts" }`),
			"instrumentation.js": `export async function register() {
	if (process.env.NEXT_RUNTIME === "nodejs") await (await import("./lib/jobs.ts")).start();
	if (process.env.NEXT_RUNTIME === "nodejs") await import("./lib/signals.js");
}`,
			"lib/signals.js": `import { stop } from "./jobs.ts";
for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => stop().then(() => process.exit()));`,
			"lib/money.js": `import { distributed, sendable } from "skein";
export const Money = (globalThis.shopMoney ??= class Money {});
export const NoStock = (globalThis.shopNoStock ??= class NoStock extends Error {});
sendable(Money, { id: "shop/Money" });
sendable(NoStock, { id: "shop/NoStock" });
export const buy = distributed({ id: "shop/buy", module: process.cwd() + "/lib/money.js" }, (money) => {
	if (money instanceof Money) throw new NoStock();
});`,
			"app/route.js": `import { spawnFn } from "skein";
import { answer } from "../lib/jobs.ts";
import { buy, Money, NoStock } from "../lib/money.js";
export async function GET() {
	const error = await spawnFn(buy, new Money()).catch((error) => error);
	return new Response(error instanceof NoStock ? await answer() : String(error));
}`,
			"lib/times.ts": 'import "./money.js"; export const times = (a: number, b: number): number => a * b;',
			"next.config.mjs": 'export default { output: "standalone", serverExternalPackages: ["skein"] };',
		},
		build: ["next build", "skein build --standalone lib/jobs.ts --out .next/standalone"],
		output: [".next/standalone", "server.js"],
		env: { NEXT_MANUAL_SIG_HANDLE: "true" },
	},
	"SvelteKit 2": svelteKit(2, 5),
	"SvelteKit 3": svelteKit(3, 6),
	NestJS: {
		packages: [
			"@nestjs/cli@12",
			"@nestjs/common@12",
			"@nestjs/core@12",
			"@nestjs/platform-express@12",
			"reflect-metadata",
			"rxjs@7",
		],
		type: "commonjs",
		files: {
			...jobs("src", (name) => (name === "Visits" ? '{ id: "shop/Visits", module: __filename }' : undefined)),
			"src/main.ts": `import { Controller, Get, Module } from "@nestjs/common";
import { NestFactory } from "@nestjs/core";
import { answer, start, stop } from "./jobs";

@Controller()
class Home {
	@Get()
	get(): Promise<string> {
		return answer();
	}
}
@Module({ controllers: [Home] })
class App {
	onApplicationShutdown(): Promise<void> {
		return stop();
	}
}
start()
	.then(() => NestFactory.create(App, { logger: false }))
	.then((app) => app.enableShutdownHooks().listen(process.env.PORT!, "127.0.0.1"))
	.then(() => console.log("Listening"));`,
			"tsconfig.json": JSON.stringify({
				compilerOptions: {
					module: "nodenext",
					rootDir: "src",
					outDir: "dist",
					experimentalDecorators: true,
					emitDecoratorMetadata: true,
					noCheck: true,
				},
				include: ["src"],
			}),
		},
		build: ["nest build", "skein build --standalone dist/main.js --include dist --out deploy"],
		output: ["deploy", "dist/main.js"],
	},
};
