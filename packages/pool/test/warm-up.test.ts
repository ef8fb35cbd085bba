import { expect, it } from "vitest";
import { WarmUp } from "../src/host/warm-up.js";

it("stops giving a module to new threads if they keep failing before any call has finished (U3)", async () => {
	const open = () => {
		const loads: number[] = [];
		return { loads, preload: (target: number) => void (target >= 0 && loads.push(target)) };
	};
	let channel = open();
	const warmUp = new WarmUp(() => [channel]);
	const replace = (completed: number): number[] => {
		warmUp.onUncaughtError(channel, completed);
		channel = open();
		warmUp.onOpened(channel);
		return channel.loads;
	};
	const warm = warmUp.add([7]);
	expect([0, 0, 1, 1, 1].map(replace)).toEqual([[7], [7], [7], [7], []]);
	await expect(warm).rejects.toMatchObject({ code: "SKEIN_FUNCTION_LOAD" });
	await expect(warm).rejects.toThrow("SKEIN_TASK_UNAWAITED");
});
