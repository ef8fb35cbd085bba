/**
 * Decides which actors and runs a client may use, for all protocols. A session lasts for one HTTP request or one
 * WebSocket connection.
 *
 * S1  `authorize` decides if there is one, and otherwise the API keys do. With neither, the client must be on loopback.
 * S2  nothing is sent to an actor before that decision, and no decision outlives its session.
 * S3  limits count only by what has been verified: an identity, an API key or an address.
 */
import { createHmac, randomBytes } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { inspectValue, isSkeinError, SkeinError } from "@skein/kernel";
import type { GatewayRequest, GatewaySettings } from "@skein/runtime/config";
import { inTrace } from "@skein/runtime/seam";
import { createIdentify, type Identify, isLoopback } from "./authorize.js";
import type { ActorListener, ActorSubscription, ActorTarget, Backend, RunItem } from "./backend.js";
import { bearerOf, type Client, type Clients } from "./clients.js";
import { type Callable, type ExposedFunction, refuseStreamKey } from "./exposed-functions.js";
import { CallLimits } from "./http/call-limits.js";
import { writeJson } from "./json/write-json.js";
import { MethodCall } from "./method-call.js";

export interface Credentials {
	readonly token?: string | undefined;
	/** An API key. HTTP has one header for both, so each stands in for the other. */
	readonly key?: string | undefined;
	/** Undefined for the agent that has started the gateway. */
	readonly request: Pick<IncomingMessage, "socket" | "headers"> | undefined;
}

/** Whom the limits count. */
export interface Account {
	/** It reveals no credentials. */
	readonly name: string;
	/** False if the name is an address or an API key, which many users may share. */
	readonly isUser: boolean;
}

export interface Session {
	/** The name of the API key, or the address. */
	readonly name: string;
	/** Only the API keys decide about functions. @throws SKEIN_GATEWAY_ACCESS, SKEIN_GATEWAY_UNKNOWN, SKEIN_GATEWAY_TYPES */
	fn(id: string): ExposedFunction | Promise<ExposedFunction>;
	/** @throws SKEIN_GATEWAY_UNKNOWN, SKEIN_ACTOR_KEY, SKEIN_GATEWAY_ACCESS, SKEIN_GATEWAY_AUTHORIZE */
	actor(actor: string, key: string): Promise<Grant>;
	/**
	 * @param generation that of the earlier grant, if a reader resumes. A later run with the same id then counts as unknown.
	 * @throws SKEIN_DURABLE_UNKNOWN, SKEIN_GATEWAY_ACCESS, SKEIN_GATEWAY_AUTHORIZE
	 */
	run(id: string, generation?: number): Promise<RunGrant>;
}

/** Access to one actor. Its calls arrive in the order in which they are made. */
export interface Grant extends Account {
	/** @throws SKEIN_GATEWAY_UNKNOWN, SKEIN_GATEWAY_TYPES */
	method(name: string): Callable;
	/** @throws SKEIN_GATEWAY_UNKNOWN */
	listen(listener: ActorListener): ActorSubscription;
	/** The scope of idempotency keys: this actor and this identity. */
	scope(): Pick<Client, "name" | "responses">;
}

export interface RunGrant extends Account {
	/** Distinguishes the runs that have had the same id. 0 if the run has none. */
	readonly generation: number;
	state(): Promise<unknown>;
	/** Returns the status with which the items have ended. */
	stream(from: number, signal: AbortSignal): AsyncGenerator<RunItem, string>;
}

interface Caller {
	readonly client: Client;
	readonly name: string;
	readonly credentials: GatewayRequest;
	/** Whether the client has to be on loopback, and is not. */
	readonly isForeign: boolean;
}

const WHOLE = { depth: null, maxArrayLength: null, maxStringLength: null, sorted: true };

export class Sessions {
	readonly #clients: Clients;
	readonly #backend: Backend;
	readonly #identify: Identify | undefined;
	readonly #hasKeys: boolean;
	readonly #timeoutMs: number;
	/** HTTP requests that await their decision. They take no slots from admitted clients. */
	readonly #undecided: CallLimits;
	readonly #salt = randomBytes(16);

	constructor(clients: Clients, backend: Backend, { authorize, keys, timeout, maxCalls }: GatewaySettings) {
		this.#undecided = new CallLimits({ maxCalls, callsPerSecond: 0, isFair: true });
		this.#clients = clients;
		this.#backend = backend;
		this.#identify = authorize && createIdentify(authorize, timeout);
		this.#timeoutMs = timeout;
		this.#hasKeys = keys !== undefined;
	}

	/** @throws as `open` */
	ofRequest(request: IncomingMessage): Session {
		const session = this.open({ token: bearerOf(request.headers.authorization), request });
		const limited = async <T>(decide: () => Promise<T>): Promise<T> => {
			this.#undecided.enter(session.name);
			return decide().finally(() => this.#undecided.leave(session.name));
		};
		return {
			...session,
			actor: (actor, key) => limited(() => session.actor(actor, key)),
			run: (id, generation) => limited(() => session.run(id, generation)),
		};
	}

	/** @throws SKEIN_GATEWAY_ACCESS */
	open({ token, key = token, request }: Credentials): Session {
		const needsKey = this.#identify === undefined && request !== undefined;
		const client = needsKey ? this.#clients.findByKey(key) : this.#clients.unrestricted;
		const isForeign = needsKey && !this.#hasKeys && !isLoopback(request);
		const credentials = { token: token ?? key, headers: request?.headers ?? {} };
		const name = this.#clients.nameOfKey(key) ?? request?.socket.remoteAddress ?? "";
		const caller = { client, name, credentials, isForeign };
		return {
			name,
			fn: (id) => (request === undefined ? client : this.#clients.ofSocket(request, key)).functions.find(id),
			actor: (actor, key) => this.#grantActor(caller, { actor, key }),
			run: (id, generation) => this.#grantRun(caller, id, generation),
		};
	}

	async #grantActor({ client, name, credentials, isForeign }: Caller, { actor, key }: ActorTarget): Promise<Grant> {
		if (isForeign) throw onlyLoopback();
		client.actors.checkClass(actor);
		const identity = (await this.#identify?.(credentials, { actor, key })) ?? (client.name || undefined);
		const served = this.#backend.actors.open({ actor, key });
		await Promise.all([client.actors.ready, served.ready]);
		return {
			...this.#accountOf(identity, name),
			method: (method) => ({
				...client.actors.method(actor, method),
				call: (args, { trace }) => {
					const handle = inTrace(trace, () => served.call(method, args, { identity }));
					return new MethodCall(handle, `${actor}#${method}`, this.#timeoutMs);
				},
				stream: (args, context) => {
					refuseStreamKey(`${actor}#${method}`, context.key);
					return inTrace(context.trace, () => served.stream(method, args, { identity }));
				},
			}),
			listen: (listener) => {
				client.actors.checkEvents(actor);
				return this.#backend.actors.listen({ ...listener, actor, key });
			},
			// The identity survives the renewal of a token, but `true` does not tell clients apart.
			scope: () => ({
				name: this.#digest(
					writeJson(
						[key, identity === true ? (credentials.token ?? credentials.headers.cookie ?? name) : identity],
						false,
					),
				),
				responses: client.responses,
			}),
		};
	}

	async #grantRun({ client, name, credentials, isForeign }: Caller, run: string, known?: number): Promise<RunGrant> {
		if (isForeign) throw onlyLoopback();
		const { runs } = this.#backend;
		const found = await runs.functionOf(run).catch((error: unknown) => {
			throw isSkeinError(error, "SKEIN_DURABLE_UNKNOWN") ? unknownRun(run) : error;
		});
		if (!client.mayRead(found.function)) throw unknownRun(run);
		const identity = await this.#identify?.(credentials, { actor: found.function, key: found.key, run });
		const generation = known ?? found.generation;
		if (found.generation !== 0 && found.generation !== generation) throw unknownRun(run);
		return {
			...this.#accountOf(identity, name),
			generation,
			state: () => runs.state(found.id),
			stream: (from, signal) => runs.stream(found.id, from, signal, generation),
		};
	}

	#accountOf(identity: unknown, name: string): Account {
		if (this.#identify === undefined || identity === true) return { name, isUser: false };
		return { name: `client ${this.#digest(inspectValue(identity, WHOLE)).slice(0, 12)}`, isUser: true };
	}

	#digest(secret: string): string {
		return createHmac("sha256", this.#salt).update(secret).digest("base64url");
	}
}

const onlyLoopback = (): SkeinError =>
	new SkeinError(
		"SKEIN_GATEWAY_FOREIGN",
		"this gateway serves actors and runs only on loopback, because it has neither gateway.authorize nor gateway.keys",
	);

/** The same error for a run that does not exist and for one that is not exposed. */
const unknownRun = (run: string): SkeinError =>
	new SkeinError("SKEIN_DURABLE_UNKNOWN", `no workflow run ${run} is stored, or it is not exposed (gateway.runs)`);
