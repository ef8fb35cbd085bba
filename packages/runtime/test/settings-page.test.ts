// The page about settings has each row of their table. `npx vitest run packages/runtime/test/settings-page.test.ts --update` regenerates it.
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { isSetting, type Setting, settingsOf, type Table, variableOf } from "@skein/settings";
import ts from "typescript";
import { expect, it } from "vitest";
import { settings } from "../src/config/own-settings.js";

const HEAD = `# Settings

Each setting is a key of \`SkeinConfig\` in the [configuration file](CONFIGURATION.md), and has a \`SKEIN_…\` variable unless only code can give its value. \`skein node\` and
\`skein gateway\` take the flags.`;

const ROOT = fileURLToPath(new URL("../dist/config/skein-config.d.ts", import.meta.url));

/** The comments of all keys, as editors show them. */
function findMeanings(): ReadonlyMap<string, string> {
	const program = ts.createProgram([ROOT], {
		module: ts.ModuleKind.NodeNext,
		strict: true,
		types: [],
		skipLibCheck: true,
	});
	const checker = program.getTypeChecker();
	const [exported] = checker
		.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(ROOT)!)!)
		.filter(({ name }) => name === "SkeinConfig");
	const meanings = new Map<string, string>();
	const read = (type: ts.Type, table: Table, path: readonly string[]): void => {
		for (const [key, part] of Object.entries(table)) {
			const options = type.isUnion() ? type.types : [type];
			const property = options.map((one) => checker.getPropertyOfType(one, key)).find((one) => one !== undefined);
			const here = [...path, key];
			expect(property, `the type has no ${here.join(".")}`).toBeDefined();
			const comment = ts.displayPartsToString(property!.getDocumentationComment(checker));
			meanings.set(here.join("."), comment.replaceAll(/\s+/g, " "));
			if (!isSetting(part)) read(checker.getNonNullableType(checker.getTypeOfSymbol(property!)), part, here);
		}
	};
	read(checker.getDeclaredTypeOfSymbol(exported!), settings, []);
	return meanings;
}

/** A string such as `10 s` or `1,024` must be the default. It is read in the way in which settings are. */
function expectDefault(written: string | undefined, setting: Setting, key: string): void {
	const text = written?.replaceAll(/(?<=\d),(?=\d)/g, "") ?? "";
	const value = setting.read!([text], "a page", key);
	expect(setting.resolve(value, "a page", key), `${key}: ${written}`).toEqual(
		setting.resolve(setting.default, "a page", key),
	);
}

const rows = settingsOf(settings).map(([path, setting]) => ({ key: path.join("."), path, setting }));

it("docs/SETTINGS.md has the meaning, the default, the variable and the flag of each setting", async () => {
	const paragraphs = [...findMeanings()].flatMap(([key, meaning]) => {
		const row = rows.find((one) => one.key === key);
		const heading = `${key.includes(".") ? "###" : "##"} \`${key}\``;
		if (row === undefined) return meaning === "" ? [] : [heading, meaning];
		const { path, setting } = row;
		expect(meaning, `${key} needs a comment`).not.toBe("");
		const isPlain = setting.default !== undefined && typeof setting.default !== "object";
		if (isPlain) expectDefault(/Default ([\d,]*\d(?: \w+)?|"?\w+"?)/.exec(meaning)?.[1], setting, key);
		const ways = [
			...(setting.read === undefined ? [] : [variableOf(path, setting)]),
			...(setting.flag === undefined ? [] : [`--${setting.flag[0]}`]),
		];
		const limits = setting.limits === undefined ? "" : ` Must be ${setting.limits}.`;
		const setWith = ways.length === 0 ? [] : [`Set with ${ways.map((way) => `\`${way}\``).join(" or ")}.`];
		return [heading, `${meaning}${limits}`, ...setWith];
	});
	await expect(`${[HEAD, ...paragraphs].join("\n\n")}\n`).toMatchFileSnapshot("../../../docs/SETTINGS.md");
});

it("docs/LIMITS.md and docs/PROTOCOL.md have the defaults of the settings that they name", () => {
	const page = ["LIMITS", "PROTOCOL"]
		.map((name) => readFileSync(new URL(`../../../docs/${name}.md`, import.meta.url), "utf8"))
		.join("\n");
	const named = [...page.matchAll(/^\|[^|]*\| ([^|;]*) \| `(\w+\.\w+)`/gm)].map(([, value, key]) => ({
		value,
		row: rows.find((one) => one.key === key),
	}));
	const withDefault = named.filter(({ row }) => row?.setting.default !== undefined);
	expect(withDefault.length).toBeGreaterThan(10);
	for (const { value, row } of withDefault) expectDefault(value, row!.setting, row!.key);
});
