import { expect, it } from "vitest";
import { ownersAmong } from "../src/identity/node-names.js";
import { OwnerClaims } from "../src/identity/owner-claims.js";

const IDS = Array.from({ length: 20 }, (_, at) => `Cart\n${at}`);
const idOf = (owner: string): string => IDS.find((id) => ownersAmong(["old", "new"])(id) === owner)!;
const SUPERSEDED = expect.objectContaining({ details: { isSuperseded: true } });

it("a late activation of the earlier owner is refused for the ids that a new node has claimed, until it claims them again (F2)", () => {
	const claims = new OwnerClaims();
	claims.add("old", ["old"], () => true);
	claims.add("new", ["old", "new"], () => true);
	claims.check(idOf("old"), "old");
	claims.check(idOf("new"), "new");
	expect(() => claims.check(idOf("new"), "old")).toThrow(SUPERSEDED);
	claims.add("old", ["old"], () => true);
	claims.check(idOf("new"), "old");
	expect(() => claims.check(idOf("new"), "new")).toThrow(SUPERSEDED);
});
