/** Runs the program's `gateway.authorize`, and reports whether a client is on this machine. */
import type { IncomingMessage } from "node:http";
import { type Clock, realClock, SkeinError, type Timer } from "@skein/kernel";
import type { GatewaySettings } from "@skein/runtime/config";

type Authorize = NonNullable<GatewaySettings["authorize"]>;

/** Resolves with the client's identity. @throws SKEIN_GATEWAY_ACCESS, SKEIN_GATEWAY_AUTHORIZE */
export type Identify = (...args: Parameters<Authorize>) => Promise<unknown>;

/** Clients can cause errors at will, so each kind is reported once. */
const MAX_WARNINGS = 100;

export function createIdentify(authorize: Authorize, timeoutMs: number, clock: Clock = realClock): Identify {
	const reported = new Set<string>();
	const decide: Identify = async (request, target) => {
		try {
			return await authorize(request, target);
		} catch (error) {
			const kind = withoutMessage(error);
			if (reported.size < MAX_WARNINGS && !reported.has(kind)) {
				reported.add(kind);
				const note = "Its message is not shown, because it may contain a token";
				process.emitWarning(`a client was refused, because gateway.authorize threw ${kind}. ${note}`, "SkeinWarning");
			}
			if (Object(error).retryable === true) throw undecided("has failed");
			return undefined;
		}
	};
	return async (request, target) => {
		let timer: Timer | undefined;
		const identity = await new Promise((resolve, reject) => {
			if (timeoutMs > 0)
				timer = clock.schedule(timeoutMs, () => reject(undecided(`took over ${timeoutMs} ms (gateway.timeout)`)));
			decide(request, target).then(resolve, reject);
		}).finally(() => timer?.cancel());
		if (identity) return identity;
		const what = target.run === undefined ? `the actor ${target.actor} "${target.key}"` : `the run ${target.run}`;
		const hint = request.token === undefined ? "; the request has no token (`authorization: Bearer …`)" : "";
		throw new SkeinError("SKEIN_GATEWAY_ACCESS", `gateway.authorize has refused access to ${what}${hint}`);
	};
}

const undecided = (why: string): SkeinError =>
	new SkeinError("SKEIN_GATEWAY_AUTHORIZE", `gateway.authorize ${why}, so nothing was called; try again`);

/** The class of an error, and where it was thrown. */
function withoutMessage(error: unknown): string {
	if (!(error instanceof Error)) return `a value of type ${typeof error}`;
	const frames = (error.stack ?? "").replace(error.message, "");
	return `${error.name}${/^ +( at .*:\d+:\d+\)?)$/m.exec(frames)?.[1] ?? ""}`;
}

const LOOPBACK = /^(?:::1|(?:(?:::ffff:)?127\.[\d.]+|\[::1\]|localhost)(?::\d+)?)$/i;

/** A reverse proxy on this machine connects over loopback too, so what the headers say of the client also counts. */
export function isLoopback({ socket, headers }: Pick<IncomingMessage, "socket" | "headers">): boolean {
	const forwarded = [...(headers.forwarded ?? "").matchAll(/\bfor="?([^";,]*)/gi)].map(([, address]) => address);
	const named = [headers.host, headers["x-forwarded-for"], headers["x-real-ip"], ...forwarded];
	const addresses = [socket.remoteAddress ?? "", ...named.flatMap((list) => list?.toString().split(",") ?? [])];
	return addresses.every((address) => LOOPBACK.test(address.trim()));
}
