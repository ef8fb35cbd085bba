/** The changes that explored programs make to their cluster: nodes stop, drain, crash and join. */
import { callAt } from "skein/extend";
import type { World } from "skein/testing";
import { expect } from "vitest";
import { functionWithId } from "../../support/dial-stranger.js";
import { pause } from "./notes.js";

export const NODES = ["node-1", "node-2", "node-3"];
const CORDON = { key: "skein/unschedulable", effect: "NoSchedule" } as const;

export const pick = <T>(list: readonly T[]): T => list[Math.floor(Math.random() * list.length)]!;
/** Mostly short, so that messages are in flight when something changes. */
export const pauseUpTo = (ms: number): Promise<void> => pause(ms * Math.random() ** 4);

export type Change = (world: World, node: string) => Promise<void>;

/** @param grace in milliseconds */
export const stopAndJoinWithin =
	(grace: number): Change =>
	async ({ cluster }, node) => {
		const stopped = cluster.runtimeOf(node)?.shutdown({ grace });
		// A node that is killed meanwhile never finishes.
		await Promise.race([stopped, pause(30_000)]);
		await pauseUpTo(1_000);
		cluster.restart(node);
	};

export const stopAndJoin = stopAndJoinWithin(20_000);

/** What `skein drain` and `skein uncordon` do. */
export const drain: Change = async ({ program }, node) => {
	await program.changeNode(node, { addTaints: [CORDON] });
	const unsaved = await callAt({ node }, { timeout: 60_000 }).spawnFn(functionWithId("skein/actors/vacate"));
	expect(unsaved).toMatchObject({ states: 0 });
	await program.changeNode(node, { removeTaints: [CORDON] });
};

export const crashAndJoin: Change = async ({ cluster }, node) => {
	cluster.kill(node);
	await pauseUpTo(2_000);
	cluster.restart(node);
};

/** The name does not tell, because the program lists a node that has crashed until it notices that. */
export function hasJoined({ cluster, program }: World, node: string): boolean {
	const running = cluster.runtimeOf(node)?.nodes()[0]?.instance;
	return running !== undefined && program.nodes().some(({ instance }) => instance === running);
}

/** A change may fail if a fault hits its node. */
export const tolerant =
	(change: Change): Change =>
	async (world, node) => {
		try {
			await change(world, node);
		} catch (error) {
			if (world.faults().length === 0) throw error;
		}
	};
