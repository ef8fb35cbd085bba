/** Knows the clients of a gateway by their keys. Each one finds only the functions that its key allows. */
import { createHash } from "node:crypto";
import { SkeinError } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";
import { KeptAnswers } from "./http/kept-answers.js";
import { type OfferedFunctions, type OfferOptions, offerFunctions, patternOf } from "./offered-functions.js";

export interface Client {
	/** Empty if the gateway has no keys. */
	readonly name: string;
	readonly functions: OfferedFunctions;
	/** The same for all clients, however they ask. */
	readonly answers: KeptAnswers;
	/** Whether a process of this client may serve the function. */
	mayServe(id: string): boolean;
}

export interface ClientsOptions extends OfferOptions {
	readonly settings: GatewaySettings;
}

export class Clients {
	/** Everything that is offered, for whoever needs no key. */
	readonly everybody: Client;
	readonly #byKey: ReadonlyMap<string, Client> | undefined;

	constructor(options: ClientsOptions) {
		const { keys, serve } = options.settings;
		const isServed = patternOf(serve);
		const functions = offerFunctions(options);
		const answers = new KeptAnswers(options.settings);
		this.everybody = { name: "", functions, answers, mayServe: (id) => isServed.test(id) };
		if (keys === undefined) return;
		const clients = Object.entries(keys).map(([name, key]): [string, Client] => {
			const [isCalled, isOwn] = [key.call ?? "*", key.serve ?? []].map((ids) => patternOf([ids].flat()));
			const known = functions.ids.filter((id) => isCalled!.test(id));
			const own = offerFunctions({ ...options, known, tenant: key.tenant });
			const mayServe = (id: string): boolean => isServed.test(id) && isOwn!.test(id);
			return [digestOf(key.secret), { name, functions: own, answers, mayServe }];
		});
		this.#byKey = new Map(clients);
	}

	/**
	 * @param authorization the header of that name
	 * @throws SKEIN_GATEWAY_ACCESS
	 */
	find(authorization: string | undefined): Client {
		if (this.#byKey === undefined) return this.everybody;
		const [, secret = ""] = /^bearer +(\S+)\s*$/i.exec(authorization ?? "") ?? [];
		const found = this.#byKey.get(digestOf(secret));
		if (found !== undefined) return found;
		const what =
			secret === "" ? "requires an API key: send it as `authorization: Bearer …`" : "does not recognize this API key";
		throw new SkeinError("SKEIN_GATEWAY_ACCESS", `the gateway ${what}`);
	}
}

/** Looking for a digest takes a time that tells nothing about the keys. */
const digestOf = (secret: string): string => createHash("sha256").update(secret).digest("base64");
