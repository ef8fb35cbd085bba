import { expect, it } from "vitest";
import { fromHalf, toHalf } from "../src/message/elements.js";

it("every f16 keeps its bits on the way through a number, and so does the payload of a quiet NaN", () => {
	const isSignalling = (bits: number): boolean => (bits & 0x7e00) === 0x7c00 && (bits & 0x1ff) !== 0;
	const all = Array.from({ length: 0x1_0000 }, (_, bits) => bits).filter((bits) => !isSignalling(bits));
	expect(all.filter((bits) => toHalf(fromHalf(bits)) !== bits)).toEqual([]);
});

it("a number is rounded once, to the nearest f16, and a tie to the even one", () => {
	const tie = 1 + 2 ** -11;
	const numbers = [tie, tie + 2 ** -52, 1 + 3 * 2 ** -11, 65_519.99, 65_520, 2 ** -25, -0];
	expect(numbers.map(toHalf)).toEqual([0x3c00, 0x3c01, 0x3c02, 0x7bff, 0x7c00, 0, 0x8000]);
});
