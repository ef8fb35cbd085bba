/** A whole cluster in one process, from a seed, for tests of programs. */
// Nodes load these with the first call to an actor, and the first durable call. Loading takes real time, so it must be over before
// simulated time begins.
import "@skein/actors/service";
import "@skein/durable/service";

// In the installed package, these go through files of their own, which are read now.
void import("@skein/actors/service");
void import("@skein/durable/service");

export {
	type Checks,
	createTestCluster,
	type ExploreOptions,
	explore,
	type NestedServiceClient,
	type ServiceClient,
	type ServiceMethods,
	type TestCluster,
	type TestClusterOptions,
	type WorkflowExploreOptions,
	type WorkflowFault,
	type World,
} from "@skein/simulator";
