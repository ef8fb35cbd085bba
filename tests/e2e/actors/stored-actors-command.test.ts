// Tests `skein actors show`, `export`, `import` and `delete` on what a real actor has stored.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { actor, actorLog, actorOf, actorState, createRuntime, currentActor } from "skein";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI } from "../../support/start-node.js";

@actor()
class Ledger {
	readonly owner = actorState("");
	readonly sum = actorLog((sum: number, text: string) => sum + text.length, 0);
	async fill(): Promise<void> {
		await this.owner.update(() => "Ann");
		// The second event moves the first into a record of its own.
		for (const text of ["x".repeat(70_000), "y"]) await this.sum.add(text);
		await currentActor<Ledger>().remind("read", { every: "1d" });
	}
	async read(): Promise<unknown[]> {
		let events = 0;
		for await (const _ of this.sum.events()) events += 1;
		return [
			this.owner.value,
			this.sum.value,
			events,
			(await currentActor().reminders()).map(({ schedule }) => schedule),
		];
	}
}

/** Pasted text may contain a line separator. */
const KEY = "ann\u2028é";

it("an actor moves to another store with all that it has stored, and can be shown and deleted", async () => {
	const cwd = mkdtempSync(join(tmpdir(), "skein-stored-"));
	onTestFinished(() => rmSync(cwd, { recursive: true }));
	const skein = (...words: string[]) => runCommand(process.execPath, [CLI, "actors", ...words], { cwd });
	const call = async (store: string, method: "fill" | "read"): Promise<unknown> => {
		await using runtime = await createRuntime({ pool: { threads: 1 }, actors: { store } });
		return await runtime.run(() => actorOf(Ledger, KEY)[method]());
	};
	await call(`file:${cwd}/.skein/state`, "fill");
	const exported = await skein("export");
	expect(exported).toMatchObject({ code: 0, stderr: expect.stringContaining("exported 2 states and reminders") });
	writeFileSync(join(cwd, "backup.jsonl"), exported.stdout);
	const other = `sqlite:${cwd}/other.sqlite`;
	expect(await skein("import", "backup.jsonl", "--store", other)).toMatchObject({ code: 0 });
	expect(await call(other, "read")).toEqual(["Ann", 70_001, 2, [{ every: 86_400_000 }]]);

	const id = JSON.parse(exported.stdout.split("\n")[1]!).class;
	expect(JSON.parse((await skein("show", id, KEY, "--json")).stdout)).toMatchObject({
		states: [
			{ field: "owner", value: "Ann" },
			{ field: "sum", log: { snapshot: 70_000, events: ["y"] } },
		],
		reminders: [{ method: "read" }],
	});
	expect(await skein("delete", id, KEY)).toMatchObject({ code: 0 });
	expect(await skein("show", id, KEY)).toMatchObject({ code: 1, stderr: expect.stringContaining("has nothing of") });
	const mistyped = await skein("export", "--namespace", "typo");
	expect(mistyped).toMatchObject({ code: 1, stderr: expect.stringContaining("has no states or reminders") });
});
