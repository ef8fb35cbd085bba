// Tests whole numbers from 2^53, which JavaScript prints with other digits than their own. Python reads the digits as an int.
import { expect, it, vi } from "vitest";
import { CallResponse } from "../src/generated/skein/gateway/v1/gateway.js";
import { addFunctions } from "../src/grpc/add-functions.js";
import { writeExact } from "../src/python/exact-json.js";
import { fakeFunction } from "./fake-function.js";

const UNCHANGED = [2 ** 53 - 1, 0.12345678901234568, 1e21, "\\", '",1152921504606847000,', 0.000012345678901234568];
const VALUE = [2 ** 60, ...UNCHANGED, { low: -(2 ** 69) }];
const EXACT = `[1152921504606846976,${JSON.stringify(UNCHANGED).slice(1, -1)},{"low":-590295810358705651712}]`;

it("an argument of a served function, or a fetched value, has the exact digits", () => {
	expect(writeExact(VALUE).value.json).toBe(EXACT);
});

it.each([
	[VALUE, EXACT],
	[2 ** 60, "1152921504606846976"],
])("a result of the generic service has the exact digits (%#)", async (result, json) => {
	const [fn, unary] = [fakeFunction([], "[]", async () => result), vi.fn()];
	addFunctions({ unary, stream() {} } as never, {} as never);
	const caller = { client: { functions: { find: () => fn } }, cancelled: new AbortController().signal, context: {} };
	const response = await unary.mock.calls[0]![1]({ shared: [] }, caller);
	expect(CallResponse.decode(response).result?.json).toBe(json);
});
