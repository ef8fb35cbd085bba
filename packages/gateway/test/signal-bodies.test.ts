import { parse } from "node:querystring";
import { text } from "node:stream/consumers";
import { expect, it, vi } from "vitest";
import { fakeGateway } from "./fake-gateway.js";

const FORM = "application/x-www-form-urlencoded";
const part = (value: string): string => `--edge\r\ncontent-disposition: form-data; name="n[]"\r\n\r\n${value}\r\n`;

async function send(body: string, type = FORM, middleware?: Parameters<typeof fakeGateway>[1]) {
	const { open, signal } = await fakeGateway({}, middleware);
	const { statusCode } = await open("/api/runs/r/signals/s?secret=x", { "content-type": type }, body);
	return [statusCode, ...signal.mock.calls.map(([, , value]) => value)];
}

it.each([
	["true", FORM, true],
	['{"to":"a+b=c&d%20"}', FORM, { to: "a+b=c&d%20" }],
	["", FORM, {}],
	["n=a+%2B=ü%C3%BC%&&e=&f", FORM, { n: "a +=üü%", e: "", f: "" }],
	["n[]=a&constructor=c&n[]=b", FORM, { "n[]": ["a", "b"], constructor: "c" }],
	[`${part("a")}${part("b")}--edge--\r\n`, "multipart/form-data; boundary=edge", { "n[]": ["a", "b"] }],
	["n=M%FCller+%80", `${FORM}; charset=windows-1252`, { n: "Müller €" }],
	['"€"', "application/json; charset=windows-1252", "â‚¬"],
	["n=a", `${FORM}; charset=unknown`, { n: "a" }],
])("a run gets what was sent: %j", async (body, type, value) => {
	expect(await send(body, type)).toEqual([204, value]);
});

it("malformed JSON is not taken for a form", async () => {
	expect(await send("{ok:true}")).toEqual([400]);
});

it("JSON that middleware has parsed as a form is refused", async () => {
	const parsed = (body: string) =>
		send(body, FORM, async (request) => Object.assign(request, { body: parse(await text(request)) }));
	for (const body of ["true", '{"a":"b=c"}']) expect(await parsed(body)).toEqual([400]);
	expect(await parsed("1=a")).toEqual([204, { 1: "a" }]);
});

it.each([
	["n=M%FCller", { n: "M\uFFFDller" }, "charset"],
	["ok=0&ok=1", { ok: "1" }, "last value"],
	["yes", { yes: "" }, "text/plain"],
])("the doubtful form %s is delivered with a warning", async (body, value, advice) => {
	using warn = vi.spyOn(process, "emitWarning").mockReturnValue();
	expect(await send(body)).toEqual([204, value]);
	expect(warn).toHaveBeenCalledWith(expect.stringContaining(advice), expect.anything());
});
