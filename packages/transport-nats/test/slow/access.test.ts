import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { networkInterfaces, tmpdir } from "node:os";
import { join } from "node:path";
import { createAccount, createOperator, createUser, type KeyPair } from "@nats-io/nkeys";
import type { ErrorCode } from "@skein/kernel";
import { type NatsServer, type NatsServerOptions, startNatsServer, unpackNatsServer } from "@skein/testkit";
import { createNatsTransport, type NatsOptions } from "@skein/transport-nats";
import { describe, expect, it, onTestFinished, type TestContext } from "vitest";
import { createCertificates } from "../support/certificates.js";
import { createPair, createSetup } from "../support/nodes.js";

const failure = (code: ErrorCode, words: RegExp) => ({ code, message: expect.stringMatching(words) });

async function start({ skip }: TestContext, options: NatsServerOptions): Promise<NatsServer> {
	const server = await startNatsServer(options);
	if (server.missing !== undefined) skip(server.missing);
	onTestFinished(() => server.stop());
	return server;
}

function createFolder(): string {
	const folder = mkdtempSync(join(tmpdir(), "skein-access-"));
	onTestFinished(() => rmSync(folder, { recursive: true }));
	return folder;
}

const listen = (uri: string, options: NatsOptions = {}, insecure = false) =>
	createNatsTransport(options).listen(uri, createSetup("a"), () => {}, { insecure });

async function expectLink(uri: string, options: NatsOptions = {}): Promise<void> {
	const { near, listener } = await createPair(uri, {}, options);
	expect(near.peer.node.name).toBe("far");
	expect(listener.address).not.toMatch(/[@]/);
	await near.close();
	await listener.close();
}

describe("a server that requires authentication", () => {
	it("takes a user and password from the address, which are not disclosed to anybody (W111)", async (context) => {
		const server = await start(context, { configuration: `authorization { user: "ann", password: "p@ss:w" }` });
		const withLogin = (login: string) => server.uri.replace("//", `//${login}@`);
		await expectLink(withLogin("ann:p%40ss%3Aw"));
		const denied = failure(
			"SKEIN_TRANSPORT_DENIED",
			/^the NATS server at nats:\/\/127\.0\.0\.1:\d+ rejected this node/,
		);
		await expect(listen(withLogin("ann:wrong"))).rejects.toMatchObject(denied);
		await expect(listen(server.uri)).rejects.toMatchObject(denied);
	});

	it("takes a token from the address", async (context) => {
		const server = await start(context, { configuration: `authorization { token: "s3cret" }` });
		await expectLink(server.uri.replace("//", "//s3cret@"));
		await expect(listen(server.uri)).rejects.toMatchObject({ code: "SKEIN_TRANSPORT_DENIED" });
	});

	it("takes an nkey from the file that the configuration names", async (context) => {
		const user = createUser();
		const configuration = `authorization { users: [ { nkey: "${user.getPublicKey()}" } ] }`;
		const server = await start(context, { configuration });
		const nkey = join(createFolder(), "user.nk");
		const seed = Buffer.from(user.getSeed()).toString();
		for (const text of [seed, `${seed}\n`, `\ufeff${seed}\r\n`]) {
			writeFileSync(nkey, text);
			await expectLink(server.uri, { nkey });
		}
		await expect(listen(server.uri, { nkey: "/nowhere.nk" })).rejects.toMatchObject(
			failure("SKEIN_CONFIG_LOAD", /nats\.nkey: .*\/nowhere\.nk/),
		);
	});

	it("takes the credentials of a user of an account from the file that the configuration names (W111)", async (context) => {
		const { configuration, credentials } = createAccounts();
		const server = await start(context, { configuration });
		const file = join(createFolder(), "user.creds");
		// Editors on Windows save such files, too.
		writeFileSync(file, `\uFEFF${credentials}`, "utf16le");
		await expectLink(server.uri, { credentials: file });
		await expect(listen(server.uri)).rejects.toMatchObject({ code: "SKEIN_TRANSPORT_DENIED" });
	});

	it("and for TLS takes certificates from the files that the configuration names", async (context) => {
		const folder = createFolder();
		const made = createCertificates(folder);
		if (made !== undefined) context.skip(made);
		const file = (name: string) => join(folder, name);
		const tls = `cert_file: "${file("server.pem")}", key_file: "${file("server.key")}", ca_file: "${file("ca.pem")}"`;
		const server = await start(context, { configuration: `tls { ${tls}, verify: true, timeout: 5 }` });
		await expectLink(server.uri, { tls: { ca: file("ca.pem"), cert: file("client.pem"), key: file("client.key") } });
		await expect(listen(server.uri)).rejects.toMatchObject({ code: "SKEIN_TRANSPORT_UNREACHABLE" });
		await expect(listen(server.uri, { tls: { ca: file("ca.pem") } })).rejects.toThrow(/cannot reach nats:/);
	});

	it("and waits for TLS before it says anything is reached with `handshakeFirst`", async (context) => {
		const program = unpackNatsServer();
		if (program === undefined)
			context.skip("needs nats-server 2.11, which is neither installed nor offered by Debian here");
		const folder = createFolder();
		const made = createCertificates(folder);
		if (made !== undefined) context.skip(made);
		const file = (name: string) => join(folder, name);
		const tls = `cert_file: "${file("server.pem")}", key_file: "${file("server.key")}", timeout: 30`;
		const configuration = `authorization { token: "t" }\ntls { ${tls}, handshake_first: true }`;
		const uri = (await start(context, { program, configuration })).uri.replace("//", "//t@");
		await expectLink(uri, { tls: { ca: file("ca.pem"), handshakeFirst: true } });
		await expect(listen(uri, { tls: { handshakeFirst: true } })).rejects.toMatchObject(
			failure("SKEIN_TRANSPORT_UNREACHABLE", /certificate/),
		);
		await expect(listen(uri, { tls: { ca: file("ca.pem") } })).rejects.toMatchObject(
			failure("SKEIN_TRANSPORT_UNREACHABLE", /set nats\.tls\.handshakeFirst/),
		);
	}, 300_000);

	it("and denies a subject is named with it (W111)", async (context) => {
		const rights = `permissions: { publish: "other.>", subscribe: ["other.>", "skein.link.>"] }`;
		const server = await start(context, {
			configuration: `authorization { users: [ { user: "a", password: "b", ${rights} } ] }`,
		});
		const uri = server.uri.replace("//", "//a:b@");
		const denied = (words: RegExp) => failure("SKEIN_TRANSPORT_DENIED", words);
		await expect(createNatsTransport().dial(`${uri}/x`, createSetup("a"))).rejects.toMatchObject(
			denied(/denies this node access to a subject .*Publish to "skein\.door\.x"/i),
		);
		await expect(listen(uri)).rejects.toMatchObject(denied(/"skein\.door\./));
		await expectLink(uri, { prefix: "other.skein" });
	});
});

describe("a server without authentication", () => {
	it.each([
		[
			"which has users for its own account alone",
			`accounts { SYS { users: [ { user: s, password: p } ] } }, system_account: SYS`,
		],
		[
			"which takes who has no name for a user",
			`authorization { users: [ { user: a, password: b } ] }, no_auth_user: a`,
		],
	])("%s is as open as one without users", async (_, configuration) => {
		const server = await startNatsServer({ configuration });
		onTestFinished(() => server.stop());
		if (server.missing !== undefined) return;
		// This address leads to this machine, but Skein does not recognise it as a loopback address.
		const uri = server.uri.replace("127.0.0.1", "127.1");
		await expect(listen(uri)).rejects.toMatchObject(
			failure("SKEIN_TRANSPORT_INSECURE", /requires no authentication, so anyone/),
		);
	});

	const outside = Object.values(networkInterfaces())
		.flat()
		.find((address) => address?.family === "IPv4" && !address.internal)?.address;

	it("and is reachable from other machines is refused without `insecure` (W112)", async (context) => {
		if (outside === undefined) context.skip("this machine has no address beside loopback");
		const open = await start(context, { host: "0.0.0.0" });
		const uri = `nats://${outside}:${open.port}`;
		await expect(listen(uri)).rejects.toMatchObject(
			failure("SKEIN_TRANSPORT_INSECURE", /requires no authentication, so anyone/),
		);
		await (await listen(uri, {}, true)).close();
		const guarded = await start(context, { host: "0.0.0.0", configuration: `authorization { token: "t" }` });
		await (await listen(`nats://t@${outside}:${guarded.port}`)).close();
	});
});

/**
 * Makes an operator with two accounts, as the tool `nsc` would. One account is the system account, and the user belongs
 * to the other.
 */
function createAccounts(): { configuration: string; credentials: string } {
	const [operator, system, account, user] = [createOperator(), createAccount(), createAccount(), createUser()];
	const open = { subs: -1, data: -1, payload: -1 };
	const limits = { ...open, imports: -1, exports: -1, wildcards: true, conn: -1, leaf: -1 };
	const accountToken = (of: KeyPair) => sign(operator, of, { type: "account", version: 2, limits });
	const preload = [system, account].map((of) => `${of.getPublicKey()}: ${accountToken(of)}`).join("\n");
	const userToken = sign(account, user, { type: "user", version: 2, pub: {}, sub: {}, ...open });
	const seed = Buffer.from(user.getSeed()).toString();
	return {
		configuration: [
			`operator: ${sign(operator, operator, { type: "operator", version: 2 })}`,
			`system_account: ${system.getPublicKey()}`,
			`resolver: MEMORY\nresolver_preload: {\n${preload}\n}`,
		].join("\n"),
		credentials: [
			`-----BEGIN NATS USER JWT-----\n${userToken}\n------END NATS USER JWT------\n`,
			`-----BEGIN USER NKEY SEED-----\n${seed}\n------END USER NKEY SEED------\n`,
		].join("\n"),
	};
}

function sign(issuer: KeyPair, subject: KeyPair, nats: object): string {
	const encode = (part: object) => Buffer.from(JSON.stringify(part)).toString("base64url");
	const claims = { jti: "test", iat: 1, iss: issuer.getPublicKey(), sub: subject.getPublicKey(), name: "test", nats };
	const content = `${encode({ typ: "JWT", alg: "ed25519-nkey" })}.${encode(claims)}`;
	return `${content}.${Buffer.from(issuer.sign(Buffer.from(content))).toString("base64url")}`;
}
