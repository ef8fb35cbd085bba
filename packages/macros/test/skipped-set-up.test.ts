import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { findSkippedSetUp } from "../src/diagnose/find-skipped-set-up.js";

const IMPORTS = `import dns from "node:dns"; import http from "node:http"; import fs from "node:fs"; import _ from "lodash";
import dayjs from "dayjs"; import dotenv from "dotenv"; import moment from "moment"; import { Settings } from "luxon";
import { distributed, spawnFn } from "skein"; import { setGlobalDispatcher } from "undici"; import * as all from "./index.js";
import { cache, initLazy, loadFiles, prepare, redis, setRate, setZone, settings, unused, work } from "./state.js";\n`;

const FILES = {
	"package.json": '{ "name": "my-app", "type": "module" }',
	"node_modules/axios/package.json": '{ "dependencies": { "money": "1", "twice": "1" } }',
	"node_modules/money/package.json": '{ "peerDependencies": { "big": "1", "axios": "1", "absent": "1" } }',
	"node_modules/big/package.json": "{}",
	"node_modules/twice/package.json": "{}",
	"node_modules/axios/node_modules/twice/package.json": "{}",
	"index.js": 'export * from "./state.js";',
	"config.js": 'import dayjs from "dayjs";\ndayjs.extend(utc);\nexport const input = [];',
	"zone.js": 'import { Settings } from "luxon"; Settings.defaultZone = "UTC";',
	"state.js": `import _ from "lodash"; import axios from "axios"; import dayjs from "dayjs"; import dotenv from "dotenv"; import fs from "node:fs";
import { DateTime, Settings } from "luxon";
dayjs.extend(relativeTime);
export const settings = {}, unused = {}, cache = new Map(), redis = createClient();
let rate = 1, lazy, files;
export function setRate(value) { rate = value; }
export function prepare() { settings.rate = 9; }
export const setZone = (zone) => { Settings.defaultZone = zone; };
export function initLazy() { lazy ??= 1; }
export function loadFiles(rate) { rate = settings.rate; files = []; }
export const work = () => [_, axios, dayjs, dotenv, fs, DateTime, settings, cache, redis, rate, initLazy(), fetch, globalThis.RATE];`,
	"jobs.js":
		'import { distributed } from "skein"; import { work } from "./state.js"; export const f = distributed(() => work());',
};

function reported(statements: string, functions = 'import { f } from "./jobs.js";', more = {}): string[] {
	const folder = realpathSync(mkdtempSync(join(tmpdir(), "skein-set-up-")));
	try {
		const files = { ...FILES, ...more, "app.js": `${IMPORTS}${functions}\n${statements}` };
		for (const [name, text] of Object.entries(files)) {
			mkdirSync(dirname(join(folder, name)), { recursive: true });
			writeFileSync(join(folder, name), text);
		}
		const found = findSkippedSetUp(join(folder, "app.js"));
		return found.map(({ file, span }) => readFileSync(file, "utf8").slice(span.start, span.end).replace(/;$/, ""));
	} finally {
		rmSync(folder, { recursive: true });
	}
}

it("reports set-up in a module from which only the program takes something", () => {
	const head = 'import { input } from "./config.js";';
	expect(reported("await spawnFn(() => dayjs(cache));", head)).toEqual(["dayjs.extend(utc)"]);
	expect(reported("await spawnFn(() => dayjs(cache, input));", head)).toEqual([]);
});

it("reports set-up in the `bootstrap` of NestJS, as its compiler writes it", () => {
	const head = 'const big_1 = __importDefault(require("big")); const sum_1 = require("./sum.cjs");';
	const sum = `const skein_1 = require("skein"); const big_1 = __importDefault(require("big"));
exports.sum = (0, skein_1.distributed)(() => new big_1.default(1));`;
	const main = "async function bootstrap() { big_1.default.set({ rounding: 1 }); }\nvoid bootstrap();";
	expect(reported(main, head, { "sum.cjs": sum })).toEqual(["big_1.default.set({ rounding: 1 })"]);
});

describe("set-up that the functions of another module", () => {
	it.each([
		'Settings.defaultZone = "Asia/Tokyo"',
		"process.env.UTC && dayjs?.extend(utc)",
		"dayjs.extend(utc)",
		'dns.setDefaultResultOrder("ipv4first")',
		"http.globalAgent.maxSockets = 3",
		"setGlobalDispatcher(proxy)",
		"globalThis.RATE = 5",
		"settings.rate = 5",
		"Object.assign(settings, flags)",
		'cache.set("a", 1)',
		"setRate(5)",
		"prepare()",
		"await all.setRate(5)",
		'setZone("UTC")',
	])("miss is reported: %s", (statement) => {
		expect(reported(`${statement};`)).toEqual([statement]);
		expect(reported(`async function set() { ${statement}; } const main = () => set(); main();`)).toEqual([statement]);
	});

	it.each([
		'moment.locale("de"); unused.rate = 5; globalThis.OTHER = 1;',
		"dotenv.config(); process.env.MODE = 1; _.set(flags, 'a', 1); fs.mkdirSync('out'); dns.setServers([]);",
		"dayjs.extend( relativeTime ); initLazy();",
		'await loadFiles(); await redis.set("a", 1); work();',
		"function main(settings) { settings.rate = 5; } main({}); function never() { setRate(5); }",
	])("do not need is not reported: %s", (statements) => {
		expect(reported(statements)).toEqual([]);
	});

	it("miss is found in a module that the entry imports for its effect", () => {
		expect(reported('import "./zone.js";')).toEqual(['Settings.defaultZone = "UTC"']);
	});
});

it("functions of the entry get a warning only for what their threads skip, and what no other check reports", () => {
	const statements = 'import "./zone.js"; setRate(5); settings.rate = 5; globalThis.RATE = 5; dayjs.extend(utc);';
	for (const functions of ["export const f = distributed(() => work());", "await spawnFn(() => work());"]) {
		expect(reported(statements, functions)).toEqual(["globalThis.RATE = 5", "dayjs.extend(utc)"]);
	}
});

it("set-up of a package is reported if a package of the functions depends on that copy of it", () => {
	expect(reported('import Big from "big"; import Twice from "twice"; Big.DP = 2; Twice.DP = 2;')).toEqual([
		"Big.DP = 2",
	]);
});

describe.each([
	["the entry", "await spawnFn(() => work());"],
	["another module", 'import { f } from "./jobs.js";'],
])("for a function of %s, set-up in a module", (_where, functions) => {
	const SET_UP = 'Settings.defaultZone = "UTC"';
	const BY_NAME = 'import { input } from "./config.js";';
	const check = (imports: string, body = `${SET_UP};`, more = {}): string[] =>
		reported(imports, functions, {
			"config.js": `import { Settings } from "luxon"; import { settings, unused } from "./state.js"; ${body}\nexport const input = 1;`,
			"cli.js": 'export { input } from "./config.js";',
			...more,
		});

	it.each([
		BY_NAME,
		'import { input } from "./cli.js";',
		'const { input } = await import("./config.js");',
		'const { input } = require("./config.js");',
	])("that only the program loads is reported: %s", (imports) => {
		expect(check(imports)).toEqual([SET_UP]);
	});

	it.each([
		"\nif (flag) {\n\tsettings.rate = 5\n}",
		"\nfunction apply() {\n\tsettings.rate = 5\n}\napply()",
		"\n\texport const indented = 1;\n\tsettings.rate = 5;",
	])("is found in %j", (body) => {
		expect(check(BY_NAME, body)).toEqual(["settings.rate = 5"]);
	});

	it("is not reported if the program may never run it, or the function does not need it", () => {
		expect(check('const later = () => import("./config.js");\n// require("./config.js")')).toEqual([]);
		expect(check(BY_NAME, `if (import.meta.main) ${SET_UP};`)).toEqual([]);
		expect(check(BY_NAME, "unused.rate = 5;")).toEqual([]);
	});

	it("is not loaded by an import of which TypeScript uses only types", () => {
		const types = { "types.ts": 'import { input } from "./config.js"; export let copy: typeof input;' };
		expect(check('import { copy } from "./types.js";', undefined, types)).toEqual([]);
		const state = `import "./types.js"; ${FILES["state.js"]}`;
		expect(check(BY_NAME, undefined, { ...types, "state.js": state })).toEqual([SET_UP]);
	});

	it("is not reported if threads load the module", () => {
		expect(check(BY_NAME, undefined, { "state.js": `import "./cli.js"; ${FILES["state.js"]}` })).toEqual([]);
		expect(check(BY_NAME, `${SET_UP}; import { sendable } from "skein"; class Money {} sendable(Money);`)).toEqual([]);
	});
});

it.each([
	'export * from "./zone.js"; await spawnFn(() => work());',
	'import "./zone.js"; await spawnFn(() => work());',
	'await spawnFn(async () => work(await import("./zone.js")));',
])("set-up in a module that the entry's slice loads is not reported: %s", (functions) => {
	expect(reported('import * as zone from "./zone.js";', functions)).toEqual([]);
});
