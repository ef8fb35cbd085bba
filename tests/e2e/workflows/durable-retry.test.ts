// Tests that what `skein durable retry` reports is what it has done.
import { writeFileSync } from "node:fs";
import { expect, it } from "vitest";
import { type UserProject, userProject } from "../../support/user-project.js";

/** Each argument is the key of a run, and names its steps. They fail until the file `up` exists, and their errors are handled. */
const APP = `import { existsSync } from "node:fs";
import { distributed } from "skein";
import { durable, step } from "skein/durable";
export const notify = distributed({ idempotent: true }, async (names) => {
	let failures = 0;
	for (const name of names) await step(name, () => { if (!existsSync("up")) throw new Error("503"); }).catch(() => failures++);
	await step("log", () => {});
	if (failures > 0) throw new Error("failed");
	return "sent";
});
for (const key of process.argv.slice(2))
	console.log(await (await durable({ key }).spawnFn(notify, key.split(","))).result().catch((error) => error.message));`;

async function withFailedRuns(...keys: string[]): Promise<UserProject> {
	const project = userProject({ "app.js": APP });
	expect((await project.node("app.js", ...keys)).stdout).toBe("failed\n".repeat(keys.length));
	writeFileSync(`${project.folder}/up`, "");
	return project;
}

it("a matching run that is refused is named, and the later ones are still retried", async () => {
	using project = await withFailedRuns("sms", "mail");
	const [sms, mail] = JSON.parse((await project.skein("durable", "list", "--json")).stdout);
	const byStep = await project.skein("durable", "retry", "--status", "failed", "--step", "mail");
	expect(byStep).toMatchObject({ code: 2, stdout: `${mail.id}: retry scheduled\n` });
	expect(byStep.stderr).toContain(`${sms.id} has no failed step "mail"`);
	expect(byStep.stderr).toContain("retry was refused for 1 of 2 matching runs");

	// The run that is waiting now comes first, and the store itself refuses it.
	const byFunction = await project.skein("durable", "retry", "--function", sms.function);
	expect(byFunction).toMatchObject({ code: 2, stdout: `${sms.id}: retry scheduled\n` });
	expect(byFunction.stderr).toContain(`there is no failed or sleeping workflow run ${mail.id}`);
	expect((await project.node("app.js", "sms", "mail")).stdout).toBe("failed\nsent\n");
});

it("a second step is retried while the run waits after the first", async () => {
	using project = await withFailedRuns("sms,mail");
	for (const step of ["sms", "mail"])
		expect(await project.skein("durable", "retry", "sms,mail", "--step", step), step).toMatchObject({ code: 0 });
	expect((await project.node("app.js", "sms,mail")).stdout).toBe("sent\n");
});

it("a step of a cancelled run is refused, and its error stays in the journal", async () => {
	using project = await withFailedRuns("sms");
	await project.skein("durable", "cancel", "sms");
	const refused = { code: 2, stdout: "", stderr: expect.stringMatching(/^[^\n]*has completed or been cancelled\n$/) };
	expect(await project.skein("durable", "retry", "sms", "--step", "sms")).toMatchObject(refused);
	expect((await project.skein("durable", "show", "sms")).stdout).toContain("step sms failed with Error: 503");
});
