/** Authenticates a gateway's clients by API key. Each client sees only the functions that its key allows. */
import { createHash } from "node:crypto";
import { SkeinError } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";
import { type ExposedFunctions, type ExposeOptions, exposeFunctions, patternOf } from "./exposed-functions.js";
import { ResponseCache } from "./http/response-cache.js";

export interface Client {
	/** Empty if the gateway has no keys. */
	readonly name: string;
	readonly functions: ExposedFunctions;
	/** One cache is shared by all clients and protocols. */
	readonly responses: ResponseCache;
	/** Whether a process of this client may serve the function. */
	mayServe(id: string): boolean;
}

export interface ClientsOptions extends ExposeOptions {
	readonly settings: GatewaySettings;
}

export class Clients {
	/** Has all exposed functions. Used where no key is required. */
	readonly unrestricted: Client;
	readonly #byKey: ReadonlyMap<string, Client> | undefined;

	constructor(options: ClientsOptions) {
		const { keys, serve } = options.settings;
		const servedPattern = patternOf(serve);
		const functions = exposeFunctions(options);
		const responses = new ResponseCache(options.settings);
		this.unrestricted = { name: "", functions, responses, mayServe: (id) => servedPattern.test(id) };
		if (keys === undefined) return;
		const clients = Object.entries(keys).map(([name, key]): [string, Client] => {
			const [callPattern, servePattern] = [key.call ?? "*", key.serve ?? []].map((ids) => patternOf([ids].flat()));
			const known = functions.ids.filter((id) => callPattern!.test(id));
			const allowed = exposeFunctions({ ...options, known, tenant: key.tenant });
			const mayServe = (id: string): boolean => servedPattern.test(id) && servePattern!.test(id);
			return [digestOf(key.secret), { name, functions: allowed, responses, mayServe }];
		});
		this.#byKey = new Map(clients);
	}

	/**
	 * @param authorization the value of the `authorization` header
	 * @throws SKEIN_GATEWAY_ACCESS
	 */
	find(authorization: string | undefined): Client {
		if (this.#byKey === undefined) return this.unrestricted;
		const [, secret = ""] = /^bearer +(\S+)\s*$/i.exec(authorization ?? "") ?? [];
		const found = this.#byKey.get(digestOf(secret));
		if (found !== undefined) return found;
		const message =
			secret === "" ? "requires an API key: send it as `authorization: Bearer …`" : "does not recognize this API key";
		throw new SkeinError("SKEIN_GATEWAY_ACCESS", `the gateway ${message}`);
	}
}

/** Keys are looked up by digest, so the time of a lookup leaks nothing about them. */
const digestOf = (secret: string): string => createHash("sha256").update(secret).digest("base64");
