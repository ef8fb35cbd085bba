export {
	type DatabaseServer,
	findPostgres,
	startPgBouncer,
	startPostgres,
	startPostgresReplica,
	startRedis,
} from "./database-server.js";
export {
	noTimeout,
	type SourceSuiteOptions,
	type SourceUnderTest,
	sourceConformance,
} from "./extension/source-conformance.js";
export { type StateStoreSuiteOptions, stateStoreConformance } from "./extension/state-store-conformance.js";
export { freePort } from "./free-port.js";
export { type CorpusEntry, createMutator, type FuzzRounds, type Mutator, readCorpus, readFuzzRounds } from "./fuzz.js";
export { heldBytes } from "./held-bytes.js";
export { condaProgram, installDebianPackages, installFromCondaForge } from "./install-programs.js";
export { addLateStream } from "./late-stream.js";
export { limitThreads, type ThreadLimit } from "./limit-threads.js";
export { type MemoryBucket, serveMemoryBucket } from "./memory-bucket.js";
export {
	findNatsServer,
	type NatsServer,
	type NatsServerOptions,
	startNatsCluster,
	startNatsLeafNode,
	startNatsServer,
	unpackNatsServer,
} from "./nats-server.js";
export { type RealStore, startRealStore } from "./real-store.js";
export { savedAgain } from "./saved-again.js";
export { createSeededRandom, type SeededRandom } from "./seeded-random.js";
export { type ServerProxy, startProxy } from "./server-proxy.js";
export type {
	TransportCapabilities,
	TransportCase,
	TransportHarness,
	TransportSuiteOptions,
} from "./transport/suite-options.js";
export { type TestRunner, transportCases, transportConformance } from "./transport/transport-conformance.js";
export { createVirtualClock, type VirtualClock } from "./virtual-clock.js";
