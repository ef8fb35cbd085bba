/** The section `gateway` of the configuration, for `skein gateway`. */

import { isRecord } from "@skein/kernel";
import { bytes, duration, refined, secret, text, textOrTexts, texts, whole, yesNo } from "./kinds.js";
import { checkShape, HIDDEN, invalid, type Setting, type Values } from "./setting.js";

export interface GatewayKey {
	/** What a client sends as `authorization: Bearer …`. At least 16 characters. */
	readonly secret: string;
	/** Which of the exposed functions the client may call. Default: all. */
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

export const gatewayTable = {
	/** Ids of the functions that clients may call. `*` is a wildcard, as in `my-app/*`. Default: none. */
	expose: textOrTexts({
		default: [],
		flag: ["expose", 'ids of functions that may be called, such as "my-app/*"; default: none'],
	}),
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
	/** The timeout of a call. The function's own `timeout` applies as well, and is the only one that applies to streams. Default 60 s. */
	timeout: duration({ default: "60s" }),
	/** The maximum number of calls in flight. Default 1,000. */
	maxCalls: whole({ default: 1_000 }),
	/** The rate limit for each client address, in calls per second. Default 0, which means no limit. */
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
