/**
 * The documents that the gateway serves: its static pages, and the API descriptions from which clients are generated.
 */

import { readFileSync } from "node:fs";
import { declareTypes } from "../client/declare-types.js";
import type { Client } from "../clients.js";
import { functionServices } from "../grpc/function-services.js";
import { protoText } from "../grpc/service-definitions.js";
import { type ApiOptions, openApi } from "./open-api.js";

export interface ServedDocument {
	readonly type: string;
	readonly text: string;
}

const PLAIN = "text/plain; charset=utf-8";

/** Undefined if there is no such document at the path. @throws SKEIN_GATEWAY_TYPES */
export async function generatedDocument(
	path: string,
	{ name, functions, actors }: Client,
	served: Pick<ApiOptions, "prefix" | "needsToken" | "hasRuns">,
): Promise<ServedDocument | undefined> {
	if (path === "/openapi.json") {
		const options = {
			...served,
			needsKey: name !== "",
			methods: await actors.all(),
			broadcasters: actors.broadcasters,
		};
		return { type: "application/json", text: JSON.stringify(openApi(await functions.all(), options)) };
	}
	if (path === "/client.d.mts") return { type: PLAIN, text: declareTypes(await functions.all()) };
	if (!path.endsWith(".proto")) return undefined;
	const service = functionServices(await functions.all()).find(({ file }) => path === `/${file}`);
	return service === undefined ? undefined : { type: PLAIN, text: protoText(service) };
}

const file = (url: URL, type: string): ServedDocument => ({ type, text: readFileSync(url, "utf8") });

/** The files in `page`: the page for trying the functions, and the browser client. */
export const pageFiles: ReadonlyMap<string, ServedDocument> = new Map([
	["/", file(new URL("../../page/gateway.html", import.meta.url), "text/html; charset=utf-8")],
	["/gateway.css", file(new URL("../../page/gateway.css", import.meta.url), "text/css; charset=utf-8")],
	["/client.mjs", file(new URL("../../page/client.mjs", import.meta.url), "text/javascript; charset=utf-8")],
	["/gateway.mjs", file(new URL("../../page/gateway.mjs", import.meta.url), "text/javascript; charset=utf-8")],
]);
