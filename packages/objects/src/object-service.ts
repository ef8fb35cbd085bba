/** What a node needs for objects. It is on the main loop, so the node needs no worker threads. */
import type { NodeView } from "@skein/kernel";
import type { Runtime } from "@skein/runtime";
import { type NodeService, type ServiceSettings, serviceFunctions } from "@skein/runtime/seam";
import { openHere } from "./fetch-object.js";
import "./seek-memory.js";
import type { LocalObject } from "./local-object.js";
import { LocalObjects } from "./local-objects.js";
import type { ObjectAddress } from "./object-address.js";
import { ObjectCapacity } from "./object-capacity.js";
import type { PersistentMemory } from "./persistent-memory.js";
import "./lend-object.js";
import type { MemoryNotes } from "./persistent-memory.js";
import "./open-object.js";
import "./open-object.js";
import type { Keepers } from "./seek-memory.js";

export class ObjectService implements NodeService {
	readonly name = "objects";
	readonly functions = serviceFunctions.objects;
	readonly runsOn = "main";
	readonly module = import.meta.url;
	readonly objects: LocalObjects;
	readonly kept: PersistentMemory;
	readonly notes: MemoryNotes;
	readonly turns = new Map<string, Promise<void>>();
	readonly #rooms: ObjectCapacity;
	#runtime: Runtime | undefined;

	constructor(settings?: ServiceSettings["objects"]) {
		this.#rooms = new ObjectCapacity(settings);
		this.objects = new LocalObjects(this.#rooms);
		this.kept = this.#rooms.kept;
		this.notes = this.#rooms.notes;
	}

	start(runtime: Runtime): void {
		this.#runtime = runtime;
	}

	/** The names of nodes as this node sees them. */
	nodes(): string[] {
		return this.#runtime!.nodes().map(({ name }) => name);
	}

	open(of: ObjectAddress, here: string): Promise<LocalObject> {
		return openHere(this, of, here);
	}

	/** A program that does not listen has named memory only if it is alone, because others would not find it. */
	keepers(): Keepers {
		const runtime = this.#runtime!;
		const all = runtime
			.nodes()
			.filter(({ functions }) => functions?.has("skein/memory/ask") ?? true)
			.sort((a, b) => compare(a.instance ?? "", b.instance ?? ""));
		const named = (fits: (node: NodeView) => boolean): string[] => all.filter(fits).map(({ name }) => name);
		const silent = named(({ busy }) => busy === true);
		const nodes = named(({ address = "", busy }) => address !== "" && busy !== true);
		const programs = named(({ address = "" }) => address === "");
		if (nodes.length > 0) return { nodes, exclude: programs, silent };
		return { nodes: programs, exclude: [], silent: [...silent, ...runtime.missing().map(({ uri }) => uri)] };
	}

	/** Nobody has to wait here: whoever needs an object either has a copy, or loses the object with this node. */
	async drain(): Promise<void> {}

	async close(): Promise<void> {
		await this.#rooms.disk.close();
	}
}

const compare = (a: string, b: string): number => (a < b ? -1 : Number(a > b));
