export { checkOptions } from "@skein/kernel";
export { type CallSite, captureCallSite, readCallSite } from "./call-site.js";
export { type DistributedDecorator, distributed } from "./distributed.js";
export {
	findFunction,
	findFunctionById,
	listFunctions,
	onFunctionRegistered,
	type RegistrationInfo,
	registerFunction,
	routeToService,
} from "./function-registry.js";
export {
	type FunctionTable,
	learnFunction,
	learnOptionsOf,
	realmFunctions,
	registerElsewhere,
} from "./function-table.js";
export {
	type ActorClass,
	type ActorHost,
	type ActorInfo,
	actorEntry,
	describeActor,
	findActor,
	findActorClass,
	findLateEntry,
	type RegisteredActor,
	registerActor,
	requireActor,
	useActorHost,
} from "./register-actor.js";
export type { AnyFunction, RegisteredFunction } from "./registration.js";
export {
	type ContractMatch,
	DISTRIBUTED_METADATA,
	describeMember,
	isOnlyNamed,
	matchContract,
} from "./registration.js";
export {
	hasFoundNames,
	type NameFinder,
	nameFunctions,
	prepareNames,
	requireFunction,
	useNameFinder,
} from "./require-function.js";
export {
	addClassModule,
	classModules,
	registerClasses,
	type SendableOptions,
	sendable,
} from "./sendable.js";
