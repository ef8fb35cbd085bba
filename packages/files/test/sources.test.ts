import { basename, dirname } from "node:path";
import { createRuntime } from "@skein/runtime";
import { sourceConformance } from "@skein/testkit";
import { describe, expect, it, vi } from "vitest";
import { FilesService } from "../src/offer-files.js";
import { openFile } from "../src/open-file.js";
import { openCustomSource } from "../src/open-source.js";
import { LocalSource } from "../src/source/local-source.js";
import { NodeSource } from "../src/source/node-source.js";
import { fileOnServer, WebSource } from "../src/source/web-source.js";
import { StoreSource } from "../src/store/store-source.js";
import { KEY_ID, SECRET, startObjectStore } from "./object-store.js";
import { startWebServer } from "./web-server.js";

const runner = { describe, it };

sourceConformance(runner, "this machine", {
	start: async (folder) => ({
		open: (path) => new LocalSource(path === "" ? folder : `${folder}/${path}`, `file:${path}`),
	}),
});

sourceConformance(runner, "a kind that a program has added", {
	isWritable: true,
	async start(folder) {
		const kind = { scheme: "added", open: (address: string) => new LocalSource(folder + address.slice(6), address) };
		return { open: (path) => openCustomSource(kind, path === "" ? "added:" : `added:/${path}`) };
	},
});

sourceConformance(runner, "a node", {
	isWritable: true,
	async start(folder) {
		const address = `memory://${basename(dirname(folder))}`;
		const node = await createRuntime({
			transport: address,
			node: { name: "far" },
			pool: { threads: 0 },
			services: [new FilesService({ data: { folder, write: true } })],
		});
		const program = await createRuntime({ pool: { threads: 0 }, discovery: { static: [address] } });
		return {
			open: (path: string) => new NodeSource("far", path === "" ? "data" : `data/${path}`, program.place()),
			async close() {
				await program.shutdown();
				await node.shutdown();
			},
		};
	},
});

for (const ranges of [true, false]) {
	const start = async (folder: string) => {
		const server = await startWebServer(folder, { ranges });
		return {
			open(path: string) {
				const url = server.url + path.split("/").map(encodeURIComponent).join("/");
				return new WebSource(fileOnServer(url), { maxBytes: 1_000_000 });
			},
			keepsVersion: !ranges,
			close: server.close,
		};
	};
	sourceConformance(runner, `a web server with${ranges ? "" : "out"} ranges`, { start, hasFolders: false });
}

sourceConformance(runner, "an S3-compatible store", {
	async start(folder) {
		const store = await startObjectStore(dirname(folder));
		vi.stubEnv("AWS_ENDPOINT_URL", store.url);
		vi.stubEnv("AWS_ACCESS_KEY_ID", KEY_ID);
		vi.stubEnv("AWS_SECRET_ACCESS_KEY", SECRET);
		vi.stubEnv("AWS_SESSION_TOKEN", undefined);
		vi.stubEnv("AWS_REGION", undefined);
		return {
			open: (key: string) => new StoreSource({ bucket: basename(folder), key }, { maxBytes: 1_000_000 }),
			hasNoLinks: true,
			async close() {
				vi.unstubAllEnvs();
				await store.close();
			},
		};
	},
});

it("a missing file of this machine is named with the nearest one", async () => {
	const missing = `file:${import.meta.dirname}/sorces.test.ts`;
	await expect(openFile(missing)).rejects.toThrow("no such file or directory; did you mean sources.test.ts?");
});
