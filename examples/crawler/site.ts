/** A small site on this machine. Each page links to two others. One page never responds, and one is broken. */
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";

const PAGES = 60;
const SILENT = 17;
const BROKEN = 23;

export interface Site extends AsyncDisposable {
	readonly address: string;
}

export async function openSite(): Promise<Site> {
	const server = createServer((request, response) => {
		const page = Number(request.url?.slice(1) || 0);
		if (page === SILENT) return;
		const links = [page * 2 + 1, page * 2 + 2].filter((next) => next < PAGES);
		response.statusCode = page === BROKEN ? 500 : 200;
		response.end(`<h1>Page ${page}</h1>${links.map((next) => `<a href="/${next}">${next}</a>`).join(" ")}`);
	});
	await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
	return {
		address: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
		async [Symbol.asyncDispose]() {
			server.closeAllConnections();
			await new Promise((resolve) => server.close(resolve));
		},
	};
}
