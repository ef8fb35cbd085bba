/** Limits the number of calls in flight, and each client's calls per second. */
import { type Clock, realClock } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";
import { HttpError } from "./problems.js";

interface Limits extends Pick<GatewaySettings, "maxCalls" | "callsPerSecond"> {
	/** Whether each client must leave a part of `maxCalls` to the others. */
	readonly isFair?: boolean;
}

/** A client gets at most this part of the slots that the others do not use. */
const MAX_CLIENT_SHARE = 0.8;

interface TokenBucket {
	tokens: number;
	updatedAt: number;
}

/** With more clients than this, all buckets are reset. */
const MAX_CLIENTS = 100_000;

export class CallLimits {
	readonly #settings: Limits;
	readonly #clock: Clock;
	readonly #buckets = new Map<string, TokenBucket>();
	readonly #inFlightOf = new Map<string, number>();
	#inFlight = 0;

	constructor(settings: Limits, clock: Clock = realClock) {
		this.#settings = settings;
		this.#clock = clock;
	}

	/**
	 * Call `leave` when the call has ended.
	 * @throws SKEIN_GATEWAY_RATE, SKEIN_OVERLOADED
	 */
	enter(client: string): void {
		const { maxCalls, callsPerSecond } = this.#settings;
		if (callsPerSecond > 0 && !this.#takeToken(client, callsPerSecond))
			throw new HttpError(
				"SKEIN_GATEWAY_RATE",
				`${client} has exceeded the rate limit of ${callsPerSecond} calls per second (gateway.callsPerSecond)`,
				limitHeaders("calls", `q=${callsPerSecond};w=1`),
			);
		if (this.#inFlight >= maxCalls)
			throw new HttpError(
				"SKEIN_OVERLOADED",
				`${maxCalls} calls are in flight through this gateway, which is the limit (gateway.maxCalls)`,
				limitHeaders("running", `q=${maxCalls};qu="concurrent-requests"`),
			);
		if (this.#settings.isFair) this.#takeShare(client);
		this.#inFlight += 1;
	}

	leave(client: string): void {
		this.#inFlight -= 1;
		const own = this.#inFlightOf.get(client) ?? 0;
		if (own > 1) this.#inFlightOf.set(client, own - 1);
		else this.#inFlightOf.delete(client);
	}

	#takeShare(client: string): void {
		const own = this.#inFlightOf.get(client) ?? 0;
		if (own >= MAX_CLIENT_SHARE * (this.#settings.maxCalls - this.#inFlight + own))
			throw new HttpError(
				"SKEIN_GATEWAY_RATE",
				`${client} has ${own} calls in flight, and must leave the rest of gateway.maxCalls to other clients`,
				limitHeaders("running", `q=${own};qu="concurrent-requests"`),
			);
		this.#inFlightOf.set(client, own + 1);
	}

	/** A bucket holds at most one second's worth of tokens. */
	#takeToken(client: string, perSecond: number): boolean {
		const now = this.#clock.now();
		const { tokens, updatedAt } = this.#buckets.get(client) ?? { tokens: perSecond, updatedAt: now };
		const available = Math.min(perSecond, tokens + ((now - updatedAt) * perSecond) / 1_000);
		if (this.#buckets.size >= MAX_CLIENTS) this.#buckets.clear();
		this.#buckets.set(client, { tokens: available >= 1 ? available - 1 : available, updatedAt: now });
		return available >= 1;
	}
}

/** These headers name the exhausted limit and, like `retry-after`, ask for a retry in one second. */
const limitHeaders = (name: string, policy: string): HttpError["headers"] => ({
	ratelimit: `"${name}";r=0;t=1`,
	"ratelimit-policy": `"${name}";${policy}`,
});
