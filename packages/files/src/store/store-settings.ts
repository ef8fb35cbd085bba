/**
 * Finds a store's endpoint, region and credentials, from the environment variables and the profile that AWS tools use.
 */
import { readFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { fileError } from "../file-error.js";

/** An empty variable counts as missing. Errors do not show the value, which may be a secret. */
function setting(name: string, valid: RegExp = /^[!-~]+$/): string | undefined {
	const value = process.env[name]?.trim() ?? "";
	if (value === "") return undefined;
	if (valid.test(value)) return value;
	throw fileError("EINVAL", `${name} contains an invalid character, such as a space or a line break`);
}

export const REGION = /^[\w-]+$/;

/** The regions that stores have reported for their buckets. */
const bucketRegions = new Map<string, string>();
const bucketId = (bucket: string): string => `${endpoint()} ${bucket}`;

const defaultRegion = (): string =>
	setting("AWS_REGION", REGION) ??
	setting("AWS_DEFAULT_REGION", REGION) ??
	REGION.exec(profile().values.get("region") ?? "")?.[0] ??
	"us-east-1";

export const regionOf = (bucket: string): string =>
	setting("AWS_REGION", REGION) ?? bucketRegions.get(bucketId(bucket)) ?? defaultRegion();

/** Later requests go to that region, unless AWS_REGION overrides it. */
export function learnRegion(bucket: string, region: string): void {
	bucketRegions.set(bucketId(bucket), region);
}

/** The AWS partitions that have their own domains, by region prefix. */
const DOMAINS = [
	["cn-", "amazonaws.com.cn"],
	["eusc-", "amazonaws.eu"],
	["eu-isoe-", "cloud.adc-e.uk"],
	["us-iso-", "c2s.ic.gov"],
	["us-isob-", "sc2s.sgov.gov"],
	["us-isof-", "csp.hci.ic.gov"],
] as const;

/** @throws EINVAL */
export function bucketUrl(bucket: string, region: string): string {
	const customEndpoint = endpoint();
	if (customEndpoint !== undefined) {
		const url = URL.canParse(customEndpoint) ? new URL(customEndpoint) : undefined;
		if (url === undefined || !/^https?:$/.test(url.protocol) || url.username + url.password !== "")
			throw fileError(
				"EINVAL",
				"AWS_ENDPOINT_URL, or endpoint_url of the profile, must look like https://store.example.com:9000, without a user name",
			);
		return `${url.origin}${url.pathname.replace(/\/+$/, "")}/${bucket}`;
	}
	const isOn = (name: string): boolean =>
		(setting(`AWS_${name.toUpperCase()}`) ?? profile().values.get(name))?.toLowerCase() === "true";
	const service = `s3${isOn("use_fips_endpoint") ? "-fips" : ""}${isOn("use_dualstack_endpoint") ? ".dualstack" : ""}`;
	const host = `${service}.${region}.${DOMAINS.find(([start]) => region.startsWith(start))?.[1] ?? "amazonaws.com"}`;
	// The wildcard certificate does not cover a bucket name with a dot.
	return /^[a-z0-9-]+$/.test(bucket) ? `https://${bucket}.${host}` : `https://${host}/${bucket}`;
}

const endpoint = (): string | undefined =>
	setting("AWS_ENDPOINT_URL_S3") ?? setting("AWS_ENDPOINT_URL") ?? profile().endpoint;

interface Profile {
	readonly of: string;
	readonly values: ReadonlyMap<string, string>;
	readonly endpoint: string | undefined;
}

let cachedProfile: Profile | undefined;

/** The file is read once. */
function profile(): Profile {
	const file = process.env.AWS_CONFIG_FILE || join(homedir(), ".aws", "config");
	const name = process.env.AWS_PROFILE || "default";
	const of = `${file}\0${name}`;
	if (cachedProfile?.of === of) return cachedProfile;
	const sections = readSections(file);
	const values = sections.get(`profile ${name}`) ?? sections.get(name) ?? new Map<string, string>();
	const ofService = sections.get(`services ${values.get("services")}`)?.get("s3.endpoint_url");
	cachedProfile = { of, values, endpoint: ofService ?? values.get("endpoint_url") };
	return cachedProfile;
}

/** A key without a value has the indented keys below it: `s3.endpoint_url`. */
function readSections(file: string): Map<string, Map<string, string>> {
	const sections = new Map<string, Map<string, string>>();
	let values = new Map<string, string>();
	let outer = "";
	for (const line of readOptionalFile(file).split(/\r?\n/)) {
		const section = /^\s*\[(.*?)\]/.exec(line)?.[1];
		const [, indent, key, value = ""] = /^(\s*)(\w+)\s*=\s*(\S*)/.exec(line) ?? [];
		if (section !== undefined) {
			values = new Map();
			outer = "";
			sections.set(section.trim().replace(/\s+/, " ").replaceAll('"', ""), values);
		} else if (key === undefined) continue;
		else if (indent !== "" && outer !== "") values.set(`${outer}.${key}`, value);
		else {
			outer = value === "" ? key : "";
			if (value !== "") values.set(key, value);
		}
	}
	return sections;
}

function readOptionalFile(file: string): string {
	try {
		return readFileSync(file, "utf8");
	} catch (error) {
		const { code = "" } = error as NodeJS.ErrnoException;
		// Services often run with another user's home directory.
		if (/^(?:ENOENT|ENOTDIR|EACCES)$/.test(code)) return "";
		throw fileError("EINVAL", `${file} cannot be read: ${code}`);
	}
}

export interface Credentials {
	readonly accessKeyId: string;
	readonly secretAccessKey: string;
	readonly sessionToken?: string;
}

export type CredentialsResult =
	| { readonly credentials: Credentials; readonly isFromEnv: boolean }
	/** `advice` says what else the user can do. */
	| { readonly credentials?: undefined; readonly advice: string };

/** The name is in a variable, so that bundlers do not look for the package. */
const LIBRARY: string = "@aws-sdk/credential-provider-node";

interface Sdk {
	defaultProvider(options: object): () => Promise<Credentials>;
}

interface Search {
	/** The environment variables that it was started with. */
	readonly of: string;
	/** The SDK refreshes credentials before they expire. */
	readonly provider: Promise<() => Promise<Credentials>>;
}

let search: Search | undefined;

/**
 * Finds the credentials for a store: in environment variables, or else with the AWS SDK, which supports profiles, SSO,
 * and the roles of pods and instances. The SDK is large, so it is an optional peer dependency. A failed search is
 * cached, because it may wait for a metadata service that does not exist.
 */
export async function findCredentials(signal: AbortSignal): Promise<CredentialsResult> {
	const accessKeyId = setting("AWS_ACCESS_KEY_ID");
	const secretAccessKey = setting("AWS_SECRET_ACCESS_KEY");
	const sessionToken = setting("AWS_SESSION_TOKEN");
	if (accessKeyId !== undefined && secretAccessKey !== undefined)
		return {
			credentials: { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) },
			isFromEnv: true,
		};
	const names = Object.keys(process.env).filter((name) => name.startsWith("AWS_"));
	const of = names.map((name) => `${name}=${process.env[name]}`).join("\0");
	if (search?.of !== of) search = { of, provider: loadProvider(defaultRegion()) };
	// A search that hangs must not block all later requests.
	signal.addEventListener("abort", resetCredentials, { once: true });
	try {
		const { accessKeyId, secretAccessKey, sessionToken } = await (await search.provider)();
		return {
			credentials: { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) },
			isFromEnv: false,
		};
	} catch (error) {
		const { code, message } = error as NodeJS.ErrnoException;
		if (code === "ERR_MODULE_NOT_FOUND" && message.includes(`'${LIBRARY}'`))
			return { advice: `for profiles, SSO and roles, run \`npm install ${LIBRARY}\`` };
		return { advice: `the AWS SDK found none: ${message}` };
	} finally {
		signal.removeEventListener("abort", resetCredentials);
	}
}

/** Called when a store has denied a request, because the user may have logged in since. */
export function resetCredentials(): void {
	search = undefined;
}

async function loadProvider(region: string): Search["provider"] {
	const { defaultProvider } = (await import(LIBRARY)) as Sdk;
	const provider = defaultProvider({ ignoreCache: true, maxRetries: 1, parentClientConfig: { region } });
	await provider();
	return provider;
}
