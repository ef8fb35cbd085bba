/** The code behind a control address is loaded only if a configuration names one. What a page needs waits until it is opened. */
import { provideControl, type Runtime } from "@skein/runtime";
import type { QueryHandler } from "@skein/telemetry";

provideControl(
	async () => {
		const { recordDay, nodeChanges, nodeQueries, serveControl } = await import("@skein/telemetry");
		return async (observed, address, certificate, showArguments = false) => {
			const runtime = observed as Runtime;
			const placement = () => import("./dashboard-placement.js");
			const jobs = () => import("./dashboard-jobs.js");
			const lists = nodeQueries(runtime, {
				"/actors": async () => (await import("@skein/actors/service")).listActors,
				"/channels": async () => (await import("@skein/channels/service")).listChannels,
				"/mesh": async () => (await import("@skein/mesh/service")).inspectMesh,
			});
			const server = await serveControl(runtime, address, {
				certificate,
				openFunctions: async () => (await import("@skein/gateway")).openFunctionHandler(runtime),
				queries: new Map<string, QueryHandler>([
					...lists,
					["/placement", async (params) => (await placement()).findFitting(runtime.nodes(), params)],
					["/runs", async () => (await jobs()).listDurable(runtime)],
					[
						"/journal",
						async (params) => (await jobs()).describeJournal(runtime, params.get("id") ?? "", showArguments),
					],
				]),
				changes: new Map<string, QueryHandler>([
					...nodeChanges(runtime),
					["/node", async (params) => (await placement()).changeDescription(runtime, params)],
					["/run", async (params) => (await jobs()).changeDurable(runtime, params)],
					["/job", async (params) => (await jobs()).countWords(runtime, params)],
				]),
			});
			const forget = recordDay(runtime, address);
			const close = async (): Promise<void> => {
				forget();
				await server.close();
			};
			return { ...server, close };
		};
	},
	async () => (await import("@skein/telemetry")).serveHealth,
);
