/** Authenticates a gateway's clients by API key. Each client sees only what its key allows. */
import { createHash } from "node:crypto";
import { SkeinError } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";
import { isLoopback } from "./authorize.js";
import { ExposedActors } from "./exposed-actors.js";
import { type ExposedFunctions, type ExposeOptions, exposeFunctions, patternOf } from "./exposed-functions.js";
import { ResponseCache } from "./http/response-cache.js";
import type { ProgramTypes } from "./read-program.js";

export interface Client {
	/** Empty if the gateway has no keys. */
	readonly name: string;
	readonly functions: ExposedFunctions;
	readonly actors: ExposedActors;
	/** One cache is shared by all clients and protocols. */
	readonly responses: ResponseCache;
	/** Whether a process of this client may serve the function. */
	mayServe(id: string): boolean;
	/** Whether the state and the stream of this workflow's runs are exposed to the client. */
	mayRead(id: string): boolean;
}

export interface ClientsOptions extends ExposeOptions, ProgramTypes {
	readonly settings: GatewaySettings;
	/** Whether only clients on loopback may call functions if there are no keys. Default false. */
	readonly onlyLoopback?: boolean;
	/** Whether WebSockets may call no functions if there are no keys. Default false. */
	readonly onlyHttp?: boolean;
}

export class Clients {
	/** Has all exposed functions. Used where no key is required. */
	readonly unrestricted: Client;
	/** Stands in for `unrestricted` if a client has to be on loopback, and is not. */
	readonly #foreign: Client | undefined;
	readonly #byKey: ReadonlyMap<string, Client> | undefined;
	readonly #onlyHttp: boolean;

	constructor(options: ClientsOptions) {
		const { keys, serve, actors, runs, expose } = options.settings;
		this.#onlyHttp = keys === undefined && options.onlyHttp === true;
		const servedPattern = patternOf(serve);
		const functions = exposeFunctions(options);
		const responses = new ResponseCache(options.settings);
		const readPattern = patternOf([...runs, ...expose]);
		this.unrestricted = {
			name: "",
			functions,
			actors: new ExposedActors(actors, options.methodTypes),
			responses,
			mayServe: (id) => servedPattern.test(id),
			mayRead: (id) => readPattern.test(id),
		};
		if (keys === undefined && options.onlyLoopback) this.#foreign = { ...this.unrestricted, functions: NO_FUNCTIONS };
		if (keys === undefined) return;
		const clients = Object.entries(keys).map(([name, key]): [string, Client] => {
			const [callPattern, servePattern] = [key.call ?? "*", key.serve ?? []].map((ids) => patternOf([ids].flat()));
			const known = functions.ids.filter((id) => callPattern!.test(id));
			const client: Client = {
				name,
				functions: exposeFunctions({ ...options, known, tenant: key.tenant }),
				actors: new ExposedActors(actors, options.methodTypes, callPattern),
				responses,
				mayServe: (id) => servedPattern.test(id) && servePattern!.test(id),
				mayRead: (id) => readPattern.test(id) && callPattern!.test(id),
			};
			return [digestOf(key.secret), client];
		});
		this.#byKey = new Map(clients);
	}

	/**
	 * @param authorization the value of the `authorization` header
	 * @throws SKEIN_GATEWAY_ACCESS
	 */
	find(authorization: string | undefined): Client {
		return this.findByKey(bearerOf(authorization));
	}

	/** @throws SKEIN_GATEWAY_ACCESS */
	ofRequest(request: Parameters<typeof isLoopback>[0], key = bearerOf(request.headers.authorization)): Client {
		return this.#foreign === undefined || isLoopback(request) ? this.findByKey(key) : this.#foreign;
	}

	/** @throws SKEIN_GATEWAY_ACCESS, SKEIN_GATEWAY_FOREIGN */
	ofSocket(request: Parameters<typeof isLoopback>[0], key = ""): Client {
		if (!this.#onlyHttp) return this.ofRequest(request, key);
		throw new SkeinError(
			"SKEIN_GATEWAY_FOREIGN",
			'`insecure: true` serves functions only over HTTP, because WebSockets bypass the middleware of the server; use gateway.keys or `insecure: "all"`',
		);
	}

	/** Undefined if this is not an API key. */
	nameOfKey(secret = ""): string | undefined {
		return this.#byKey?.get(digestOf(secret))?.name;
	}

	/** @throws SKEIN_GATEWAY_ACCESS */
	findByKey(secret = ""): Client {
		if (this.#byKey === undefined) return this.unrestricted;
		const found = this.#byKey.get(digestOf(secret));
		if (found !== undefined) return found;
		const message =
			secret === "" ? "requires an API key: send it as `authorization: Bearer …`" : "does not recognize this API key";
		throw new SkeinError("SKEIN_GATEWAY_ACCESS", `the gateway ${message}`);
	}
}

const NO_FUNCTIONS: ExposedFunctions = {
	ids: [],
	all: async () => [],
	find() {
		throw new SkeinError(
			"SKEIN_GATEWAY_FOREIGN",
			"this gateway serves functions only on loopback, because it has neither gateway.keys nor the option `insecure`",
		);
	},
};

export const bearerOf = (authorization = ""): string | undefined => /^bearer +(\S+)\s*$/i.exec(authorization)?.[1];

/** Keys are looked up by digest, so the time of a lookup leaks nothing about them. */
const digestOf = (secret: string): string => createHash("sha256").update(secret).digest("base64");
