// @ts-check
/**
 * The layer table: which package may import which. ARCHITECTURE.md has the picture and the reasons. Core packages
 * never import each other, and only the runtime connects them. A new package gets its row here first.
 */
const base = ["kernel", "codec", "registry"];
const transports = ["transport-memory", "transport-unix", "transport-tcp", "transport-nats"];
const core = ["scheduler", "transport", ...transports, "pool", "node", "cluster"];

/** These packages use the runtime, and the runtime does not know them (docs/CAPABILITIES.md). Some do not exist yet. */
const capabilities = ["actors", "objects", "process", "files", "channels", "mesh", "durable", "telemetry", "gateway"];

/** @type {Record<string, string[]>} */
export const layers = {
	kernel: [],
	// It runs in browsers.
	client: [],
	codec: ["kernel"],
	registry: ["kernel", "codec"],
	sync: ["kernel"],
	scheduler: ["kernel"],
	transport: ["kernel"],
	...Object.fromEntries(transports.map((name) => [name, ["kernel", "transport"]])),
	pool: base,
	node: base,
	cluster: ["kernel"],
	macros: ["kernel"],
	testkit: ["kernel"],
	settings: ["kernel", "transport", "transport-nats"],
	runtime: [...base, ...core, "settings", "macros"],
	...Object.fromEntries(capabilities.map((name) => [name, [...base, "runtime"]])),
	// The types that the macros read say which JSON is valid.
	gateway: [...base, "runtime", "macros", "client"],
	// The macros determine whether the code of a resumed job has changed.
	data: [...base, "runtime", "files", "macros"],
	"sync-nodes": [...base, "runtime", "sync"],
	simulator: ["kernel", "sync", "transport", "pool", "runtime", "actors", "durable", "testkit"],
	skein: [
		...base,
		"sync",
		...core,
		"macros",
		"runtime",
		...capabilities,
		"client",
		"data",
		"sync-nodes",
		"simulator",
		"testkit",
	],
};

/** The tests of every package may import these, too. */
export const testLayers = ["testkit"];
