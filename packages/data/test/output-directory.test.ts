import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { createVirtualClock } from "@skein/testkit";
import { expect, it, vi } from "vitest";
import type { Job } from "../src/job/job.js";
import { OutputDirectory } from "../src/job/output-directory.js";

it("gives up on a silent store 5 s after the job has stopped", async ({ onTestFinished }) => {
	let isSilent = false;
	const store = createServer(({ method }, response) => {
		if (!isSilent) response.writeHead(method === "HEAD" ? 404 : 200, { etag: '"1"' }).end("<ListBucketResult/>");
	});
	await once(store.listen(0, "127.0.0.1"), "listening");
	onTestFinished(() => store.close().closeAllConnections());
	vi.stubEnv("AWS_ENDPOINT_URL", `http://127.0.0.1:${(store.address() as AddressInfo).port}`);
	for (const name of ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_EC2_METADATA_DISABLED"])
		vi.stubEnv(name, "true");
	const [clock, stop] = [createVirtualClock(), new AbortController()];
	const job = { clock, signal: stop.signal } as unknown as Job;
	const directory = await OutputDirectory.open(job, "s3://b/out/", { format: "lines", options: {} });

	isSilent = true;
	const listing = expect(directory.list()).rejects.toThrow("does not respond");
	await once(store, "request");
	stop.abort();
	await clock.advance(5_000);
	await listing;
	await expect(directory.close()).rejects.toThrow("does not respond");
});
