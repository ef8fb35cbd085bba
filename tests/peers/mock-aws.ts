/**
 * Plays an S3 store and the services that hand out credentials, on one loopback port. Each source of credentials has its own
 * access key, and the store responds with the key that has signed the request.
 */
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { dirname, join } from "node:path";

export interface MockAws extends AsyncDisposable {
	/** For each access key, the variables with which a program finds it. */
	readonly sources: Readonly<Record<string, NodeJS.ProcessEnv>>;
}

const Expiration = "2100-01-01T00:00:00Z";
const ofRole = (AccessKeyId: string) =>
	JSON.stringify({ AccessKeyId, SecretAccessKey: "secret", Token: "token", Expiration });
const ACTION = "AssumeRoleWithWebIdentity";
const POD = `<AccessKeyId>pod</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>token</SessionToken><Expiration>${Expiration}</Expiration>`;
const SSO = {
	accessKeyId: "sso",
	secretAccessKey: "secret",
	sessionToken: "token",
	expiration: Date.parse(Expiration),
};
const ANSWERS: Readonly<Record<string, string>> = {
	"/latest/api/token": "session",
	"/latest/meta-data/iam/security-credentials/": "role",
	"/latest/meta-data/iam/security-credentials/role": ofRole("machine"),
	"/container": ofRole("container"),
	"/": `<${ACTION}Response><${ACTION}Result><Credentials>${POD}</Credentials></${ACTION}Result></${ACTION}Response>`,
	"/federation/credentials": JSON.stringify({ roleCredentials: SSO }),
};

/** @param home where the files with profiles and tokens are written */
export async function startMockAws(home: string): Promise<MockAws> {
	const server = createServer(({ url = "", headers }, response) => {
		const text = url.startsWith("/bucket/")
			? /Credential=(\w+)/.exec(headers.authorization ?? "")?.[1]
			: ANSWERS[url.replace(/\?.*/, "")];
		response.writeHead(text === undefined ? 403 : 200, { "content-length": text?.length ?? 0 }).end(text);
	}).listen(0, "127.0.0.1");
	await once(server, "listening");
	const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
	const file = (name: string, text: string): string => {
		mkdirSync(dirname(join(home, name)), { recursive: true });
		writeFileSync(join(home, name), text);
		return join(home, name);
	};
	const login = createHash("sha1").update(`${origin}/start`).digest("hex");
	file(`.aws/sso/cache/${login}.json`, JSON.stringify({ accessToken: "login", expiresAt: Expiration }));
	const sso = `sso_start_url = ${origin}/start\nsso_region = eu-west-1\nsso_account_id = 1\nsso_role_name = reader\n`;
	const profile = "[work]\naws_access_key_id = profile\naws_secret_access_key = secret\n";
	const common = {
		HOME: home,
		AWS_ENDPOINT_URL: origin,
		AWS_ENDPOINT_URL_STS: origin,
		AWS_ENDPOINT_URL_SSO: origin,
		AWS_EC2_METADATA_SERVICE_ENDPOINT: origin,
	};
	return {
		sources: {
			profile: { ...common, AWS_PROFILE: "work", AWS_SHARED_CREDENTIALS_FILE: file("credentials", profile) },
			sso: { ...common, AWS_CONFIG_FILE: file("config", `[default]\n${sso}`) },
			pod: { ...common, AWS_ROLE_ARN: "arn:aws:iam::1:role/pod", AWS_WEB_IDENTITY_TOKEN_FILE: file("token", "token") },
			container: { ...common, AWS_CONTAINER_CREDENTIALS_FULL_URI: `${origin}/container` },
			// Early versions of the library take any value for true, even "false".
			machine: { ...common, AWS_EC2_METADATA_DISABLED: undefined },
		},
		async [Symbol.asyncDispose]() {
			server.closeAllConnections();
			await once(server.close(), "close");
		},
	};
}
