/** The types of single settings, and the checks that only one setting needs. */
import {
	checkOptionValues,
	type DistributedOptions,
	errorMessage,
	type GpuDevice,
	isRecord,
	parseBytes,
	parseQuantity,
	SkeinError,
} from "@skein/kernel";
import { parseTaint } from "@skein/scheduler/taint";
import {
	bytes,
	checkShape,
	invalid,
	records,
	refined,
	type Setting,
	secret,
	text,
	textMap,
	texts,
	valuesOf,
	whole,
} from "@skein/settings";
import { parseAddress } from "@skein/transport";

type Secrets = string | readonly (string | undefined)[];
type Amounts = Readonly<Record<string, number | string>>;

export const notEmpty = (setting: Setting<string, string | undefined>): Setting<string, string | undefined> =>
	refined(setting, (written, source, key) => {
		if (written === "") throw invalid(source, key, "a non-empty string", written);
		return written;
	});

/** Undefined if the node does not listen. */
export function listenAddress(written: string): string | undefined {
	if (written === "memory://") return undefined;
	parseAddress(written);
	return written;
}

export function checkSeeds(written: readonly string[]): readonly string[] {
	for (const seed of written) parseAddress(seed);
	return written;
}

const isSet = (one: unknown): boolean => one !== undefined;

type OptionsById = Readonly<Record<string, DistributedOptions>>;

/** Calls of a function with a wrong option fail, so the node says so when it starts. */
export function warnOfOptions(functions: OptionsById, source: string): OptionsById {
	for (const [id, options] of Object.entries(functions)) {
		try {
			checkOptionValues(id, options);
		} catch (error) {
			const message = `${source}: functions: ${(error as Error).message}`;
			process.emitWarning(message, { type: "SkeinWarning", code: "SKEIN_FUNCTION_OPTIONS" });
		}
	}
	return functions;
}

/** While the secret changes, there is a list. The variable of one of them may not be set. */
export const secrets: Setting<Secrets, readonly string[] | undefined> = {
	...secret,
	wants: `${secret.wants}, or a list of such strings`,
	fits: (value) =>
		Array.isArray(value) ? value.some(isSet) && value.filter(isSet).every(secret.fits) : secret.fits(value),
	resolve: (written) => [written].flat().filter((one) => one !== undefined),
};

export function checkDnsNames(written: readonly string[], source: string, key: string): readonly string[] {
	for (const name of written) {
		const [, port = "1"] = /^[\w.-]+?(?::(\d{1,5}))?$/.exec(name) ?? [undefined, "0"];
		if (Number(port) < 1 || Number(port) > 65_535)
			throw invalid(source, key, 'names such as "skein.default.svc.cluster.local:7420"', name);
	}
	return written;
}

export const subject: Setting<string, string | undefined> = {
	...text(),
	wants: "dot-separated tokens of letters, digits, '_' and '-'",
	fits: (value) => typeof value === "string" && /^[\w-]+(\.[\w-]+)*$/.test(value),
};

export const amounts: Setting<Amounts, Readonly<Record<string, number>> | undefined> = {
	...(textMap() as Pick<Setting<Amounts>, "read" | "split">),
	wants: "an object of numbers or strings",
	fits: (value) => isRecord(value) && Object.values(value).every((one) => ["number", "string"].includes(typeof one)),
	resolve: (written, source, key) =>
		Object.fromEntries(
			Object.entries(written).map(([name, amount]) => [
				name,
				(name === "memory" ? parseBytes : parseQuantity)(amount, `${source}: ${key}.${name}`),
			]),
		),
};

export const parseTaints = (written: readonly string[], source: string, key: string): ReturnType<typeof parseTaint>[] =>
	written.map((taint) => {
		try {
			return parseTaint(taint);
		} catch (cause) {
			throw new SkeinError("SKEIN_CONFIG_INVALID", `${source}: ${key}: ${errorMessage(cause)}`, { cause });
		}
	});

const isFunction = (value: unknown): boolean => typeof value === "function";

export function isService(value: unknown): boolean {
	if (!isRecord(value)) return false;
	const { name, functions, runsOn, module, start, drain, close } = value;
	const isNamed = typeof name === "string" && name !== "" && typeof module === "string";
	const offers = Array.isArray(functions) && functions.every((one) => typeof one === "string");
	return isNamed && offers && (runsOn === "main" || runsOn === "thread") && [start, drain, close].every(isFunction);
}

export interface GpuDescription {
	readonly index?: number;
	readonly model?: string;
	/** Bytes, or a string such as `"141Gi"`. */
	readonly memory?: number | string;
	/** Devices of one island exchange data faster than others do. */
	readonly island?: string;
}

const deviceTable = { index: whole(), model: text(), memory: bytes(), island: text() };

/** Other nodes accept no more than this number. */
const MAX_DEVICES = 1_000;

/** The GPUs of a node as a user describes them, and as devices with unique indexes. */
export const gpuDevices: Setting<readonly GpuDescription[], readonly GpuDevice[] | undefined> = {
	...records<GpuDescription>(),
	split: texts().split!,
	/**
	 * `H200/141Gi,H200/141Gi@left` has model, memory after a slash, and island after an at sign. Each part may be absent. A
	 * number alone is that many devices.
	 */
	read(items, source, key) {
		if (items.length === 1 && /^\d+$/.test(items[0]!)) return Array.from({ length: Number(items[0]) }, () => ({}));
		return items.map((item) => {
			const [, model, memory, island] = /^([^/@]*)(?:\/([^/@]+))?(?:@([^/@]+))?$/.exec(item) ?? [];
			if (model === undefined) throw invalid(source, key, 'a list such as "H200/141Gi,L4/24Gi@left"', item);
			return { ...(model && { model }), ...(memory && { memory }), ...(island && { island }) };
		});
	},
	resolve(written, source, key) {
		if (written.length === 0) return undefined;
		if (written.length > MAX_DEVICES) throw invalid(source, key, `at most ${MAX_DEVICES} devices`, written.length);
		const devices = written.map((device, index) => {
			const where = `${key}[${index}]`;
			checkShape(device, deviceTable, source, where);
			return { index, ...valuesOf(deviceTable, device, source, where) };
		});
		const indexes = devices.map(({ index }) => index);
		const double = indexes.find((index, place) => indexes.indexOf(index) !== place);
		if (double !== undefined) throw invalid(source, key, "devices with unique indexes", double);
		return devices;
	},
};
