export {
	type CapabilityConfig,
	type CapabilitySettings,
	capabilitiesOfRun,
	capabilityTable,
	fileSources,
	resolveCapabilities,
} from "./capability-settings.js";
export type { GatewayKey, GatewayRequest, GatewaySettings, GatewayTarget } from "./gateway-settings.js";
export {
	addresses,
	bytes,
	choice,
	data,
	duration,
	names,
	records,
	refined,
	secret,
	text,
	textMap,
	textOrTexts,
	texts,
	unquoted,
	value,
	whole,
	yesNo,
} from "./kinds.js";
export { warnOfNewStore, warnOfRemovedStores } from "./new-store.js";
export { anchorFile, checkOwnDirectory, checkPath, path, paths } from "./paths.js";
export { DEFAULT_ACTOR_STORE, stateStores } from "./sections.js";
export { serviceFunctions } from "./service-functions.js";
export {
	checkShape,
	checkType,
	invalid,
	isSetting,
	type Setting,
	type SettingInput,
	setAt,
	settingsOf,
	type Table,
	type Values,
	valueAt,
	valuesOf,
	variableOf,
} from "./setting.js";
export { findTestStores, refuseDatabaseInTest, warnOfStoreInTest } from "./test-stores.js";
