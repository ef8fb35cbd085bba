/** The section `gateway` of the configuration, for `skein gateway` and `createGateway`. */

import type { IncomingHttpHeaders } from "node:http";
import { isRecord } from "@skein/kernel";
import { bytes, duration, refined, secret, text, textOrTexts, texts, value, whole, yesNo } from "./kinds.js";
import { checkShape, HIDDEN, invalid, type Setting, type Values } from "./setting.js";

export interface GatewayKey {
	/** What a client sends as `authorization: Bearer …`. At least 16 characters. */
	readonly secret: string;
	/** Which of the exposed functions, actor classes, methods (`my-app/Room#say`) and runs the client may use. Default: all. */
	readonly call?: string | readonly string[];
	/** Which of the functions in `serve` a Python process with this key may serve. Default: none. */
	readonly serve?: string | readonly string[];
	/** The tenant whose share of the cluster the calls use. Default: none. */
	readonly tenant?: string;
}

type Keys = Readonly<Record<string, GatewayKey>>;

const keyTable = { secret, call: textOrTexts(), serve: textOrTexts(), tenant: text() };

const clientKeys: Setting<Keys, Keys | undefined> = {
	wants: "an object",
	fits: isRecord,
	isSecret: true,
	/** Such as `web=secret,ann=secret`. The secrets stay as they are, with quotes if they have some. */
	read(texts, source, variable) {
		const items = texts.map((item) => /^([^=]+)=(.*)$/s.exec(item));
		if (items.includes(null)) throw invalid(source, variable, 'a list such as "ann=…,tom=…"', HIDDEN);
		return Object.fromEntries(items.map((item) => [item![1]!, { secret: item![2]! }]));
	},
	split: (text) =>
		text
			.split(",")
			.map((item) => item.trim())
			.filter((item) => item !== ""),
	resolve(written, source, path) {
		for (const [name, key] of Object.entries(written)) {
			checkShape(key, keyTable, source, `${path}.${name}`);
			if (key.secret === undefined) throw invalid(source, `${path}.${name}.secret`, secret.wants, undefined);
		}
		return written;
	},
};

/** What `gateway.authorize` learns about a client. */
export interface GatewayRequest {
	/** The `token` of `skein/client`, or what follows `authorization: Bearer`. It is never read from a URL. */
	readonly token: string | undefined;
	/** The headers of the HTTP request, or of the one that opened the WebSocket. Their names are lower case. */
	readonly headers: IncomingHttpHeaders;
}

/** The actor or the workflow run that a client wants to use. */
export interface GatewayTarget {
	/** The id of the actor's class. For a run, the id of its workflow. */
	readonly actor: string;
	/** The key of the actor or of the run. */
	readonly key: string;
	/** The id of the run. Absent for an actor. */
	readonly run?: string;
}

type Methods = Readonly<Record<string, readonly string[]>>;

const actorMethods: Setting<Methods, Methods> = {
	wants: "an object with lists of method names",
	fits: (given) => isRecord(given) && Object.values(given).every(texts().fits),
	default: {},
	flag: ["expose-actor", 'method of a keyed actor that may be called, such as "my-app/Room#say"; repeatable'],
	split: texts().split!,
	splitsFlags: true,
	/** Such as `my-app/Room#say,my-app/Room#history`. A class alone exposes only its events. */
	read(items) {
		const methods = new Map<string, string[]>();
		for (const [actor = "", ...names] of items.map((item) => item.split("#")))
			methods.set(actor, [...(methods.get(actor) ?? []), ...names]);
		return Object.fromEntries(methods);
	},
	resolve(written, source, key) {
		const wrong = Object.entries(written)
			.flat(2)
			.find((name) => !/^[^*#]+$/.test(name));
		if (wrong !== undefined) throw invalid(source, key, "names of classes and methods, without wildcards", wrong);
		return written;
	},
};

export const gatewayTable = {
	/** Ids of the functions that clients may call. `*` is a wildcard, as in `my-app/*`. Default: none. */
	expose: textOrTexts({
		default: [],
		flag: ["expose", 'ids of functions that may be called, such as "my-app/*"; default: none'],
	}),
	/**
	 * The methods of keyed actors that clients may call, by the id of their class: `{ "my-app/Room": ["say"] }`. Clients may
	 * also receive the events of these classes. Default: none.
	 */
	actors: actorMethods,
	/** Ids of the workflows whose runs' states and streams clients may read, besides those in `expose`. `*` is a wildcard. Default: none. */
	runs: textOrTexts({
		default: [],
		flag: ["expose-runs", 'ids of workflows whose runs may be read, such as "my-app/answer"; default: none'],
	}),
	/**
	 * Decides whether a client may use an actor or read a run, but not about functions. It returns the identity for
	 * `currentClient()`, or a promise of it. A falsy result or an error refuses. Default: `keys` decide, and without them only
	 * clients on loopback are served.
	 */
	authorize: value<(request: GatewayRequest, target: GatewayTarget) => unknown>(
		"a function",
		(given) => typeof given === "function",
	),
	/** Ids of the functions that Python processes may serve. `*` is a wildcard, as in `vision/*`. Default: none. */
	serve: textOrTexts({
		default: [],
		flag: [
			"serve",
			'ids of functions that Python processes may serve, such as "vision/*"; needs --grpc; default: none',
		],
	}),
	/** The API keys of the gateway's clients, under names of your choice. Default: none, so anyone who can reach the gateway may use it. */
	keys: clientKeys,
	/** Allowed origins (CORS), such as `https://app.example`, and the host names under which the gateway is reached. Default: none. */
	origins: refined(
		texts({ default: [] }),
		(all, source, key): ReadonlySet<string> => new Set(all.map((one) => originOf(one, source, key))),
	),
	/** The maximum size of a request body, in bytes or as a string such as `"64Mi"`. Default 16 MiB. */
	maxBody: bytes({ default: "16Mi" }),
	/** The maximum size of a WebSocket message, and of the body of an actor's call. Default 1 MiB. */
	maxMessage: bytes({ default: "1Mi", min: 1 }),
	/** A client that falls this many bytes behind its events is disconnected. Default 4 MiB. */
	maxUnread: bytes({ default: "4Mi", min: 1 }),
	/** The maximum number of subscriptions and streams of one WebSocket, and of one identity over HTTP. Default 100. */
	maxSubscriptions: whole({ default: 100 }),
	/** The maximum number of WebSockets, and that of HTTP streams from actors and runs. Default 50,000. */
	maxConnections: whole({ default: 50_000 }),
	/** The rate limit for each WebSocket, in messages per second. 0 means no limit. Default 1,000. */
	messagesPerSecond: whole({ default: 1_000 }),
	/** The timeout of a call, and of `authorize`. The `timeout` of the function or actor class applies as well, and is the only one that applies to streams. Default 60 s. */
	timeout: duration({ default: "60s" }),
	/** The maximum number of calls in flight. Default 1,000. */
	maxCalls: whole({ default: 1_000 }),
	/** The rate limit for each client, which is a key, an identity or an address, in calls per second. Default 0, which means no limit. */
	callsPerSecond: whole({ default: 0 }),
	/**
	 * Whether the gRPC service `Functions` rejects a message that omits a required number, as `FunctionsV2` does. Otherwise
	 * the number is read as 0, with a warning, because clients generated for 0.2.0 send 0 that way. Default
	 * false.
	 */
	strictNumbers: yesNo({ default: false }),
	/** How long the response to a request with an idempotency key is cached for retries. Default 10 m. */
	keepAnswers: duration({ default: "10m" }),
	/** The memory for cached responses, in bytes or as a string such as `"1Gi"`. When it is full, new keys are rejected. Default 64 MiB. */
	answerMemory: bytes({ default: "64Mi" }),
};

/** The origins are in the form that browsers send. */
export type GatewaySettings = Values<typeof gatewayTable>;

function originOf(written: string, source: string, key: string): string {
	const { origin, pathname, search, hash } = URL.canParse(written) ? new URL(written) : new URL("none:");
	if (/^https?:/.test(origin) && pathname === "/" && search === "" && hash === "") return origin;
	throw invalid(source, key, 'a list of origins such as "https://app.example"', written);
}
