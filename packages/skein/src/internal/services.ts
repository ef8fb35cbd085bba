/** The services that every node has, each loaded with its first call, and the value kinds that every program knows. */
import { existsSync, unwatchFile, watchFile } from "node:fs";
import { mayHaveReminders } from "@skein/actors";
import { lazyImport } from "@skein/kernel";
import type { AllocateOptions } from "@skein/objects";
import { lendOutputFile } from "@skein/objects/output-file";
import { keepResult } from "@skein/objects/store-result";
import {
	addPlaceVerb,
	explainPlaceVerb,
	provideObjectStore,
	provideOutputMemory,
	provideResultKeeper,
	provideService,
	provideValueKind,
	serviceFunctions,
	stateStores,
} from "@skein/runtime/seam";
import "./ends-on-demand.js";
import "./process-service.js";

const modules = {
	actorService: lazyImport(() => import("@skein/actors/service")),
	channels: lazyImport(() => import("@skein/channels")),
	channelService: lazyImport(() => import("@skein/channels/service")),
	dataService: lazyImport(() => import("@skein/data/service")),
	durableService: lazyImport(() => import("@skein/durable/service")),
	files: lazyImport(() => import("@skein/files")),
	gpus: lazyImport(() => import("@skein/process/gpus")),
	introspection: lazyImport(() => import("@skein/telemetry/introspection")),
	meshService: lazyImport(() => import("@skein/mesh/service")),
	objects: lazyImport(() => import("@skein/objects")),
	profile: lazyImport(() => import("@skein/telemetry/profile")),
	syncNodes: lazyImport(() => import("@skein/sync-nodes")),
	wordService: lazyImport(() => import("@skein/mesh/word-service")),
};

/** The default directory of durable runs. */
const directoryOf = ({ store }: { readonly store: string }): string => store.slice("file:".length);

addPlaceVerb("allocate", async (placer, size: number | string | AllocateOptions) =>
	(await modules.objects()).allocateBy(placer, size),
);
explainPlaceVerb("spawnProcess", "skein/process");

provideService({
	name: "actors",
	functions: serviceFunctions.actors,
	module: import.meta.url,
	// Users know actors by other names.
	isUnlisted: true,
	// An actor may have to be woken although nobody calls it.
	startsLater({ actors }, start) {
		if (mayHaveReminders(actors)) start();
		return () => undefined;
	},
	load: async ({ actors, clusterName }) => new (await modules.actorService()).ActorService(actors, clusterName),
});

/** Stores for the states of actors. One that the program has added itself stays. */
for (const scheme of ["postgres", "postgresql", "redis", "rediss", "sqlite"])
	if (stateStores.find(`${scheme}:`) === undefined)
		stateStores.define({
			scheme,
			open: async (address) => (await modules.actorService()).openDatabaseStore(address),
		});

provideService({
	name: "files",
	functions: serviceFunctions.files,
	hasParts: true,
	module: import.meta.url,
	isOffered: ({ files = {} }) => Object.keys(files).length > 0,
	load: async ({ files = {} }) => new (await modules.files()).FilesService(files),
});

provideService({
	name: "files-in-use",
	functions: serviceFunctions["files-in-use"],
	module: import.meta.url,
	load: async () => new (await modules.files()).FileUseService(),
});

provideService({
	name: "data",
	functions: serviceFunctions.data,
	module: import.meta.url,
	load: async () => new (await modules.dataService()).DataService(),
});

provideService({
	name: "objects",
	functions: serviceFunctions.objects,
	module: import.meta.url,
	load: async ({ objects }) => new (await modules.objects()).ObjectService(objects),
});

provideService({
	name: "memory",
	functions: serviceFunctions.memory,
	module: import.meta.url,
	load: async () => new (await modules.objects()).MemoryService(),
});

provideValueKind("skein.channel", modules.channels);
provideValueKind("skein.object", modules.objects);
provideOutputMemory(lendOutputFile);
provideResultKeeper((task, value) => keepResult(task, value, modules.objects));
provideObjectStore(async () => {
	const { offerValue, storeObject, takeResult } = await modules.objects();
	return { offer: offerValue, store: storeObject, take: takeResult };
});

provideService({
	name: "channels",
	functions: serviceFunctions.channels,
	module: import.meta.url,
	load: async () => new (await modules.channelService()).ChannelService(),
});

provideService({
	name: "ends",
	functions: serviceFunctions.ends,
	module: import.meta.url,
	load: async () => new (await modules.syncNodes()).EndService(),
});

provideService({
	name: "durable",
	functions: serviceFunctions.durable,
	module: import.meta.url,
	// Users know these calls as runs and steps.
	isUnlisted: true,
	isEager: ({ durable, leavesMachine }) =>
		durable?.isChosen === true ||
		(durable !== undefined && leavesMachine === false && existsSync(directoryOf(durable))),
	// Another process of this directory may make the first durable call.
	startsLater({ durable, leavesMachine }, start) {
		if (durable === undefined || leavesMachine !== false) return () => undefined;
		const directory = directoryOf(durable);
		const stop = (): void => unwatchFile(directory, check);
		const check = (): void => {
			if (!existsSync(directory)) return;
			stop();
			start();
		};
		watchFile(directory, { persistent: false, interval: 1_000 }, check);
		return stop;
	},
	load: async (settings) => new (await modules.durableService()).DurableService(settings),
});

provideService({
	name: "gpus",
	functions: serviceFunctions.gpus,
	module: import.meta.url,
	load: async () => new (await modules.gpus()).GpuService(),
});

provideService({
	name: "locks",
	functions: serviceFunctions.locks,
	module: import.meta.url,
	load: async () => new (await modules.syncNodes()).LockService(),
});

provideService({
	name: "mesh",
	functions: serviceFunctions.mesh,
	module: import.meta.url,
	load: async () => new (await modules.meshService()).MeshService(),
});

provideService({
	name: "words",
	functions: serviceFunctions.words,
	module: import.meta.url,
	load: async () => new (await modules.wordService()).WordService(),
});

provideService({
	name: "sight",
	functions: serviceFunctions.sight,
	module: import.meta.url,
	load: async () => new (await modules.introspection()).IntrospectionService(),
});

provideService({
	name: "profile",
	functions: serviceFunctions.profile,
	module: import.meta.url,
	load: async () => new (await modules.profile()).ProfileService(),
});

provideService({
	name: "logs",
	functions: serviceFunctions.logs,
	module: import.meta.url,
	// It retains lines from the start.
	isEager: ({ logs }) => logs !== undefined,
	load: async ({ logs, log }) => new (await modules.introspection()).LogService(logs, log),
});
