/**
 * The service registry of one node. It knows which pool handles a function, starts each service when it is needed, and closes them all.
 *
 * V1  a service is started once, before its first call is handled. Services that were given to the node itself start with the node.
 * V2  `close` is called for the services that were started.
 */
import { errorMessage, type Pool, SkeinError, warnOnce } from "@skein/kernel";
import { createLatePool } from "@skein/pool";
import { findFunctionById, type RegisteredFunction, registerElsewhere, routeToService } from "@skein/registry";
import type { AnyService, NodeStop, ServiceOf } from "./node-service.js";

/** Each service knows itself which kind of runtime it needs. */
type Service = ServiceOf<never>;

export interface ServiceRegistryOptions {
	readonly services: readonly AnyService[];
	/** The name of the node. */
	readonly node: string;
	/** The value that is passed to the services when they start. */
	readonly runtime: unknown;
	/** Creates the pool that runs the functions of a started service. */
	readonly createPool: (service: Service) => Pool;
}

interface Entry {
	readonly service: AnyService;
	readonly pool: Pool;
	started: Promise<Service> | undefined;
	/** Undefined until it has started. */
	running?: Service;
}

export class ServiceRegistry {
	/** Names of the services. */
	readonly names: readonly string[];
	readonly #options: ServiceRegistryOptions;
	readonly #entries = new Map<string, Entry>();
	/** Each cancels the trigger of a service that starts later. */
	readonly #waiting: (() => void)[] = [];

	/** @throws SKEIN_CONFIG_INVALID if two services have the same name or the same function */
	constructor(options: ServiceRegistryOptions) {
		this.#options = options;
		const owners = new Map<string, string>();
		for (const service of options.services) {
			const { name } = service;
			if (this.#entries.has(name)) throw invalid(`two services are named ${name}`);
			for (const id of service.functions) {
				const other = owners.get(id);
				if (other !== undefined) throw invalid(`the services ${other} and ${name} both handle ${id}`);
				owners.set(id, name);
				register(id, service);
			}
			const entry: Entry = { service, started: undefined, pool: createLatePool(() => this.#open(entry)) };
			this.#entries.set(name, entry);
		}
		this.names = [...this.#entries.keys()];
	}

	/** @throws SKEIN_FUNCTION_UNKNOWN if this node does not have the service of the function */
	poolOf({ id, service }: Pick<RegisteredFunction, "id" | "service">): Pool {
		const entry = this.#entries.get(service ?? "");
		if (entry !== undefined) return entry.pool;
		const message = `node ${this.#options.node} does not have the service ${service}, which handles ${id}`;
		throw new SkeinError("SKEIN_FUNCTION_UNKNOWN", message);
	}

	has(name: string): boolean {
		return this.#entries.has(name);
	}

	hasParts(name: string): boolean {
		return this.#entries.get(name)?.service.hasParts ?? false;
	}

	/**
	 * Starts the services that were given to this node or that its configuration needs. Services that every node has
	 * start later.
	 */
	async start(): Promise<void> {
		for (const entry of this.#entries.values()) {
			const { service } = entry;
			if (!("load" in service) || service.isEager?.({}) === true) await this.#start(entry);
			else if (service.startsLater !== undefined)
				this.#waiting.push(service.startsLater({}, () => this.#startLate(entry)));
		}
	}

	/** The metrics of the started services, by their names. */
	metrics(): Readonly<Record<string, Readonly<Record<string, number>>>> {
		const counts = [...this.#entries].map(([name, { running }]) => [name, running && metricsOf(running)] as const);
		return Object.fromEntries(counts.flatMap(([name, numbers]) => (numbers === undefined ? [] : [[name, numbers]])));
	}

	async measure(): Promise<void> {
		await Promise.allSettled([...this.#entries.values()].map(async ({ running }) => running?.measure?.()));
	}

	/** Why started services cannot work now. */
	problems(): readonly string[] {
		return [...this.#entries.values()].flatMap(({ running }) => running?.findProblem?.() ?? []);
	}

	/** @internal */
	beforeDrain(stop: NodeStop): void {
		for (const { running } of this.#entries.values()) running?.beforeDrain?.(stop);
	}

	/** Resolves when no started service is needed any longer. */
	async drain(): Promise<void> {
		await Promise.all((await this.#started()).map((service) => service.drain()));
	}

	/** Resolves when the started services have released their idle resources. */
	async cleanUp(): Promise<void> {
		await Promise.all((await this.#started()).map((service) => service.cleanUp?.()));
	}

	/** Describes the data that the started services lose if the node stops now. */
	async losses(): Promise<string[]> {
		const all = await Promise.all((await this.#started()).map((service) => service.losses?.()));
		return all.filter((loss) => loss !== undefined);
	}

	async close(): Promise<void> {
		for (const stop of this.#waiting.splice(0)) stop();
		await Promise.all([...this.#entries.values()].map(({ pool }) => pool.close()));
		await Promise.all((await this.#started()).map((service) => service.close()));
	}

	async #open(entry: Entry): Promise<Pool> {
		const service = await this.#start(entry);
		return this.#options.createPool(service);
	}

	#startLate(entry: Entry): void {
		this.#start(entry).catch((error: unknown) => {
			process.emitWarning(`the service ${entry.service.name} failed to start: ${error}`, { type: "SkeinWarning" });
		});
	}

	#start(entry: Entry): Promise<Service> {
		entry.started ??= this.#load(entry.service).then(
			(service) => {
				entry.running = service;
				return service;
			},
			(error: unknown) => {
				entry.started = undefined;
				throw error;
			},
		);
		return entry.started;
	}

	async #load(given: AnyService): Promise<Service> {
		const service = "load" in given ? await given.load({}) : given;
		// A node offers what the list says before it loads the service.
		if (!hasSameFunctions(given, service))
			throw invalid(`the functions listed for ${given.name} differ from those that it has`);
		if (service.runsOn === "main") await loadFunctions(service);
		await service.start(this.#options.runtime as never);
		return service;
	}

	/** A service that failed to start need not be ended. */
	async #started(): Promise<Service[]> {
		const all = await Promise.allSettled([...this.#entries.values()].map(({ started }) => started));
		return all.flatMap((one) => (one.status === "fulfilled" && one.value !== undefined ? [one.value] : []));
	}
}

/** Timers and the node's shutdown read the metrics, so an error must not reach them. */
function metricsOf(service: Service): Readonly<Record<string, number>> | undefined {
	try {
		return service.metrics?.();
	} catch (error) {
		warnOnce(`the metrics of the service ${service.name} are left out: ${errorMessage(error)}`);
		return undefined;
	}
}

const hasSameFunctions = (one: Pick<Service, "functions">, other: Pick<Service, "functions">): boolean =>
	one === other || [...one.functions].sort().join() === [...other.functions].sort().join();

/** @throws SKEIN_FUNCTION_UNKNOWN if the module does not register all of them */
async function loadFunctions({ name, functions, module }: Service): Promise<void> {
	const missing = (): string[] => functions.filter((id) => findFunctionById(id)!.isElsewhere);
	if (missing().length === 0) return;
	await import(module);
	const [id] = missing();
	if (id === undefined) return;
	throw new SkeinError(
		"SKEIN_FUNCTION_UNKNOWN",
		`the module of the service ${name}, ${module}, does not register ${id}`,
	);
}

/** Registers the function before its module is imported, so that other nodes learn of it. */
function register(id: string, { name, module }: Pick<Service, "name" | "module">): void {
	routeToService(id, name);
	if (findFunctionById(id) === undefined) registerElsewhere({ id, module });
}

const invalid = (what: string): SkeinError => new SkeinError("SKEIN_CONFIG_INVALID", `services: ${what}`);
