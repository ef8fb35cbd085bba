// @ts-check
/**
 * The vitest projects of this repository, and which command runs each. The directory of a test file decides its project.
 *
 * - `quick`: `npm test` runs it. `npm run test:all` runs every project.
 * - `node`: where `npm run test:all` runs it: on the Node that started the command ("own", which is 20 in CI), or on
 *   "both". The default is Node 24, whose processes start fastest. Node's versions differ most in how they load
 *   modules and in SQLite, so the projects about these also run on the own Node.
 * - `last`: its files start after those of other projects. They are many and short, so no worker is idle at the end.
 *
 * @typedef {{ name: string, include: string[], exclude?: string[], quick?: true, node?: "own" | "both", last?: true }} TestProject
 */

/** Tests of one package that start servers or compilers, or try thousands of orders or inputs. */
const SLOW = "packages/*/test/{slow,fuzz}/**/*.test.ts";
/** Tests of the packages that mostly compute, so one version of Node is enough. They use no module hooks and no SQLite. */
const LOGIC = "packages/{cluster,node,runtime,scheduler,settings,sync,transport-memory}/test/**/*.test.ts";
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

/** @param {string} directory below `tests`; its last part names the project */
const under = (directory) => ({ name: directory.replace(/.*\//, ""), include: [`tests/${directory}/**/*.test.ts`] });

/** @type {readonly TestProject[]} */
export const testProjects = [
	{
		name: "packages",
		include: ["packages/*/test/**/*.test.ts"],
		exclude: [SLOW, LOGIC, LOADER, ...FURTHER],
		quick: true,
		node: "both",
		last: true,
	},
	{ name: "packages-logic", include: [LOGIC], exclude: [SLOW], quick: true, node: "own", last: true },
	{ name: "packages-further", include: FURTHER, exclude: [SLOW], last: true },
	{ name: "packages-loader", include: [LOADER], node: "both" },
	{ name: "packages-slow", include: [SLOW] },
	{ ...under("house"), exclude: [SLOW_HOUSE], quick: true, node: "own" },
	{ name: "house-slow", include: [SLOW_HOUSE] },
	{ ...under("e2e/smoke"), quick: true, node: "both" },
	{ ...under("e2e/actors"), last: true },
	{ ...under("e2e/programs"), node: "both" },
	{ ...under("e2e/testing"), node: "both" },
	{ ...under("e2e/workflows"), node: "own" },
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
	under("bundlers"),
	under("chaos"),
	under("compiler"),
	under("docs"),
	under("hosts"),
	under("peers"),
	under("simulation"),
	under("upgrade"),
];

/**
 * Returns the arguments with which vitest runs the projects that `isChosen` accepts.
 * @param {(project: TestProject) => boolean | undefined} isChosen
 */
export const projectFlags = (isChosen) => testProjects.filter(isChosen).map(({ name }) => `--project=${name}`);
