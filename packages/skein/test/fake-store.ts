/** An actor store in memory whose delays and failures a test controls. A simulated cluster has no option for its store. */
import type { StateStore, StoredState } from "@skein/kernel";
import { stateStores } from "@skein/runtime/seam";
import { onTestFinished, vi } from "vitest";
import { sleep } from "./virtual-sleep.js";

/** A hook may throw to fail the request. */
export interface FakeStore {
	states: Map<string, StoredState>;
	loadTime: number;
	saveTime: number;
	/** Every request fails. */
	isDown: boolean;
	beforeLoad?: (() => unknown) | undefined;
	beforeSave?: ((name: string) => void) | undefined;
	/** Called when the bytes are stored and the response is still missing. */
	afterSave?: ((bytes: Uint8Array) => unknown) | undefined;
}

/** All nodes use the store until the current test ends. */
export function useFakeStore(): FakeStore {
	const store: FakeStore = { states: new Map(), loadTime: 0, saveTime: 0, isDown: false };
	const spy = vi.spyOn(stateStores, "find").mockReturnValue({ scheme: "memory", open: () => connect(store) });
	onTestFinished(() => spy.mockRestore());
	return store;
}

function connect(store: FakeStore): StateStore {
	let isClosed = false;
	const checkUp = (): void => {
		if (store.isDown) throw new Error("the store is down");
	};
	const checkWritable = (): void => {
		if (isClosed) throw new Error("the store is closed");
		checkUp();
	};
	const hasRevision = (name: string, revision: number): boolean => (store.states.get(name)?.revision ?? 0) === revision;
	return {
		async load(name) {
			if (store.beforeLoad !== undefined) await store.beforeLoad();
			if (store.loadTime > 0) await sleep(store.loadTime);
			checkUp();
			return store.states.get(name);
		},
		async save(name, bytes, revision) {
			if (store.saveTime > 0) await sleep(store.saveTime);
			checkWritable();
			store.beforeSave?.(name);
			if (!hasRevision(name, revision)) return undefined;
			store.states.set(name, { bytes, revision: revision + 1 });
			if (store.afterSave !== undefined) await store.afterSave(bytes);
			checkUp();
			return revision + 1;
		},
		async delete(name, revision) {
			checkWritable();
			return hasRevision(name, revision) && store.states.delete(name);
		},
		async close() {
			isClosed = true;
		},
	};
}
