/** Sends signed requests for an object in an S3-compatible store, or for its bucket. */
import { createHash } from "node:crypto";
import type { IdleTimer } from "@skein/kernel";
import { AwsV4Signer } from "aws4fetch";
import { dropBody, getRaw, isCompressed, sendRequest, type WebResponse } from "../source/web-request.js";
import type { WebFile } from "../source/web-source.js";
import { isAuthError, readStoreError, toFileError } from "./store-errors.js";
import {
	bucketUrl,
	type Credentials,
	findCredentials,
	learnRegion,
	regionOf,
	resetCredentials,
} from "./store-settings.js";

export interface StoreAddress {
	readonly bucket: string;
	readonly key: string;
}

export interface StoreRequest extends StoreAddress {
	/** In alphabetical order. */
	readonly query?: Readonly<Record<string, string | number | undefined>>;
	/** Whether an object with a `Content-Encoding` arrives as it is stored. Default: it is decompressed. */
	readonly staysCompressed?: boolean;
}

export interface SendOptions {
	readonly method: "GET" | "HEAD" | "PUT" | "POST" | "DELETE";
	readonly headers?: Readonly<Record<string, string>>;
	readonly body?: Uint8Array;
}

export interface StoredFile extends WebFile {
	/**
	 * An error response is thrown as a file error. Its `details` have the `status`, and the store's code as `refusal`.
	 */
	send(options: SendOptions, idleTimer: IdleTimer): Promise<WebResponse>;
}

/** Requests are signed if there are credentials. @throws EINVAL for an invalid environment variable */
export function fileInStore(request: StoreRequest): StoredFile {
	const send: StoredFile["send"] = (options, idleTimer) => sendWithFallbacks(request, options, idleTimer);
	const get: StoredFile["request"] = (headers, signal) => send({ method: "GET", headers }, { signal, heard() {} });
	return { url: urlOf(request, regionOf(request.bucket)), send, request: get };
}

function urlOf({ bucket, key, query = {} }: StoreRequest, region: string): string {
	const parameters = Object.entries(query).filter(([, value]) => value !== undefined);
	const search = parameters
		.map(([name, value], i) => `${i === 0 ? "?" : "&"}${name}=${escaped(String(value))}`)
		.join("");
	return `${bucketUrl(bucket, region)}/${key.split("/").map(escaped).join("/")}${search}`;
}

/** After an error response, it retries in the region that the store names, with fresh credentials, and anonymously. */
async function sendWithFallbacks(
	request: StoreRequest,
	options: SendOptions,
	idleTimer: IdleTimer,
): Promise<WebResponse> {
	const { bucket } = request;
	// An empty file has no range.
	const isAccepted = ({ ok, status }: WebResponse): boolean =>
		ok || (status === 416 && options.headers?.range !== undefined);
	let found = await findCredentials(idleTimer.signal);
	let region = regionOf(bucket);
	const attempt = (credentials = found.credentials): Promise<WebResponse> =>
		sendOnce({ ...request, region, credentials }, options, idleTimer);
	let response = await attempt();
	if (isAccepted(response)) return response;
	let refusal = await readStoreError(response);
	const retry = async (): Promise<boolean> => {
		response = await attempt();
		if (!isAccepted(response)) refusal = await readStoreError(response);
		return isAccepted(response);
	};
	if (refusal.region !== undefined) learnRegion(bucket, refusal.region);
	if (regionOf(bucket) !== region) {
		region = regionOf(bucket);
		if (await retry()) return response;
	}
	const isWrite = !/^(?:GET|HEAD)$/.test(options.method);
	if (isAuthError(refusal) && (found.credentials === undefined || !found.isFromEnv)) {
		const refused = found.credentials;
		if (refused === undefined || refusal.code !== "AccessDenied") resetCredentials();
		found = await findCredentials(idleTimer.signal);
		if (JSON.stringify(found.credentials) !== JSON.stringify(refused) && (await retry())) return response;
		// A public object must be readable, whatever credentials are configured.
		if (found.credentials !== undefined && !isWrite) {
			const unsigned = await sendOnce({ ...request, region, credentials: undefined }, options, idleTimer);
			if (isAccepted(unsigned)) return unsigned;
			await unsigned.text();
		}
	}
	const { origin } = new URL(urlOf(request, region));
	throw toFileError(refusal, { name: `s3://${bucket}/${request.key}`, origin, region, found, isWrite });
}

/** A key is valid for one secret, region and day. Deriving it takes twice as long as signing with it. */
const signingKeys = new Map<string, ArrayBuffer>();
const MAX_SIGNING_KEYS = 64;

async function sendOnce(
	request: StoreRequest & { readonly region: string; readonly credentials: Credentials | undefined },
	{ method, headers: requested = {}, body }: SendOptions,
	{ signal, heard }: IdleTimer,
): Promise<WebResponse> {
	const { region, credentials } = request;
	const url = urlOf(request, region);
	// S3 requires its own headers to be signed.
	const amzHeaders = Object.fromEntries(Object.entries(requested).filter(([name]) => name.startsWith("x-amz-")));
	if (signingKeys.size > MAX_SIGNING_KEYS) signingKeys.clear();
	const signed =
		credentials &&
		(await new AwsV4Signer({
			url,
			method,
			headers: amzHeaders,
			region,
			service: "s3",
			cache: signingKeys,
			...credentials,
		}).sign());
	const headers = { ...Object.fromEntries(signed?.headers ?? []), ...requested, ...(body && headersOf(body)) };
	const sent = body?.length ? ({ body: inChunks(body, heard), duplex: "half" } as const) : {};
	// In its default mode, `fetch` adds `Cache-Control: no-cache` to a conditional request, and the object would keep it.
	const mode = method === "PUT" ? ({ cache: "force-cache" } as const) : {};
	// A redirect is not followed: the signature is for this store alone, and the session token is a secret.
	const response = await sendRequest(url, { method, headers, ...sent, ...mode, redirect: "manual", signal });
	heard();
	if (request.staysCompressed !== true || method !== "GET" || !response.ok || !isCompressed(response)) return response;
	if (!response.isRaw) await dropBody(response);
	const raw = response.isRaw ? response : await getRaw(url, { headers, signal });
	const get = (name: string) => (name === "content-encoding" ? null : raw.headers.get(name));
	return { ...raw, headers: { get, has: (name) => get(name) !== null } };
}

const headersOf = (body: Uint8Array): Record<string, string> => ({
	"content-length": String(body.length),
	"content-md5": createHash("md5").update(body).digest("base64"),
});

/** Each chunk that is sent resets the idle timeout, so that a slow upload does not time out. */
async function* inChunks(body: Uint8Array, heard: () => void): AsyncGenerator<Uint8Array> {
	const CHUNK_BYTES = 256 * 1024;
	for (let at = 0; at < body.length; at += CHUNK_BYTES) {
		yield body.subarray(at, at + CHUNK_BYTES);
		heard();
	}
}

/** Escapes all characters that the signature escapes, so that stores which compare the address as it was sent agree. */
export const escaped = (part: string): string =>
	encodeURIComponent(Buffer.from(part).toString()).replace(
		/[!'()*]/g,
		(character) => `%${character.charCodeAt(0).toString(16).toUpperCase()}`,
	);
