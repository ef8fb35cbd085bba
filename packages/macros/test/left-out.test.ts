import { transformSource } from "@skein/macros";
import { describe, expect, it } from "vitest";
import { leftOutWarning } from "../src/diagnose/find-left-out.js";

/** What the functions of the program use. All statements of the tests stand before it. */
const PROGRAM = `import axios from "axios";
import axiosRetry from "axios-retry";
import { format, formatDefaultLocale } from "d3-format";
import dayjs from "dayjs";
import fs, { appendFileSync } from "node:fs";
import fse from "fs-extra";
import moment from "moment";
import * as orders from "./orders.js";
import { chargeCard, discount, initPayments, loadRate } from "./payments.js";
import process from "node:process";
import proj4 from "proj4";
import { distributed, spawnFn } from "skein";
import { settings } from "./settings.js";
import sharp from "sharp";
const cache = new Map();
const logger = axios.create();
let limit = 3;
const rows = [1, 2];
const show = (what) => console.log(what);
function Failure() {}
class Declined extends Error {}
class Unused extends Error {}
STATEMENT
export const other = distributed(() => fetch(loadRate()));
export const f = distributed(async () => {
	show([globalThis.dryRun, region]);
	chargeCard(Failure, Declined, discount, orders, process.env.HOME);
	show([fs, fse, moment, dayjs, proj4("a", "b", [1, 2]), format(".2"), settings, sharp, cache, logger, limit, rows]);
	return [await axios.get("http://localhost"), appendFileSync, spawnFn(other)];
});
`;

function changed(statement: string): string[] {
	const code = PROGRAM.replace("STATEMENT", () => statement);
	const { leftOut } = transformSource({ code, file: "/app.js", packageName: "my-app", isEntry: true })!;
	return leftOut.map(({ span, name }) => `${name}: ${code.slice(span.start, span.end)}`);
}

describe("a statement that threads leave out", () => {
	it.each([
		['proj4.defs("EPSG:28992", "+proj=sterea");', "proj4"],
		["moment.tz.link('A|B');", "moment"],
		["moment.relativeTimeThreshold('s', 60);", "moment"],
		["formatDefaultLocale({ decimal: ',' });", "formatDefaultLocale"],
		["axiosRetry(axios, { retries: 3 });", "axios"],
		["axios.defaults.timeout = 5;", "axios"],
		["axios.interceptors.request.eject(0);", "axios"],
		["delete settings.limit;", "settings"],
		["settings.tune(3);", "settings"],
		["await settings.load();", "settings"],
		["await initPayments({ rate: 5 });", "initPayments"],
		["undici.setGlobalDispatcher(proxy);", "fetch"],
		['cache.set("a", 1);', "cache"],
		["limit++;", "limit"],
		['cache?.set("a", 1);', "cache"],
		['limit > 2 && cache.set("a", 1);', "cache"],
		['limit > 2 ? show(1) : cache.set("a", 1);', "cache"],
		['show(1), cache.set("a", 1);', "cache"],
		["globalThis.dryRun = true;", "dryRun"],
		["global.region ??= 'eu';", "region"],
		["Object.assign(globalThis, { unread: 1, region: 'eu' });", "region"],
		["Object.assign(settings, { a: 1 });", "settings"],
		["logger.on('error', show);", "logger"],
		["util.inherits(Failure, Error);", "Failure"],
		["Failure.prototype = Object.create(Error.prototype);", "Failure"],
		["Object.setPrototypeOf(Failure.prototype, Error.prototype);", "Failure"],
		["Declined.prototype.code = 'E_DECLINED';", "Declined"],
	])("is reported if it changes what a function uses: %s", (statement, name) => {
		expect(changed(statement)).toEqual([`${name}: ${statement}`]);
	});

	it.each([
		"if (limit > 2) { «proj4.defs('a');» }",
		"for (const row of rows) «cache.set(row, 1);»",
		"rows.forEach((row) => «cache.set(row, 1)»);",
		"(async () => { await 1; «proj4.defs('a');» })();",
		"main().catch(show); async function main() { «dayjs.extend(utc);» await spawnFn(f); }",
		"loadRate().then((rate) => { «limit = rate;» });",
		"loadRate().then((rate) => «cache.set('a', rate)»);",
		"fs.createReadStream('a').on('data', (row) => «rows.push(row)»);",
		"await new Promise((done) => fs.readFile('a', (error, text) => { «limit = text.length;» done(); }));",
		"const ready = prepare(); async function prepare() { «limit = await loadRate();» }",
		"«for (limit of rows) show(limit);»",
		"const main = () => { «limit = 4;» main(); }; main();",
		"export async function main() { «limit = 4;» await spawnFn(f); } await main();",
	])("is found wherever the program runs it: %s", (marked) => {
		const [, expected] = /«(.*)»/.exec(marked)!;
		const found = changed(marked.replace(/[«»]/g, ""));
		expect(found.map((one) => one.replace(/^\w+: /, ""))).toEqual([expected]);
	});

	it.each([
		"const { data } = await axios.get('http://localhost');",
		"axios.post('http://localhost', rows);",
		"axios('http://localhost').then(show);",
		"await axios.post('http://localhost', settings);",
		"console.log(cache, settings, limit);",
		"await loadRate();",
		"cache.delete('a') && show(1); limit > 2 && logger.info('high');",
		"loadRate().then(() => settings.$disconnect()); const size = cache.size;",
		"logger.info('started', settings);",
		"fs.mkdirSync('out'); appendFileSync('log', 'a'); fs.appendFileSync('log', 'a');",
		"fse.outputFileSync('a', 'b'); await fse.ensureDir('out');",
		"sharp('a.png').rotate(90).toFile('b.png');",
		"chargeCard(limit); await chargeCard(limit);",
		"process.env.MODE = 'test'; process.on('exit', show);",
		"spawnFn(other).detach(); await spawnFn(f);",
		"const app = express(); app.use(cors()); app.post('/', () => cache.set('a', 1)); app.listen(80);",
		"function main(cache) { cache.set('a', 1); } main(new Map());",
		"Unused.prototype.code = 'E_UNUSED'; show(Object.keys(Failure.prototype));",
		"function unused() { cache.set('a', 1); }",
		"function memo(key) { cache.set(key, 1); } export const g = distributed(memo); memo('a');",
		"show(rows); rows.map((row) => row + 1);",
		"class Shop { add() { cache.set('a', 1); } } new Shop();",
	])("is not reported if it does the program's own work: %s", (statement) => {
		expect(changed(statement)).toEqual([]);
	});
});

it.each([
	["a.ts", "let rate = 1;", "rate", "(rate as number) = 3;"],
	["a.ts", "const rate = { now: 1 };", "rate", "(rate.now as number) = 3;"],
	["a.js", "var rate = 1;", "rate", "if (Date.now()) { var rate = 2; }"],
	["a.js", "exports.rate = 1;", "exports.rate", "exports.rate++;"],
	["a.js", "exports.rate = 1;", "exports.rate", "(() => { exports.rate = 2; })();"],
	["a.js", "exports.rate = new Map();", "exports.rate", "module.exports.rate.set(1, 2);"],
])("each form of a change is reported: %s %s %s %s", (file, declaration, name, statement) => {
	const code = `const { distributed } = require("skein"); ${declaration} const f = distributed(() => ${name}); ${statement}`;
	const { leftOut } = transformSource({ code, file: `/${file}`, packageName: "my-app", isEntry: true })!;
	expect(leftOut.map((one) => one.name)).toEqual([name]);
});

it("a global variable that no function uses gets no warning", () => {
	expect(changed("globalThis.unread = 1; globalThis.cache = 1;")).toEqual([]);
});

it.each([
	["class Prices { static limit = 1; @distributed() static cap() { return this.limit; } }", "Prices.limit = 5;"],
	["/** @actor */ class Prices { static limit = 1; cap() { return Prices.limit; } }", "Prices.limit++;"],
	["function Prices() { return Prices.limit; } export const cap = distributed(Prices);", "Prices.limit = 5;"],
])("an assignment to a member of what threads declare is reported: %s", (declaration, statement) => {
	expect(changed(`${declaration} ${statement} Prices.cap();`)).toEqual([`Prices: ${statement}`]);
});

it("a statement that threads skip in another module, because it spawns, is reported if a function uses its effect", () => {
	const code = `import { distributed, spawnFn } from "skein";
const handlers = new Map();
const results = [];
let rate = 1;
const split = (rows) => rows.map((row) => spawnFn(run, row));
export const run = distributed((kind) => handlers.get(kind)?.([rate]));
handlers.set("one", ([row]) => row);
handlers.set("many", split);
rate = await spawnFn(run, "one");
results.push(await spawnFn(run, "many"));`;
	const { leftOut } = transformSource({ code, file: "/jobs.js", packageName: "my-app" })!;
	expect(leftOut.map(({ span }) => code.slice(span.start, span.end))).toEqual([
		'handlers.set("many", split);',
		'rate = await spawnFn(run, "one");',
	]);
	expect(transformSource({ code, file: "/jobs.js", packageName: "my-app", isInThread: true })!.leftOut).toEqual([]);
});

describe.each([{ isEntry: true }, { isEntry: false }])("a `var` in a top-level block or loop, with %o", (options) => {
	const warned = (statements: string): string[] => {
		const code = `import { spawnFn } from "skein";\n${statements}`;
		const { leftOut } = transformSource({ code, file: "/jobs.js", packageName: "my-app", ...options })!;
		return leftOut.map((one) => leftOutWarning("/jobs.js", one).message);
	};

	it.each([
		"for (var n = 0; n < 3; n++) await spawnFn(() => n);",
		"for (var n of [1, 2]) await spawnFn(() => n);",
		"try { var n = await spawnFn(() => 1); } catch {} const get = () => n; await spawnFn(() => get());",
	])("is reported if threads skip it and a function uses it: %s", (statements) => {
		expect(warned(statements)).toEqual([expect.stringMatching(/"n".*declare it with let or const/)]);
	});

	it("is not reported if no function uses it", () => {
		expect(warned("for (var n of [1, 2]) await spawnFn((n) => n, n);")).toEqual([]);
	});
});
