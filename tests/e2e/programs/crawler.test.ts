import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, inject, it } from "vitest";
import { runCommand } from "../../support/run-command.js";

const cwd = inject("installed");
const crawl = ["--import", "skein/register", "examples/crawler/crawler.ts"];

it("the crawler reads a site, and says what was too slow or broken", async () => {
	const { stdout, stderr, code } = await runCommand(process.execPath, crawl, { cwd });
	expect(stderr).toBe("");
	expect(stdout.split("\n")).toEqual([
		"54 pages read",
		"not read: /17: the work did not finish within 5000 ms and was aborted",
		"not read: /23: the server answered 500",
		"",
	]);
	expect(code).toBe(0);
});

it.each([
	[500, 1, "0 pages read\nnot read: /: the server answered 500\n"],
	[200, 0, "2 pages read\n"],
])("the crawler of a site with the status %i and an invalid link exits with %i", async (status, code, stdout) => {
	const page = '<a href="http://"></a><a href="#top"></a><a href="/next"></a>';
	await using server = createServer((_, response) => response.writeHead(status).end(page));
	await once(server.listen(0, "127.0.0.1"), "listening");
	const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	expect(await runCommand(process.execPath, [...crawl, address], { cwd })).toMatchObject({ code, stdout });
});

it("the crawler stops cleanly on Ctrl-C, in the middle of a request", async () => {
	const server = createServer();
	server.listen(0, "127.0.0.1");
	await once(server, "listening");
	const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
	const asked = once(server, "request");
	const result = runCommand(process.execPath, [...crawl, address], {
		cwd,
		onStart: (child) => void asked.then(() => child.kill("SIGINT")),
	});
	expect(await result).toEqual({ code: 0, signal: null, stdout: "0 pages read, then stopped\n", stderr: "" });
	server.close();
});
