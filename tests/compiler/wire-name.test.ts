import type { ProjectFunction } from "@skein/macros/project";
import { contractOf, generateTypes, parseTypeText, type TupleModel } from "@skein/macros/project";
import { matchContract } from "@skein/registry";
import { expect, it } from "vitest";

const contract = contractOf({ parameters: parseTypeText("[number]") as TupleModel, result: parseTypeText("string")! });
const one = { id: "a/f", contract, options: {} } as ProjectFunction;

it("a program calls, and is called by, one that was built with the first encoding, in the generic one", () => {
	const now = generateTypes(one, undefined);
	const then = { contract: contract.hash, serves: [], calls: [] };
	expect(matchContract(now, now)).toBe("same");
	expect(matchContract(now, then)).toBe("compatible");
	expect(matchContract(then, now)).toBe("compatible");
});

it("a changed program serves those that were built before the change with either encoding", () => {
	const earlier = contractOf({ parameters: parseTypeText("[1 | 2]") as TupleModel, result: parseTypeText("string")! });
	const before = generateTypes({ ...one, contract: earlier }, undefined);
	const now = generateTypes(one, { functions: [{ id: "a/f", contract: earlier, earlier: [] }] });
	expect(matchContract(before, now)).toBe("compatible");
	expect(matchContract({ contract: earlier.hash, calls: [] }, now)).toBe("compatible");
});
