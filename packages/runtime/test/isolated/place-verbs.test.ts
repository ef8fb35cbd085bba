// Tests the methods of `place()` that are in entries of their own.
import { addPlaceVerb, explainPlaceVerb, place } from "@skein/runtime/seam";
import { expect, it } from "vitest";

it("a method whose entry was not imported says which import it needs, and works as soon as that is there", () => {
	const name = "paint" as never;
	const placer = place() as unknown as Record<string, () => unknown>;
	explainPlaceVerb(name, "skein/paint");
	expect(() => placer.paint!()).toThrow(
		'place().paint needs a side-effect import, which TypeScript does not remove: import "skein/paint"',
	);
	addPlaceVerb(name, () => "painted");
	explainPlaceVerb(name, "skein/paint");
	expect(placer.paint!()).toBe("painted");
});
