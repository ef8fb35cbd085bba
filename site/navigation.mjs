// @ts-check
/**
 * The table of contents of the docs site, from which its menus and `llms.txt` are made. Every page of `docs/` must be here.
 *
 * @typedef {[file: string, title: string, summary: string]} Page
 * @typedef {{ title: string, pages: Page[], groups?: Part[], open?: boolean }} Part
 */

/** @type {Part[]} */
export const navigation = [
	{
		title: "Getting started",
		pages: [
			["README.md", "Overview", "what Skein is, how to install it, and a first program"],
			["docs/FIRST-HOUR.md", "First hour", "a function, three processes, an actor, a workflow and the dashboard"],
			["docs/CHOOSING.md", "Which of these do I need?", "each part, compared with piscina, BullMQ, Temporal and Ray"],
		],
	},
	{
		title: "Guides",
		pages: [
			["docs/FUNCTIONS.md", "Parallel functions", "declaring and calling functions, streams and builds"],
			["docs/MAP.md", "Maps over many items", "running a function for each item, with backpressure and progress"],
			["docs/DATASETS.md", "Datasets", "transforming, grouping, sorting and writing the rows of files"],
			["docs/ACTORS.md", "Actors", "stateful objects, supervision, persisted state and reminders"],
			["docs/DURABLE.md", "Workflows", "durable calls, steps, signals and schedules"],
			["docs/TESTING.md", "Testing", "test runners, simulated clusters and fault exploration"],
			["docs/DEBUGGING.md", "Debugging and profiling", "watch mode, breakpoints and CPU profiles"],
		],
		groups: [
			{
				title: "How to",
				open: true,
				pages: [
					[
						"docs/PROCESS-A-FOLDER.md",
						"Process files in parallel",
						"a batch job that reports failures and can be repeated",
					],
					["docs/DEBUG-A-TASK.md", "Debug a task", "breakpoints, and tasks that throw, wait, hang or are lost"],
					["docs/STORE-ACTOR-STATE.md", "Store an actor's state", "a cart in PostgreSQL, and adding a field to it"],
					["docs/TEST-A-WORKFLOW.md", "Test a workflow", "simulated time, signals and crashes"],
					["docs/ROLLING-UPDATE.md", "Roll out an update", "checking a change, and replacing nodes one at a time"],
				],
			},
			{
				title: "Operations",
				pages: [
					["docs/CONFIGURATION.md", "Configuration", "files, environment variables and addresses"],
					["docs/DEPLOYMENT.md", "Deployment", "systemd, containers and Kubernetes"],
					["docs/FRAMEWORKS.md", "Frameworks", "Nitro, Next.js, SvelteKit, NestJS and traced deployments"],
					["docs/EXECUTABLE.md", "One executable file", "Node.js, Skein and the program in one file"],
					["docs/CONTROL.md", "Commands and dashboard", "inspecting and controlling a running cluster"],
					["docs/ALERTS.md", "Alerts", "rules for Prometheus"],
					["docs/NATS.md", "NATS", "connecting nodes through a NATS server"],
					["docs/ACTOR-STORES.md", "Actor stores", "databases for the states of actors, and backups"],
					["docs/WORKFLOW-STORES.md", "Workflow stores", "where runs are stored, moving them, and each store's limits"],
					["docs/POSTGRES.md", "Workflows in PostgreSQL", "storing runs in your database and your transactions"],
					["docs/UPGRADING.md", "Upgrading", "the steps from one release to the next"],
				],
			},
			{
				title: "Further parts",
				pages: [
					["docs/OBJECTS.md", "Shared objects", "values that each node fetches once"],
					["docs/TOKIO.md", "Tasks, timers and locks", "tokio's primitives in TypeScript"],
					["docs/GATEWAY.md", "Gateway", "calls over HTTP, gRPC and MCP"],
					["docs/GATEWAY-ACTORS.md", "Serving actors and runs", "access, server-sent events, and createGateway"],
					["docs/CLIENT.md", "Browser client", "calling actors from a page, events and reconnection"],
					["docs/FILES.md", "Files", "reading, writing and mounting remote files"],
					["docs/PROCESSES.md", "Processes", "running programs on nodes"],
					["docs/CHANNELS.md", "Channels", "typed messages in shared memory and over sockets"],
					["docs/ARITHMETIC.md", "Arithmetic and GPUs", "computing on the messages of channels"],
					["docs/MESH.md", "Mesh", "map-reduce without a coordinator"],
					["docs/CAPABILITIES.md", "Extending Skein", "custom services, stores, sources and transports"],
				],
			},
		],
	},
	{
		title: "Concepts and guarantees",
		pages: [
			["docs/SEMANTICS.md", "Call guarantees", "delivery, outcomes, aborts and deadlines"],
			["docs/ACTOR-SEMANTICS.md", "Actor guarantees", "order, direct messages, crashes, saves and events"],
			["docs/WORKFLOW-SEMANTICS.md", "Workflow guarantees", "retries, replay, suspension and concurrency"],
			["docs/VALUES.md", "Values", "what functions can take and return"],
			["docs/RUNNING.md", "Which code runs where", "entry files, worker threads, nodes, bundles, Deno and Bun"],
			["docs/IMPORTS.md", "Imports", "how modules are resolved"],
			["docs/PLACEMENT.md", "Placement", "how the scheduler chooses a node"],
			["docs/CLUSTER.md", "Cluster", "discovery, failure detection and network partitions"],
			["docs/CONTRACTS.md", "Contracts", "types between nodes, and compatible changes"],
			["docs/SECURITY.md", "Security", "authentication, encryption and access rules"],
			["docs/PLATFORMS.md", "Operating systems", "what works on Linux, Windows and macOS, and how it is tested"],
			["docs/COMPATIBILITY.md", "Compatibility", "which releases and stored formats work together"],
			["docs/PATCHES.md", "Patches to Node.js", "what Skein changes in Node.js, and which internals it uses"],
		],
	},
	{
		title: "Reference",
		pages: [
			["api/index.html", "API", "every export of every entry"],
			["docs/SETTINGS.md", "Settings", "every setting with its default"],
			["docs/LIMITS.md", "Limits", "sizes, counts and timeouts"],
			["docs/DATA-FORMATS.md", "Data formats", "lines, JSON Lines, CSV and Parquet in datasets"],
			["docs/ERRORS.md", "Errors", "every error code, and what to do about it"],
			["docs/DIAGNOSTICS.md", "Diagnostics", "what the build reports"],
			["docs/BENCHMARKS.md", "Benchmarks", "measurements and their method"],
			["docs/PROTOCOL.md", "Wire protocol", "what nodes send each other"],
			["docs/RING.md", "Ring buffer layout", "the shared memory of channels, for other languages"],
		],
		groups: [
			{
				title: "The project",
				pages: [
					["ARCHITECTURE.md", "Architecture", "the path of a call through the code"],
					["CONTRIBUTING.md", "Contributing", "how to build, test and change Skein"],
					["SECURITY.md", "Security policy", "how to report a vulnerability"],
				],
			},
		],
	},
];

/** Returns the pages of a part, including those of its groups. @param {Part} part @returns {Page[]} */
export const pagesOf = ({ pages, groups = [] }) => [...pages, ...groups.flatMap(pagesOf)];

/** Returns the path that a file of the repository has in the site. The README is the start page. @param {string} file */
export const pathInSite = (file) => (file === "README.md" ? "index.md" : file);
