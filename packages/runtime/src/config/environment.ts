/**
 * Reads the `SKEIN_*` variables and the flags of commands as configuration. There is one variable for each setting that
 * is data.
 */
import { nearestName } from "@skein/kernel";
import { checkType, type Setting, setAt, settingsOf, unquoted, variableOf } from "@skein/settings";
import { settings } from "./own-settings.js";
import type { SkeinConfig } from "./skein-config.js";

const VARIABLES: ReadonlyMap<string, readonly [path: readonly string[], setting: Setting]> = new Map(
	settingsOf(settings).flatMap((row) => (row[1].read === undefined ? [] : [[variableOf(...row), row]])),
);

/** Variables of Skein that are not configuration. */
const OTHERS: ReadonlySet<string> = new Set([
	"SKEIN_SLICED_ENTRY",
	"SKEIN_ORDERS",
	"SKEIN_LOAD_LOG",
	"SKEIN_CONFIG",
	"SKEIN_PROCESS",
	"SKEIN_EXECUTABLE",
	"SKEIN_UNPACK_DIR",
]);

/** Kubernetes adds such variables to every container if there is a Service whose name begins with "skein". */
const OF_SERVICE = /_(?:SERVICE_HOST|SERVICE_PORT(?:_\w+)?|PORT(?:_\d+_(?:TCP|UDP|SCTP)(?:_(?:PROTO|PORT|ADDR))?)?)$/;

/**
 * An unknown variable has no effect, but `warn` is called for it, because other programs may set such variables, too.
 * @throws SKEIN_CONFIG_INVALID
 */
export function configFromEnvironment(
	environment: Readonly<Record<string, string | undefined>>,
	warn: (message: string) => void,
): SkeinConfig {
	const config = {};
	const ofServices: string[] = [];
	for (const [variable, value] of Object.entries(environment)) {
		if (
			!variable.startsWith("SKEIN_") ||
			value === undefined ||
			OTHERS.has(variable) ||
			variable.startsWith("SKEIN_TEST_")
		)
			continue;
		const known = VARIABLES.get(variable);
		if (known === undefined) {
			if (OF_SERVICE.test(variable)) ofServices.push(variable);
			else warn(unknownVariable(variable));
			continue;
		}
		const [path, setting] = known;
		setAt(config, path, readTexts(setting, setting.split?.(value) ?? [value], "environment", variable));
		if (setting.isSecret && unquoted(value) !== value)
			warn(`environment: ${variable} has surrounding quotes or a Windows line ending, which become part of the secret`);
	}
	if (ofServices.length > 0) {
		warn(
			`environment: ${ofServices.join(", ")}: not skein variables, ignored. Kubernetes sets these for a Service; set "enableServiceLinks: false" on the Pod to turn them off`,
		);
	}
	return config;
}

function unknownVariable(variable: string): string {
	const nearest = nearestName(variable, [...VARIABLES.keys()]);
	const hint = nearest === undefined ? "" : `; did you mean "${nearest}"?`;
	return `environment: ${variable} is not a skein variable and is ignored${hint}`;
}

/** Reads the values of a variable or a flag. @throws SKEIN_CONFIG_INVALID */
export function readTexts(setting: Setting, texts: readonly string[], source: string, key: string): unknown {
	const value = setting.read!(texts, source, key);
	checkType(value, setting, source, key);
	return value;
}

export interface SettingFlag {
	readonly type: "string" | "boolean";
	/** Whether it may be given several times. */
	readonly multiple: boolean;
	readonly help: string;
}

const FLAGS: ReadonlyMap<string, readonly [path: readonly string[], setting: Setting]> = new Map(
	settingsOf(settings).flatMap((row) => (row[1].flag === undefined ? [] : [[row[1].flag[0], row]])),
);

const isSwitch = (setting: Setting): boolean => setting.fits(true);

/** The flags with which commands take settings. */
export const settingFlags = (...names: readonly string[]): Record<string, SettingFlag> =>
	Object.fromEntries(
		names.map((name) => {
			const [, setting] = FLAGS.get(name)!;
			const type = isSwitch(setting) ? "boolean" : "string";
			return [name, { type, multiple: setting.split !== undefined, help: setting.flag![1] }];
		}),
	);

/** @param given the values of all flags. Those that are not settings are left out. @throws SKEIN_CONFIG_INVALID */
export function configFromFlags(given: Readonly<Record<string, unknown>>): SkeinConfig {
	const config = {};
	for (const [name, [path, setting]] of FLAGS) {
		if (given[name] === undefined) continue;
		const texts = [given[name]].flat().map(String);
		const items = setting.splitsFlags ? texts.flatMap(setting.split!) : texts;
		setAt(config, path, readTexts(setting, items, "command line", `--${name}`));
	}
	return config;
}
