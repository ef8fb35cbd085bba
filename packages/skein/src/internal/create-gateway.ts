/** Builds a gateway from the configuration, the current runtime, and the functions that the program has imported. */
import { fileURLToPath } from "node:url";
import type { Gateway, Program } from "@skein/gateway";
import { SkeinError } from "@skein/kernel";
import { nameFunctions, realmFunctions } from "@skein/registry";
import { Runtime, type SkeinConfig } from "@skein/runtime";
import { isInternalFunction } from "@skein/runtime/seam";

/** The options of `createGateway`. Each setting of the section `gateway` replaces that of the configuration. */
export interface GatewayOptions extends Omit<NonNullable<SkeinConfig["gateway"]>, "serve" | "strictNumbers"> {
	/** The path under which the gateway's routes are, such as `"/api"`. Default: none. */
	readonly prefix?: string;
	/**
	 * Lets other machines call the exposed functions although there are no `keys`. With `true`, they are served only over HTTP.
	 * `"all"` adds WebSockets, which bypass the middleware of the server. Default false.
	 */
	readonly insecure?: boolean | "all";
	/**
	 * Modules with exposed classes and functions that the program does not import, relative to the working directory.
	 * Default: `entry` of the configuration.
	 */
	readonly entry?: string | readonly string[];
}

/**
 * Creates a gateway for the program's own HTTP server. It serves what the section `gateway` of the configuration exposes,
 * through the current runtime. Import the exposed classes and functions first.
 *
 * @throws SKEIN_CONFIG_INVALID, also for an unknown actor class; SKEIN_CONFIG_UNKNOWN_KEY
 * @example
 * const gateway = await createGateway({ prefix: "/api", actors: { "my-app/Room": ["say"] } });
 * server.on("request", (request, response) => gateway.handle(request, response) || app(request, response));
 * server.on("upgrade", gateway.upgrade);
 */
export async function createGateway(options: GatewayOptions = {}): Promise<Gateway> {
	const { prefix = "", entry, insecure, ...gateway } = options;
	if (typeof prefix !== "string" || !/^(?:\/[\w.~@-]+)*\/?$/.test(prefix))
		throw new SkeinError(
			"SKEIN_CONFIG_INVALID",
			`createGateway: prefix must be a path such as "/api", got ${JSON.stringify(prefix)}`,
		);
	const runtime = Runtime.current();
	// Worker threads may import this entry with the program's module, and need none of these.
	const [{ Clients, embedGateway, readProgram }, { loadConfig }, { gatewayBackend }] = await Promise.all([
		import("@skein/gateway"),
		import("@skein/runtime/config"),
		import("./gateway-backend.js"),
	]);
	const config = await loadConfig({ flags: { gateway, ...(entry !== undefined && { entry }) } });
	const settings = config.gateway!;
	const warn = (message: string): void => process.emitWarning(message, "SkeinWarning");
	const program = readProgram(await findProgram(config.entry), settings, warn);
	await runtime.ready;
	const clients = new Clients({
		...program,
		runtime,
		settings,
		onlyLoopback: insecure !== true && insecure !== "all",
		onlyHttp: insecure === true,
	});
	return embedGateway({ clients, settings, backend: gatewayBackend(runtime), prefix: prefix.replace(/\/$/, "") });
}

async function findProgram(entries: readonly string[]): Promise<Program> {
	nameFunctions();
	if (entries.length > 0) {
		await import("@skein/macros/register");
		(await import("../cli/offer-entries.js")).offerEntries(entries, { onlyUnknown: true });
	}
	const functions = realmFunctions.list.flatMap(({ id, module = "", service }) =>
		service === undefined && !isInternalFunction(id) && module.startsWith("file:") ? [{ id, module }] : [],
	);
	return { functions, files: [...new Set(functions.map(({ module }) => fileURLToPath(module)))] };
}
