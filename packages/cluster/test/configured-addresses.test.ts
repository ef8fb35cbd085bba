// Tests which addresses count as never reached.
import { setImmediate as nextTurn } from "node:timers/promises";
import { type Link, SkeinError } from "@skein/kernel";
import { createSeededRandom, createVirtualClock } from "@skein/testkit";
import { expect, it } from "vitest";
import { type AddressesOptions, ConfiguredAddresses } from "../src/configured-addresses.js";

async function open(options: Partial<AddressesOptions>) {
	const clock = createVirtualClock();
	const addresses = new ConfiguredAddresses({
		seeds: [],
		async dial(uri) {
			if (uri === "left") return { closed: Promise.resolve({}) } as Link;
			throw new SkeinError("SKEIN_TRANSPORT_UNREACHABLE", uri, { details: { refusal: uri } });
		},
		onLink() {},
		onAttempt() {},
		onRefused() {},
		mayRest: () => false,
		isLinked: (address) => address === "member",
		clock,
		random: createSeededRandom(1),
		...options,
	});
	await addresses.open();
	return async function unreachedAfter(seconds: number): Promise<string[]> {
		for (let second = 0; second < seconds; second += 1) {
			clock.advance(1_000);
			await nextTurn();
		}
		return addresses.unreached().map(({ uri }) => uri);
	};
}

it("a seed is unreached only if it has never responded and belongs to no member", async () => {
	const unreachedAfter = await open({ seeds: ["silent", "left", "itself", "refused", "member"] });
	expect(await unreachedAfter(1)).toEqual(["silent"]);
});

it("a discovered address is unreached until the next search has had time to find it again", async () => {
	const unreachedAfter = await open({
		networks: ["dns:skein"],
		async discover(_, onFound) {
			for (const address of ["silent", "itself"]) onFound(address);
			return () => undefined;
		},
	});
	expect(await unreachedAfter(0)).toEqual(["silent"]);
	expect(await unreachedAfter(30)).toEqual(["silent"]);
	expect(await unreachedAfter(30)).toEqual([]);
});

it("a network that cannot be searched is unreached", async () => {
	const unreachedAfter = await open({ networks: ["dns:skein"], discover: () => Promise.reject(new Error("timeout")) });
	expect(await unreachedAfter(0)).toEqual(["dns:skein"]);
});
