/** Describes and calls all functions of this program for its operators, for example from the dashboard. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { fileURLToPath } from "node:url";
import { pageHeaders } from "@skein/kernel/http";
import { realmFunctions } from "@skein/registry";
import type { Runtime } from "@skein/runtime";
import { isInternalFunction } from "@skein/runtime/seam";
import { exposeFunctions } from "../exposed-functions.js";
import { findTypes, type TypedFunction } from "../find-types.js";
import { CallLimits } from "./call-limits.js";
import { handleCall } from "./handle-call.js";
import { openApi } from "./open-api.js";
import { sendProblem } from "./problems.js";
import { ResponseCache } from "./response-cache.js";

const SETTINGS = {
	expose: ["*"],
	maxBody: 16 * 2 ** 20,
	timeout: 60_000,
	maxCalls: 100,
	callsPerSecond: 0,
	keepAnswers: 600_000,
	answerMemory: 16 * 2 ** 20,
};
const CALL_PREFIX = "/call/";

export interface FunctionHandler {
	/** An OpenAPI document. Rejects with SKEIN_GATEWAY_TYPES. */
	describe(): Promise<string>;
	/** @param path the path of the request: `/call/<function>` */
	call(path: string, request: IncomingMessage, response: ServerResponse): Promise<void>;
}

/** Covers the functions that are registered by now. It starts to read their types at once, which may take seconds. */
export function openFunctionHandler(runtime: Pick<Runtime, "place">): FunctionHandler {
	const known = realmFunctions.list.flatMap(({ id, module = "", service }): TypedFunction[] =>
		service === undefined && !isInternalFunction(id) && module.startsWith("file:") ? [{ id, module }] : [],
	);
	const entries = [...new Set(known.map(({ module }) => fileURLToPath(module.split("?", 1)[0]!)))];
	// A form with incomplete types is better than none.
	const types = findTypes(entries, known, { orWritten: true });
	const functions = exposeFunctions({ runtime, known: known.map(({ id }) => id), types, settings: SETTINGS });
	const limits = new CallLimits(SETTINGS);
	const responses = new ResponseCache(SETTINGS);
	return {
		describe: async () => JSON.stringify(openApi(await functions.all())),
		async call(path, request, response) {
			try {
				const id = decodeURIComponent(path.slice(CALL_PREFIX.length));
				const call = {
					id,
					client: { name: "", functions, responses },
					settings: SETTINGS,
					limits,
					headers: pageHeaders,
				};
				await handleCall(request, response, call);
			} catch (error) {
				sendProblem(error, request, response, pageHeaders);
			}
		},
	};
}
