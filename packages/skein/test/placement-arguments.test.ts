// Tests how the flags of `skein place` become a request.
import { expect, it } from "vitest";
import { placementRequest } from "../src/cli/placement-arguments.js";

it("--gpu-model alone asks for one GPU of that model", () => {
	expect(placementRequest({ "gpu-model": "L4" }).resources).toEqual({ gpu: { count: 1, model: "L4" } });
});
