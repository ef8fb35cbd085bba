/** Loads the configuration of a process, for commands. A program's runtime does this itself, and threads never need it. */
export { type GatewayRequest, type GatewaySettings, type GatewayTarget, whole } from "@skein/settings";
export type { AccessRule } from "./access/access-rule.js";
export { type AccessDecision, decideAccess, type Operation } from "./access/decide-access.js";
export { configFromFlags, readTexts, type SettingFlag, settingFlags } from "./config/environment.js";
export type { ListedSetting } from "./config/load-config.js";
export { CONFIG_FILES, explainConfig, type LoadOptions, loadConfig } from "./config/load-config.js";
export { mergeConfig } from "./config/merge-config.js";
export { resolveConfig } from "./config/resolve-config.js";
export type { ResolvedConfig } from "./config/resolved-config.js";
export {
	findRunFile,
	hasLostWrite,
	openRunFile,
	type ProgramState,
	readProgramState,
	runFileSetting,
} from "./config/run-file.js";
