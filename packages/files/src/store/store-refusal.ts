/** Says what the refusal of a store means, and what the user can change. The store's own text is not shown: it repeats the request. */
import { type FileErrno, fileError, type Passing } from "../file-error.js";
import type { WebAnswer } from "../source/web-request.js";
import { passingAnswer } from "../source/web-source.js";
import type { Found } from "./store-settings.js";
import { REGION } from "./store-settings.js";

export interface Refusal {
	readonly status: number;
	/** Such as `NoSuchKey`. The answer to HEAD has none. */
	readonly code: string;
	/** The region of the bucket, if the store names it. */
	readonly region: string | undefined;
	readonly passing: Passing | undefined;
}

export interface Asked {
	/** The address of the file. */
	readonly name: string;
	readonly origin: string;
	readonly region: string;
	readonly found: Found;
	readonly isWrite: boolean;
}

export async function readRefusal(answer: WebAnswer): Promise<Refusal> {
	const text = await answer.text();
	const code = /<Code>(\w+)<\/Code>/.exec(text)?.[1] ?? "";
	const named = answer.headers.get("x-amz-bucket-region") ?? /<Region>(.*?)<\/Region>/.exec(text)?.[1];
	// The bytes came too slowly, or damaged.
	const isOfBytes = /^(?:RequestTimeout|IncompleteBody|BadDigest)$/.test(code);
	const passing = passingAnswer(answer) ?? (isOfBytes ? { retryIn: 0 } : undefined);
	return { status: answer.status, code, region: REGION.exec(named ?? "")?.[0], passing };
}

export const ARCHIVED = "InvalidObjectState";

export const isOfCredentials = ({ status, code }: Refusal): boolean =>
	code !== ARCHIVED && (status === 401 || status === 403 || /^(?:ExpiredToken|InvalidToken)$/.test(code));

export function refusalError(refusal: Refusal, asked: Asked): Error {
	const { status, code, passing } = refusal;
	const [errno, what] = meaningOf(refusal, asked);
	const message = `${asked.name}: ${what} (${asked.origin} responded with ${status})`;
	return fileError(errno, message, undefined, { ...passing, status, refusal: code });
}

type Meaning = readonly [errno: FileErrno, what: string];

function meaningOf(refusal: Refusal, { found, isWrite, region: asked }: Asked): Meaning {
	const { status, code, region } = refusal;
	if (region !== undefined && region !== asked && status <= 400)
		return ["EACCES", `the bucket is in another region; set AWS_REGION to ${region}`];
	if (status < 400) return ["EIO", "the store redirects to another address; check AWS_REGION and AWS_ENDPOINT_URL"];
	const isDenied = isOfCredentials(refusal);
	if (isDenied && found.credentials === undefined) {
		const needed = `credentials that may ${isWrite ? "write" : "read"} it`;
		return [
			"EACCES",
			`it is not public; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to ${needed}; ${found.advice}`,
		];
	}
	if (isWrite && code === "AccessDenied") return ["EACCES", "the credentials do not allow writing it"];
	if (found.credentials !== undefined && !found.isOfVariables && /Token$|^InvalidAccessKeyId$|^Signature/.test(code))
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
