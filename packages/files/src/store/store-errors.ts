/**
 * Explains an object store's error responses, and what the user can change. The store's own message is not shown,
 * because it echoes the request.
 */
import { type FileErrno, fileError, httpFailureOf, type Transient, transientOf } from "../file-error.js";
import type { WebResponse } from "../source/web-request.js";
import { transientStatus } from "../source/web-source.js";
import type { CredentialsResult } from "./store-settings.js";
import { REGION } from "./store-settings.js";

export interface StoreError {
	readonly status: number;
	/** Such as `NoSuchKey`. A response to HEAD has none. */
	readonly code: string;
	/** The region of the bucket, if the store names it. */
	readonly region: string | undefined;
	readonly transient: Transient | undefined;
}

export interface RequestInfo {
	/** The address of the file. */
	readonly name: string;
	readonly origin: string;
	readonly region: string;
	readonly found: CredentialsResult;
	readonly isWrite: boolean;
}

export async function readStoreError(response: WebResponse): Promise<StoreError> {
	const text = await response.text();
	const code = /<Code>(\w+)<\/Code>/.exec(text)?.[1] ?? "";
	const named = response.headers.get("x-amz-bucket-region") ?? /<Region>(.*?)<\/Region>/.exec(text)?.[1];
	// The body arrived too slowly, or corrupted.
	const isUploadError = /^(?:RequestTimeout|IncompleteBody|BadDigest)$/.test(code);
	const transient = transientStatus(response) ?? (isUploadError ? { retryIn: 0 } : undefined);
	return { status: response.status, code, region: REGION.exec(named ?? "")?.[0], transient };
}

/** During a long operation, a store sends 200 at once and then whitespace. So the body may still contain an error. */
export function checkBody(name: string, text: string): void {
	if (/<html[\s>]/i.test(text))
		throw fileError("EIO", `${name}: the store responded with a web page; check AWS_ENDPOINT_URL and proxies`);
	if (!/<Error[\s>]/.test(text)) return;
	const refusal = /<Code>(\w+)<\/Code>/.exec(text)?.[1] ?? "";
	const status = /^(?:PreconditionFailed|ConditionalRequestConflict)$/.test(refusal) ? 412 : 200;
	const transient = /^(?:InternalError|SlowDown|ServiceUnavailable)$/.test(refusal) ? { retryIn: 0 } : {};
	throw fileError("EIO", `${name}: the store rejected the request: ${refusal}`, undefined, {
		...transient,
		status,
		refusal,
	});
}

/** For a response with status 200 that ends before its result. */
export const incompleteResponse = (name: string): Error =>
	fileError("EIO", `${name}: the store's response is incomplete`, undefined, { retryIn: 0 });

export const ARCHIVED = "InvalidObjectState";

export const isAuthError = ({ status, code }: StoreError): boolean =>
	code !== ARCHIVED && (status === 401 || status === 403 || /^(?:ExpiredToken|InvalidToken)$/.test(code));

/** A handler for `catch` after a listing, which not all credentials allow. */
export function falseIfDenied(error: unknown): false {
	if (httpFailureOf(error).refusal === "AccessDenied") return false;
	throw error;
}

/** Whether the store lacks an operation, rejects its headers, or does not allow it for these credentials. */
export function isUnavailable(error: unknown): boolean {
	const { status = 0 } = httpFailureOf(error);
	return status === 501 || ([400, 403, 405, 411, 412].includes(status) && transientOf(error) === undefined);
}

export function toFileError(refusal: StoreError, request: RequestInfo): Error {
	const { status, code, transient } = refusal;
	const [errno, what] = meaningOf(refusal, request);
	const message = `${request.name}: ${what} (${request.origin} responded with ${status})`;
	return fileError(errno, message, undefined, { ...transient, status, refusal: code });
}

type Meaning = readonly [errno: FileErrno, what: string];

function meaningOf(refusal: StoreError, { found, isWrite, region: requestedRegion }: RequestInfo): Meaning {
	const { status, code, region } = refusal;
	if (region !== undefined && region !== requestedRegion && status <= 400)
		return ["EACCES", `the bucket is in another region; set AWS_REGION to ${region}`];
	if (status < 400) return ["EIO", "the store redirects to another address; check AWS_REGION and AWS_ENDPOINT_URL"];
	const isDenied = isAuthError(refusal);
	if (isDenied && found.credentials === undefined) {
		const needed = `credentials that may ${isWrite ? "write" : "read"} it`;
		return [
			"EACCES",
			`it is not public; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to ${needed}; ${found.advice}`,
		];
	}
	if (isWrite && code === "AccessDenied") return ["EACCES", "the credentials do not allow writing it"];
	if (found.credentials !== undefined && !found.isFromEnv && /Token$|^InvalidAccessKeyId$|^Signature/.test(code))
		return ["EACCES", `the store does not accept the credentials of the profile or role: ${code}`];
	return (
		MEANINGS[code] ?? [
			isDenied ? "EACCES" : status === 404 ? "ENOENT" : "EIO",
			`the store rejected the request${code && `: ${code}`}`,
		]
	);
}

const MEANINGS: Readonly<Record<string, Meaning>> = {
	[ARCHIVED]: ["ENODATA", "it is archived"],
	AccessDenied: [
		"EACCES",
		"the credentials do not allow reading it, or it does not exist and they do not allow listing the bucket",
	],
	ExpiredToken: ["EACCES", "AWS_SESSION_TOKEN has expired; get new credentials"],
	InvalidAccessKeyId: ["EACCES", "the store does not know this key id; check AWS_ACCESS_KEY_ID"],
	InvalidToken: ["EACCES", "the store does not accept AWS_SESSION_TOKEN; get new credentials, or unset it"],
	KeyTooLongError: ["ENAMETOOLONG", "a key can have at most 1,024 bytes"],
	NoSuchBucket: ["ENOENT", "there is no such bucket; check its name, AWS_ENDPOINT_URL and AWS_REGION"],
	NoSuchKey: ["ENOENT", "the bucket has no such key; check the spelling, and note that %20 is not decoded to a space"],
	RequestTimeTooSkewed: ["EACCES", "this machine's clock is skewed; synchronize it"],
	SignatureDoesNotMatch: ["EACCES", "the signature is wrong; check AWS_SECRET_ACCESS_KEY"],
};
