// Tests a function of which a process has learned only the id from another one.
import { expect, it, onTestFinished, vi } from "vitest";
import { findFunctionById, isOnlyNamed, learnFunction, onFunctionRegistered, registerFunction } from "../src/index.js";

const module = import.meta.url;

it.each([
	["the process imports it", (id: string) => registerFunction(() => 1, { id, module })],
	["a thread reports it", (id: string) => learnFunction({ id, module })],
])("such a function is announced again when %s", (name, load) => {
	const id = `named/${name.replaceAll(" ", "-")}`;
	const named = learnFunction({ id, isForeign: true });
	const announce = vi.fn();
	onTestFinished(onFunctionRegistered(announce));
	load(id);
	const loaded = findFunctionById(id)!;
	expect([isOnlyNamed(named), isOnlyNamed(loaded), loaded.module]).toEqual([true, false, module]);
	expect(announce.mock.calls).toEqual([[loaded]]);
});
