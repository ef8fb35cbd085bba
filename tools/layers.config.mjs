// @ts-check
/**
 * The rules for dependency-cruiser, made from the layer table. They read built packages, because the `exports` of these
 * lead to `dist`. So build first. tests/house/layers.test.ts breaks each rule and checks that it is reported.
 */
import { declaredPackages } from "./declared-packages.mjs";
import { layers, testLayers } from "./layers.mjs";

const directory = (/** @type {string[]} */ names) => `^packages/(${names.join("|")})/`;
const declared = (/** @type {string} */ name) =>
	layers[name]?.filter((other) => declaredPackages(".", name).includes(other)) ?? [];

const layerRules = Object.entries(layers).flatMap(([name, allowed]) => [
	{
		name: `layer-${name}`,
		comment: `${name} may import ${allowed.join(", ") || "no package of ours"} (tools/layers.mjs), once its package.json names it.`,
		severity: "error",
		from: { path: `^packages/${name}/`, pathNot: `^packages/${name}/test/` },
		to: { path: "^packages/", pathNot: directory([name, ...declared(name)]) },
	},
	{
		name: `layer-${name}-test`,
		comment: `Tests of ${name} may import what ${name} may, and ${testLayers.join(", ")}.`,
		severity: "error",
		from: { path: `^packages/${name}/test/` },
		to: { path: "^packages/", pathNot: directory([name, ...allowed, ...testLayers]) },
	},
]);

export default {
	forbidden: [
		...layerRules,
		{
			name: "no-cycle",
			comment: "Two files that need each other are one file, or lack a third. Type imports count.",
			severity: "error",
			from: {},
			to: { circular: true },
		},
		{
			name: "no-deep-import",
			comment: "Another package is reached by its name, never by a path into its folder.",
			severity: "error",
			from: { path: "^packages/([^/]+)/" },
			to: { path: "^packages/", pathNot: "^packages/$1/", dependencyTypes: ["local"] },
		},
		{
			name: "no-deep-import-from-outside",
			comment: "Tests, examples and benchmarks use what packages export.",
			severity: "error",
			from: { pathNot: "^packages/" },
			to: { path: "^packages/", dependencyTypes: ["local"] },
		},
		{
			name: "examples-use-skein",
			comment: "An example shows what a user types, and a user installs one package.",
			severity: "error",
			from: { path: "^examples/" },
			to: { path: "^packages/", pathNot: "^packages/skein/" },
		},
		{
			name: "end-to-end-uses-skein",
			comment: "An end-to-end test uses the installed package. Only a stranger on the wire needs more.",
			severity: "error",
			from: {
				path: "^tests/(e2e|hosts|chaos|support)/",
				pathNot: "/(dial-stranger|envelope.test|hostile-streams.test).ts$",
			},
			to: { path: "^packages/", pathNot: directory(["skein", "testkit"]) },
		},
		{
			name: "scheduler-is-pure",
			comment: "The same inputs give the same answer: no I/O, no timers, no clock.",
			severity: "error",
			from: { path: "^packages/scheduler/src/" },
			to: { dependencyTypes: ["core"] },
		},
		{
			name: "declared-dependency",
			comment: "What a package imports stands in its own package.json.",
			severity: "error",
			from: { path: "^packages/[^/]+/(src|bin)/" },
			to: { dependencyTypes: ["npm-dev", "npm-no-pkg", "npm-unknown"], dependencyTypesNot: ["npm-peer"] },
		},
		{
			name: "resolvable",
			comment: "Not found. A path that a package does not export? Or not built: `npm run build`.",
			severity: "error",
			from: {},
			to: { couldNotResolve: true, pathNot: "^node:" },
		},
	],
	options: {
		tsPreCompilationDeps: true,
		doNotFollow: { path: ["node_modules", "/dist/"] },
		exclude: { path: "/fixtures/" },
		enhancedResolveOptions: { exportsFields: ["exports"], conditionNames: ["import", "types", "default"] },
	},
};
