/** Limits how many calls may be under way, and how many one client may make in a second. */
import { type Clock, realClock } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";
import { Refusal } from "./problems.js";

interface Allowance {
	left: number;
	at: number;
}

/** If there are more clients than this, all counts are reset. */
const KNOWN = 100_000;

export class CallLimits {
	readonly #settings: Pick<GatewaySettings, "maxCalls" | "callsPerSecond">;
	readonly #clock: Clock;
	readonly #clients = new Map<string, Allowance>();
	#running = 0;

	constructor(settings: Pick<GatewaySettings, "maxCalls" | "callsPerSecond">, clock: Clock = realClock) {
		this.#settings = settings;
		this.#clock = clock;
	}

	/**
	 * Call `leave` when the call has ended.
	 * @throws SKEIN_GATEWAY_RATE, SKEIN_OVERLOADED
	 */
	enter(client: string): void {
		const { maxCalls, callsPerSecond } = this.#settings;
		if (callsPerSecond > 0 && !this.#take(client, callsPerSecond))
			throw new Refusal(
				"SKEIN_GATEWAY_RATE",
				`${client} has exceeded the rate limit of ${callsPerSecond} calls per second (gateway.callsPerSecond)`,
				limitHeaders("calls", `q=${callsPerSecond};w=1`),
			);
		if (this.#running >= maxCalls)
			throw new Refusal(
				"SKEIN_OVERLOADED",
				`${maxCalls} calls are in flight through this gateway, which is the limit (gateway.maxCalls)`,
				limitHeaders("running", `q=${maxCalls};qu="concurrent-requests"`),
			);
		this.#running += 1;
	}

	leave(): void {
		this.#running -= 1;
	}

	/** Unused calls can be made up to one second later. */
	#take(client: string, perSecond: number): boolean {
		const now = this.#clock.now();
		const { left, at } = this.#clients.get(client) ?? { left: perSecond, at: now };
		const allowed = Math.min(perSecond, left + ((now - at) * perSecond) / 1_000);
		if (this.#clients.size >= KNOWN) this.#clients.clear();
		this.#clients.set(client, { left: allowed >= 1 ? allowed - 1 : allowed, at: now });
		return allowed >= 1;
	}
}

/** They say which limit is used up, and to ask again in a second, as `retry-after` does. */
const limitHeaders = (name: string, policy: string): Refusal["headers"] => ({
	ratelimit: `"${name}";r=0;t=1`,
	"ratelimit-policy": `"${name}";${policy}`,
});
