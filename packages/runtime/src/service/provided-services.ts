/**
 * The services that every node of this process has, by name. The product registers them, and each is loaded with its
 * first call.
 *
 * The process has one table, as for functions, because the program does not create the nodes that `skein node` and the
 * default runtime start.
 */

import { globalSlot } from "@skein/kernel";
import type { AnyService, LazyService, ServiceSettings } from "./node-service.js";

const table: Map<string, LazyService> = globalSlot("skein.services", () => new Map());

/** Nodes that start from now on have the service. */
export function provideService(service: LazyService): void {
	table.set(service.name, service);
}

/** All that the product provides, also those that a node has only with certain settings. */
export const providedServices = (): readonly LazyService[] => [...table.values()];

/** The functions whose calls are left out of lists of tasks, because users know them by other names. */
export const unlistedFunctions = (): ReadonlySet<string> =>
	new Set([...table.values()].flatMap(({ functions, isUnlisted }) => (isUnlisted === true ? functions : [])));

/** All services of a node. A service that was given to the node replaces a provided one with the same name. */
export function withProvided(given: readonly AnyService[] = [], settings: ServiceSettings = {}): readonly AnyService[] {
	const names = new Set(given.map(({ name }) => name));
	const provided = [...table.values()].filter(
		({ name, isOffered }) => !names.has(name) && (isOffered?.(settings) ?? true),
	);
	const known = provided.map((service) => ({
		...service,
		isEager: () => service.isEager?.(settings) ?? false,
		startsLater: (_: object, start: () => void) => service.startsLater?.(settings, start) ?? (() => undefined),
		load: () => service.load(settings),
	}));
	return [...known, ...given];
}
