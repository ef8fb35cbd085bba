/** The services that every node has, each loaded with its first call, and the value kinds that every program knows. */
import { existsSync, unwatchFile, watchFile } from "node:fs";
import { mayHaveReminders } from "@skein/actors";
import type { AllocateOptions } from "@skein/objects";
import {
	addPlaceVerb,
	explainPlaceVerb,
	provideObjectStore,
	provideResultKeeper,
	provideService,
	provideValueKind,
	serviceFunctions,
	stateStores,
} from "@skein/runtime/seam";
import "./ends-on-demand.js";
import "./process-service.js";

/** The default folder of durable runs. */
const folderOf = ({ store }: { readonly store: string }): string => store.slice("file:".length);

addPlaceVerb("allocate", async (placer, size: number | string | AllocateOptions) =>
	(await import("@skein/objects")).allocateBy(placer, size),
);
explainPlaceVerb("spawnProcess", "skein/process");

provideService({
	name: "actors",
	functions: serviceFunctions.actors,
	module: import.meta.url,
	// People know actors by other names.
	isUnlisted: true,
	// An actor may have to be woken although nobody calls it.
	startsLater({ actors }, start) {
		if (mayHaveReminders(actors)) start();
		return () => undefined;
	},
	load: async ({ actors }) => new (await import("@skein/actors/service")).ActorService(actors),
});

/** Stores for the states of actors. One that the program has added itself stays. */
for (const scheme of ["postgres", "postgresql", "redis", "rediss", "sqlite"])
	if (stateStores.find(`${scheme}:`) === undefined)
		stateStores.define({
			scheme,
			open: async (address) => (await import("@skein/actors/service")).openDatabaseStore(address),
		});

provideService({
	name: "files",
	functions: serviceFunctions.files,
	hasParts: true,
	module: import.meta.url,
	isOffered: ({ files = {} }) => Object.keys(files).length > 0,
	load: async ({ files = {} }) => new (await import("@skein/files")).FilesService(files),
});

provideService({
	name: "files-in-use",
	functions: serviceFunctions["files-in-use"],
	module: import.meta.url,
	load: async () => new (await import("@skein/files")).FileUseService(),
});

provideService({
	name: "objects",
	functions: serviceFunctions.objects,
	module: import.meta.url,
	load: async ({ objects }) => new (await import("@skein/objects")).ObjectService(objects),
});

provideService({
	name: "memory",
	functions: serviceFunctions.memory,
	module: import.meta.url,
	load: async () => new (await import("@skein/objects")).MemoryService(),
});

provideValueKind("skein.channel", () => import("@skein/channels"));
provideValueKind("skein.object", () => import("@skein/objects"));
provideResultKeeper(async () => (await import("@skein/objects")).keepResult);
provideObjectStore(async () => {
	const { storeObject, takeResult } = await import("@skein/objects");
	return { store: storeObject, take: takeResult };
});

provideService({
	name: "channels",
	functions: serviceFunctions.channels,
	module: import.meta.url,
	load: async () => new (await import("@skein/channels/service")).ChannelService(),
});

provideService({
	name: "ends",
	functions: serviceFunctions.ends,
	module: import.meta.url,
	load: async () => new (await import("@skein/sync-nodes")).EndService(),
});

provideService({
	name: "durable",
	functions: serviceFunctions.durable,
	module: import.meta.url,
	isEager: ({ durable, leavesMachine }) =>
		durable?.isChosen === true || (durable !== undefined && leavesMachine === false && existsSync(folderOf(durable))),
	// Another process of this folder may make the first durable call.
	startsLater({ durable, leavesMachine }, start) {
		if (durable === undefined || leavesMachine !== false) return () => undefined;
		const folder = folderOf(durable);
		const stop = (): void => unwatchFile(folder, look);
		const look = (): void => {
			if (!existsSync(folder)) return;
			stop();
			start();
		};
		watchFile(folder, { persistent: false, interval: 1_000 }, look);
		return stop;
	},
	load: async (settings) => new (await import("@skein/durable/service")).DurableService(settings),
});

provideService({
	name: "gpus",
	functions: serviceFunctions.gpus,
	module: import.meta.url,
	load: async () => new (await import("@skein/process/gpus")).GpuService(),
});

provideService({
	name: "locks",
	functions: serviceFunctions.locks,
	module: import.meta.url,
	load: async () => new (await import("@skein/sync-nodes")).LockService(),
});

provideService({
	name: "mesh",
	functions: serviceFunctions.mesh,
	module: import.meta.url,
	load: async () => new (await import("@skein/mesh/service")).MeshService(),
});

provideService({
	name: "words",
	functions: serviceFunctions.words,
	module: import.meta.url,
	load: async () => new (await import("@skein/mesh/word-service")).WordService(),
});

provideService({
	name: "sight",
	functions: serviceFunctions.sight,
	module: import.meta.url,
	load: async () => new (await import("@skein/telemetry/introspection")).IntrospectionService(),
});

provideService({
	name: "profile",
	functions: serviceFunctions.profile,
	module: import.meta.url,
	load: async () => new (await import("@skein/telemetry/profile")).ProfileService(),
});

provideService({
	name: "logs",
	functions: serviceFunctions.logs,
	module: import.meta.url,
	// It keeps lines from the start.
	isEager: ({ logs }) => logs !== undefined,
	load: async ({ logs, log }) => new (await import("@skein/telemetry/introspection")).LogService(logs, log),
});
