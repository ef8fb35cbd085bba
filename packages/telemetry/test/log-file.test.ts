import { existsSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openLogFile } from "../src/log-file.js";

function folder(): string {
	const made = mkdtempSync(join(tmpdir(), "skein-log-"));
	onTestFinished(() => rmSync(made, { recursive: true }));
	return made;
}

const read = (file: string): string => (existsSync(file) ? readFileSync(file, "utf8") : "");

it("keeps lines as they were written, and opens the file again", async () => {
	const file = join(folder(), "deep", "skein.log");
	const log = await openLogFile({ file });
	for (const line of ['{"message":"first"}', '{"message":"second"}']) log.write(line);
	await expect.poll(() => read(file)).toBe('{"message":"first"}\n{"message":"second"}\n');
	renameSync(file, `${file}.old`);
	log.reopen();
	await expect.poll(() => existsSync(file)).toBe(true);
	log.write("third");
	await expect.poll(() => read(file)).toBe("third\n");
	log.close();
});

it("rotates a full file, and retains the configured number of earlier ones", async () => {
	const made = folder();
	const log = await openLogFile({ file: join(made, "skein.log"), rotate: { size: 4_096, keep: 2 } });
	for (let at = 0; at < 12; at += 1) {
		log.write(`${at} ${"long ".repeat(500)}`);
		await expect.poll(() => readdirSync(made).some((name) => read(join(made, name)).includes(`${at} long`))).toBe(true);
	}
	await expect.poll(() => readdirSync(made).toSorted()).toEqual(["skein.log", "skein.log.1", "skein.log.2"]);
	log.close();
});
