import { createTsMorphEngine, describeProject } from "@skein/macros/project";
import { type JsonSchema, jsonSchema, parseTypeText, typeText } from "@skein/macros/types";
import { expect, it } from "vitest";
import { createProgram } from "./program-fixture.ts";

const schemaOf = (text: string, options = {}): JsonSchema => jsonSchema(parseTypeText(text)!, options);

it("a schema describes how values without a JSON type are encoded", () => {
	expect(schemaOf("Map<string, bigint>")).toMatchObject({
		type: "array",
		items: { prefixItems: [{ type: "string" }, { type: "string", pattern: "^-?\\d+$" }], minItems: 2, items: false },
	});
	expect(schemaOf("Uint8Array")).toMatchObject({ type: "string", contentEncoding: "base64" });
	expect(schemaOf("Float32Array")).toMatchObject({ type: "array", items: { type: "number" } });
	expect(schemaOf("Uint32Array")).toMatchObject({ type: "array", items: { type: "number" } });
});

it("a schema names the members of an enum that JSON writes as null", () => {
	const { anyOf } = JSON.parse(JSON.stringify(schemaOf("1 | Infinity | NaN")));
	expect(anyOf).toEqual([
		{ const: 1 },
		{ description: "Infinity", type: "null" },
		{ description: "NaN", type: "null" },
	]);
});

it("a type that refers to itself is found where the schema stands in its document", () => {
	const tree = "Recursive<{ children: Array<Self<0>> }>";
	const children = { type: "array", items: { $ref: "#/components/Tree" } };
	expect(schemaOf(tree, { at: "#/components/Tree", isExact: true })).toEqual({
		type: "object",
		properties: { children },
		required: ["children"],
		additionalProperties: false,
	});
	expect(schemaOf(tree)).toMatchObject({ properties: { children: { items: { $ref: "#" } } } });
});

it("types are read without a project, and next to a broken one", async () => {
	const code = `import { distributed } from "skein";
import { type Point } from "./point.js";
export const far = distributed(async (from: Point, to?: Point | null): Promise<Buffer> => Buffer.of(from.x));`;
	for (const config of [{}, { "tsconfig.json": '{ "include": ["nothing"], "compilerOptions": { "tagret": 1 } }' }]) {
		await using program = createProgram({
			"jobs.ts": code,
			"point.ts": "export interface Point { x: number; note?: string }",
			...config,
		});
		const engine = createTsMorphEngine({ config: program.path("tsconfig.json"), files: [program.path("jobs.ts")] });
		const [far] = describeProject(engine).flatMap(({ functions }) => functions);
		expect(far!.id).toBe("my-app/far");
		const point = "{ note?: string; x: number }";
		expect(typeText(far!.contract.signature.parameters)).toBe(`[${point}, (null | ${point})?]`);
	}
});
