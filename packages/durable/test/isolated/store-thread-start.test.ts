// Tests a store in a directory while the system allows no more threads.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { limitThreads } from "@skein/testkit";
import { expect, it, onTestFinished } from "vitest";
// The store has a thread, which loads built code.
import { openDirectoryLink } from "../../dist/sqlite/directory-link.js";

it("a store whose thread has ended is unreachable only until another can start", async () => {
	const directory = mkdtempSync(join(tmpdir(), "skein-store-thread-"));
	const link = await openDirectoryLink({ directory, sync: "full", keep: 60_000, lease: 60_000 });
	onTestFinished(() => link.close().then(() => rmSync(directory, { recursive: true })));
	await link.close();
	const read = () => link.read([{ number: 0, operation: "hasCommitted", values: ["nobody", 1] }]);
	using limit = limitThreads(0);
	const message = expect.stringContaining("the system allows no more threads");
	await expect(read()).rejects.toMatchObject({ code: "SKEIN_TRANSPORT_UNREACHABLE", message });
	limit.allowed = 1;
	expect(await read()).toMatchObject([{ value: false }]);
});
