/**
 * Reads a site, starting from its first page. It makes at most eight requests at a time, each with a time limit, and
 * stops cleanly on Ctrl-C. `skein run examples/crawler/crawler.ts [address]`: without an address, it starts a small
 * site and reads that.
 */
import { CancellationToken, Semaphore, type TaskScope, taskScope, timeout } from "skein/sync";
import { openSite } from "./site.js";

const LIMIT = "5s";

interface Findings {
	readonly seen: Set<string>;
	readonly failed: string[];
	read: number;
}

async function crawl(first: string, stop: AbortSignal): Promise<Findings> {
	const findings: Findings = { seen: new Set(), failed: [], read: 0 };
	const places = new Semaphore(8);

	const visit = (scope: TaskScope, address: string): void => {
		if (findings.seen.has(address) || new URL(address).origin !== new URL(first).origin) return;
		findings.seen.add(address);
		scope.spawn(async (signal) => {
			const place = await places.acquire({ signal });
			try {
				const page = await timeout(LIMIT, (signal) => readPage(address, signal), { signal });
				findings.read += 1;
				for (const link of page) visit(scope, link);
			} catch (error) {
				if (signal.aborted) return;
				findings.failed.push(`${new URL(address).pathname}: ${(error as Error).message}`);
			} finally {
				place.release();
			}
		});
	};

	await taskScope(
		async (scope) => {
			visit(scope, new URL(first).href);
			await scope.join();
		},
		{ signal: stop },
	);
	return findings;
}

/** Returns the valid links of a page, without their fragments. */
async function readPage(address: string, signal: AbortSignal): Promise<string[]> {
	const response = await fetch(address, { signal });
	if (!response.ok) throw new Error(`the server answered ${response.status}`);
	const text = await response.text();
	return [...text.matchAll(/<a href="([^"#]+)/g)].flatMap(([, link = ""]) =>
		URL.canParse(link, address) ? new URL(link, address).href : [],
	);
}

const token = new CancellationToken();
process.once("SIGINT", () => token.cancel());

const site = process.argv[2] === undefined ? await openSite() : undefined;
const { read, failed } = await crawl(site?.address ?? (process.argv[2] as string), token.signal);
await site?.[Symbol.asyncDispose]();

console.log(`${read} pages read${token.isCancelled() ? ", then stopped" : ""}`);
for (const line of failed.sort()) console.log(`not read: ${line}`);
if (read === 0 && failed.length > 0) process.exitCode = 1;
