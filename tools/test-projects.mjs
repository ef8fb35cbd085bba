// @ts-check
/**
 * The vitest projects of this repository, and which command runs each. The directory of a test file decides its project.
 *
 * - `quick`: `npm test` runs it. `npm run test:all` runs the others, too.
 * - `release`: only `npm run test:release` runs it, each night and before a release, so that CI ends within 45 minutes.
 * - `last`: its files start after those of other projects. They are many and short, so no worker is idle at the end.
 * - `shared`: a worker runs several of its files in one process, because a new process costs more than most of these files.
 *   They must pass in any order. One that mocks modules or leaves global state behind goes into `test/isolated`.
 *
 * @typedef {{ name: string, include: string[], exclude?: string[], quick?: true, last?: true, shared?: boolean, release?: true }} TestProject
 */

/** Tests of one package that start servers or compilers, or try thousands of orders or inputs. */
const SLOW = "packages/*/test/{slow,fuzz}/**/*.test.ts";
/** Tests that need a process of their own, in packages whose other tests share one. */
const ISOLATED = "packages/*/test/isolated/*.test.ts";
/** Groups that cannot share a process with each other: one would load a package's source, and another its built files. */
const SHARED = {
	"packages-logic": "packages/{cluster,node,scheduler,sync,transport-memory}/test/*.test.ts",
	"packages-runtime": "packages/runtime/test/*.test.ts",
	"packages-core": "packages/{durable,kernel,macros,pool,transport}/test/*.test.ts",
};
/** Tests of the main packages that start many threads or servers. `npm test` has no time for them. */
const STARTS = [
	"packages/pool/test/{ask-threads,failed-imports,thread-limit,thread-start}.test.ts",
	"packages/actors/test/{database-stores,postgres-batches,store-limits}.test.ts",
];
/** Tests of the further parts, of simulated clusters and of networks. `npm test` proves these only end to end, to save time. */
const FURTHER = [
	"packages/{channels,files,gateway,mesh,objects,process,skein,telemetry,testkit}/test/**/*.test.ts",
	"packages/transport-{nats,tcp}/test/**/*.test.ts",
	"packages/durable/test/jetstream/**/*.test.ts",
];
/** Tests of the module hooks, each of which starts programs. */
const LOADER = "packages/macros/test/loader/**/*.test.ts";
/** Tests of our own tools that start vitest or compilers. */
const SLOW_HOUSE = "tests/house/slow/**/*.test.ts";
/** Tests that listen on all interfaces, or try to. Whatever its directory, each runs in a network namespace of its own. */
const OWN_NETWORK = [
	"packages/channels/test/{datagrams,slow-and-lost-readers}.test.ts",
	"packages/transport-nats/test/slow/access.test.ts",
	"packages/transport-tcp/test/{certificates,secret-links,tcp-transport}.test.ts",
	"tests/e2e/{actors/actor-failover,cluster/certificates,operations/command,workflows/durable-directory}.test.ts",
];

/** Tests that CI has no time for: many inputs or versions, large sizes, and the details of tools and of the further parts. */
const LONG = [
	"packages/channels/test/{other-programs,slow/ring-steps}.test.ts",
	"packages/data/test/slow/late-copies.test.ts",
	"packages/skein/test/actor-{slow-store,subscriber-moves}.test.ts",
	"tests/bundlers/{bundlers,deployed,function-files,libraries,own-modules,watching}.test.ts",
	"tests/chaos/durable.test.ts",
	"tests/compiler/{breakpoint,build-command,closures,codec-agreement,rolling-change,shared-codecs,shared-results}.test.ts",
	"tests/docs/site.test.ts",
	"tests/e2e/actors/{keyed-messages-at-exit,stop-during-a-burst}.test.ts",
	"tests/e2e/calls/{growth,large-data,memory-comes-back,sendable-classes,stream-memory,stream-slow-reader}.test.ts",
	"tests/e2e/channels/channels-{between-processes,in-browser}.test.ts",
	"tests/e2e/cluster/{cluster-command,many-nodes}.test.ts",
	"tests/e2e/extensions/tracing.test.ts",
	"tests/e2e/files/{mount,mount-environments,mount-write}.test.ts",
	"tests/e2e/gateway/{chat-example,gateway-agents,gateway-python,gateway-tools,python-client}.test.ts",
	"tests/e2e/install/{docs-index,examples,executable,install}.test.ts",
	"tests/e2e/mesh/mesh-{examples,takeover}.test.ts",
	"tests/e2e/objects/{kept-results,lost-results,objects,remote-memory}.test.ts",
	"tests/e2e/operations/dashboard-{at-size,lists,story}.test.ts",
	"tests/e2e/operations/{manage,node-log,profile,progress,tasks-and-top}.test.ts",
	"tests/e2e/programs/{argument-actions,edit-loop,surroundings}.test.ts",
	"tests/e2e/workflows/durable-patterns.test.ts",
	"tests/hosts/{deployment,joining,partitions,rolling-change}.test.ts",
	"tests/house/slow/test-command.test.ts",
	"tests/peers/peers.test.ts",
	"tests/simulation/{checks,declared-faults,event-hash,planted-mistakes}.test.ts",
];

/** @param {string} directory below `tests`; its last part names the project */
const under = (directory) => ({ name: directory.replace(/.*\//, ""), include: [`tests/${directory}/**/*.test.ts`] });

const UNIT = /** @type {const} */ ({ quick: true, last: true });

/** @type {readonly TestProject[]} */
const BY_DIRECTORY = [
	{
		...UNIT,
		name: "packages",
		include: ["packages/*/test/**/*.test.ts"],
		exclude: [SLOW, ISOLATED, LOADER, ...Object.values(SHARED), ...STARTS, ...FURTHER],
	},
	...Object.entries(SHARED).map(([name, files]) => ({
		...UNIT,
		name,
		include: [files],
		exclude: STARTS,
		shared: true,
	})),
	{ name: "packages-starts", include: STARTS },
	{ ...UNIT, name: "packages-isolated", include: [ISOLATED] },
	{ name: "packages-further", include: FURTHER, exclude: [SLOW], last: true },
	{ name: "packages-loader", include: [LOADER] },
	{ name: "packages-slow", include: [SLOW] },
	{ ...under("house"), exclude: [SLOW_HOUSE] },
	{ name: "house-slow", include: [SLOW_HOUSE] },
	{ ...under("e2e/smoke"), quick: true },
	{ ...under("e2e/actors"), last: true },
	under("e2e/testing"),
	{ ...under("release"), release: true },
	under("e2e/calls"),
	under("e2e/channels"),
	under("e2e/cluster"),
	under("e2e/data"),
	under("e2e/extensions"),
	under("e2e/files"),
	under("e2e/gateway"),
	under("e2e/install"),
	under("e2e/mesh"),
	under("e2e/objects"),
	under("e2e/operations"),
	under("e2e/processes"),
	under("e2e/programs"),
	under("e2e/workflows"),
	under("bundlers"),
	under("chaos"),
	under("compiler"),
	under("docs"),
	under("hosts"),
	under("peers"),
	under("simulation"),
	under("upgrade"),
	{ name: "windows", include: ["tests/windows/*.test.ts"] },
	{ name: "windows-slow", include: ["tests/windows/slow/*.test.ts"], release: true },
];

/** @type {readonly TestProject[]} */
export const testProjects = [
	...BY_DIRECTORY.map((project) => ({ ...project, exclude: [...(project.exclude ?? []), ...OWN_NETWORK, ...LONG] })),
	{ name: "own-network", include: OWN_NETWORK },
	{ name: "long", include: LONG, release: true },
];

/**
 * Returns the arguments with which vitest runs the projects that `isChosen` accepts.
 * @param {(project: TestProject) => boolean | undefined} isChosen
 */
export const projectFlags = (isChosen) => testProjects.filter(isChosen).map(({ name }) => `--project=${name}`);
