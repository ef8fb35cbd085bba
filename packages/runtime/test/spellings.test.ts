// Tests the types of settings: what people write means the same in a file, a variable and a flag.
import { checkPath, settingsOf, variableOf } from "@skein/settings";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { configFromEnvironment, configFromFlags, readTexts } from "../src/config/environment.js";
import { settings } from "../src/config/own-settings.js";
import { resolveConfig } from "../src/config/resolve-config.js";

const rows = new Map(settingsOf(settings).map((row) => [row[0].join("."), row]));

/** What a string means for a setting, as each of the ways says. Errors count with their reason. */
function meaningsOf(key: string, text: string): Record<string, unknown> {
	const [path, setting] = rows.get(key)!;
	const meaning = (written: () => unknown): unknown => {
		try {
			return setting.resolve(written(), "test", key);
		} catch (error) {
			return (error as Error).message.replace(/^.*?(?=must be|is not a)/s, "");
		}
	};
	const variable = variableOf(path, setting);
	const fromVariable = (): unknown => {
		const config = configFromEnvironment({ [variable]: text }, (warning) => expect.unreachable(warning));
		return path.reduce<unknown>((value, part) => (value as Record<string, unknown>)[part], config);
	};
	return {
		...(setting.fits(text) && { file: meaning(() => text) }),
		variable: meaning(fromVariable),
		flag: meaning(() => readTexts(setting, setting.splitsFlags ? setting.split!(text) : [text], "test", key)),
	};
}
const expectEverywhere = (key: string, text: string, value: unknown): void => {
	const meanings = meaningsOf(key, text);
	expect(meanings, text).toEqual(Object.fromEntries(Object.keys(meanings).map((way) => [way, value])));
};

const HALF_A_DAY = 12 * 3_600_000;
const NODES = ["tcp://a:1", "tcp://b:2"];
const TAINTS = ["gpu=true:NoSchedule", "old=1:NoExecute"].map((text) => {
	const [, name, value, effect] = /(.*)=(.*):(.*)/.exec(text)!;
	return { key: name, value, effect };
});

describe("a setting means the same in a file, a variable and a flag", () => {
	it.each<[type: string, key: string, value: unknown, texts: readonly string[]]>([
		[
			"duration",
			"limits.busyTimeout",
			90_000,
			["90s", "90 s", "90sec", "90 Seconds", "1m30s", "1 min 30 s", "1.5m", "1,5m"],
		],
		["duration", "limits.busyTimeout", HALF_A_DAY, ["12h", "12 hours", "0.5 days", "43200000ms"]],
		["size", "limits.highWaterMark", 8e6, ["8M", "8MB", "8 MB", "8mb", "8000k", "8e6"]],
		["size", "limits.highWaterMark", 8 * 2 ** 20, ["8Mi", "8MiB", "8 MiB", "8mib", "8192Ki"]],
		["word", "logs.level", "warn", ["warn"]],
		["text", "node.name", "node-a", ["node-a"]],
		["addresses", "discovery.static", NODES, ["tcp://a:1,tcp://b:2", "tcp://a:1 tcp://b:2", "tcp://a:1;\ntcp://b:2"]],
		["names", "node.taints", TAINTS, ["gpu=true:NoSchedule,old=1:NoExecute", "gpu=true:NoSchedule; old=1:NoExecute"]],
		["number", "pool.threads", 4, ["4", " 4 ", '"4"', "4\r", "4.0"]],
		["yes", "insecure", true, ["1", "true", "TRUE", "yes", "on", "'on'"]],
		["no", "insecure", false, ["0", "false", "no", "Off", "off\r"]],
		["names and values", "node.labels", { zone: "eu 1" }, ["zone=eu 1", "zone = eu 1", 'zone="eu 1"']],
		["secret", "secret", ["a 'secret' of all nodes"], ["a 'secret' of all nodes"]],
	])("%s: %s is %j", (_, key, value, texts) => {
		for (const text of texts) expectEverywhere(key, text, value);
	});

	it.each([
		["limits.busyTimeout", "1,500ms", "1.500ms or 1500ms"],
		["limits.highWaterMark", "1,500k", "1.500k or 1500k"],
		["pool.threads", "1,500", "1.500 or 1500"],
		["limits.busyTimeout", "90", '"90ms", "90s" or "90m"'],
		["logs.level", "loud", '"debug" or "info"'],
		["insecure", "maybe", "true or false"],
	])("and is refused everywhere with what it could be: %s %s", (key, text, words) => {
		for (const meaning of Object.values(meaningsOf(key, text))) expect(meaning).toContain(words);
	});

	const word = fc.stringMatching(/^[a-z][\w./-]{0,8}$/);

	it("lists are read back, however they are written", () => {
		const quoted = fc.constantFrom("", '"', "'");
		fc.assert(
			fc.property(
				fc.array(word, { minLength: 1 }),
				fc.constantFrom(",", ", ", "\n", "\r\n"),
				quoted,
				quoted,
				(items, between, one, all) => {
					fc.pre(one === "" || one !== all);
					const text = `${all}${items.map((item) => one + item + one).join(between)}${all}`;
					const config = configFromEnvironment({ SKEIN_PROCESSES_ALLOW: text }, (warning) =>
						expect.unreachable(warning),
					);
					expect(config).toEqual({ processes: { allow: items } });
				},
			),
		);
	});

	it("names and values are read back, in a variable and in flags", () => {
		fc.assert(
			fc.property(fc.dictionary(word, word, { minKeys: 1 }), fc.constantFrom("=", " = "), (labels, between) => {
				const texts = Object.entries(labels).map((pair) => pair.join(between));
				const node = { labels };
				expect(configFromFlags({ label: texts })).toEqual({ node });
				expect(configFromEnvironment({ SKEIN_NODE_LABELS: texts.join(",") }, () => undefined)).toEqual({ node });
			}),
		);
	});
});

it("what cannot be used is named with what to write", async () => {
	expect(() => resolveConfig({ objects: { folder: "~/room" } }, "my.json")).toThrow(
		/^my\.json: .*only a shell replaces: "\/.*\/room"/,
	);
	expect(() => resolveConfig({ durable: { store: "file:~/runs" } }, "my.json")).toThrow(/replaces: "file:\/.*\/runs"/);
	expect(() => checkPath("sqlite:~/a.db", "my.json", "actors.store")).toThrow(/replaces: "sqlite:\/.*\/a\.db"/);
	const warned = new Promise<Error>((resolve) => process.once("warning", resolve));
	resolveConfig({ files: { data: `${import.meta.dirname}/fuz` } }, "my.json");
	expect((await warned).message).toMatch(/^my\.json: files\.data: there is no directory .*\/fuz; did you mean fuzz\?$/);
	const misspelt = new Promise<Error>((resolve) => process.once("warning", resolve));
	resolveConfig({ functions: { "app/pay": { retires: 2 } as object } }, "my.json");
	expect((await misspelt).message).toBe(
		'my.json: functions: app/pay: unknown option "retires"; did you mean "retries"?',
	);
	expect(() => resolveConfig({ durable: { server: "http://host:4222" } }, "my.json")).toThrow("only nats://");
	expect(() => resolveConfig({ objects: { memory: "lots" } }, "my.json")).toThrow(/"16Gi"$/);
	const inTheWay = new Promise<Error>((resolve) => process.once("warning", resolve));
	resolveConfig({ durable: { store: `file:${import.meta.dirname}/spellings.test.ts/runs` } }, "my.json");
	expect((await inTheWay).message).toMatch(
		/^my\.json: durable\.store: .*\/runs cannot be used, because .*\.ts is not a directory that/,
	);
});
