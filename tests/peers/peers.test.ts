// Uses each peer dependency through the packed product, at the lowest version of its range and at the newest major version.
import { X509Certificate } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Client, credentials } from "@grpc/grpc-js";
import { type DatabaseServer, startPostgres, startRedis } from "@skein/testkit";
import { afterAll, beforeAll, describe, expect, it, type TestContext } from "vitest";
import { ROOT } from "../support/install-skein.js";
import { builtRelease } from "../support/releases.js";
import { startGateway } from "../support/start-gateway.js";
import { COMPILER_OPTIONS } from "../support/user-project.js";
import { startMockAws } from "./mock-aws.js";
import { installLowest, MANIFEST, type PeerProject, peerProject } from "./peer-project.js";

/** Installing packages and building a release take minutes on a slow machine, once. */
const SETUP_TIMEOUT_MS = 900_000;

const USES: Readonly<Record<string, (project: PeerProject, context: TestContext) => Promise<void>>> = {
	async "@aws-sdk/credential-provider-node"({ folder, skein }) {
		await using aws = await startMockAws(folder);
		for (const [accessKey, env] of Object.entries(aws.sources))
			expect(await skein(["cat", "s3://bucket/signer"], { env })).toBe(accessKey);
	},

	async "@grpc/grpc-js"({ folder, cli }) {
		await using gateway = await startGateway(folder, {}, cli);
		expect(await divideOverGrpc(gateway.grpc, 6, 4)).toBe(1.5);
		await expect(divideOverGrpc(gateway.grpc, 6, 0)).rejects.toThrow("division by zero");
	},

	async "@peculiar/x509"({ folder, skein }) {
		await skein(["certs", "init"]);
		await skein(["certs", "issue", "node-a", "--name", "10.0.0.7"]);
		const read = (name: string) => new X509Certificate(readFileSync(join(folder, "certs", name)));
		const [authority, node] = [read("ca.pem"), read("node-a.pem")];
		expect([authority.ca, node.ca, node.verify(authority.publicKey)]).toEqual([true, false, true]);
		expect(node.subjectAltName).toBe("DNS:node-a, IP Address:10.0.0.7, DNS:localhost");
	},

	async "apache-arrow"({ skein }) {
		for (const program of ["batches.ts", "batches.cjs"])
			expect(await skein(["run", program])).toBe('[{"id":1,"name":"ä"},{"id":2,"name":"b"}]\n');
	},

	async koffi({ skein }) {
		expect(await skein(["run", "shared-ring.ts"])).toBe("sender: memory\nreceiver: memory 0,1,2,3\n");
	},

	async pg(project, context) {
		const server = await started(startPostgres, context);
		await keepsStates(project, server);
		const env = { SKEIN_DURABLE_STORE: server.uri };
		expect(await project.skein(["run", "order.ts"], { env })).toBe("SKEIN_DURABLE_UNKNOWN\nff00c3\n");
	},

	redis: async (project, context) => keepsStates(project, await started(startRedis, context)),

	async "ts-morph"({ folder, skein }) {
		const config = { compilerOptions: { ...COMPILER_OPTIONS, rootDir: "." }, files: ["typed.ts"] };
		writeFileSync(join(folder, "tsconfig.json"), JSON.stringify(config));
		await skein(["build"]);
		expect(await skein(["run", "dist/typed.js"])).toMatch(/^3\n.*lines\[1\]\.cents.*expected number/);
	},
};

it("each peer dependency has a test", () => {
	expect(Object.keys(USES).sort()).toEqual(Object.keys(MANIFEST.peerDependencies).sort());
});

describe.for([
	["the lowest version", installLowest],
	["the newest major version", async () => ROOT],
] as const)("%s", ([, install]) => {
	let project: PeerProject;
	beforeAll(async () => {
		project = peerProject(await install());
	}, SETUP_TIMEOUT_MS);
	afterAll(() => project?.[Symbol.dispose]());

	for (const [name, use] of Object.entries(USES)) it(`of ${name} works`, (context) => use(project, context));
});

it("a state that 0.3.0 has saved with redis 5 is loaded", { timeout: SETUP_TIMEOUT_MS }, async (context) => {
	const server = await started(startRedis, context);
	const peers = await installLowest();
	using earlier = peerProject(peers, join((await builtRelease("0.3.0")).folder, "node_modules/skein"));
	using current = peerProject(peers);
	expect(await changeCart(earlier, server, ["pear"])).toEqual(["pear ff00c3"]);
	expect(await changeCart(current, server, ["tea"])).toEqual(["pear,tea ff00c3"]);
});

async function started(start: () => Promise<DatabaseServer>, context: TestContext): Promise<DatabaseServer> {
	const server = await start();
	if (server.missing !== undefined) context.skip(server.missing);
	context.onTestFinished(() => server.stop());
	return server;
}

/** A state is saved, also after the server has restarted. Later programs load it, delete it, and create it again. */
async function keepsStates(project: PeerProject, server: DatabaseServer): Promise<void> {
	expect(await changeCart(project, server, ["pear", "tea"], () => server.restart())).toEqual([
		"pear ff00c3",
		"pear,tea ff00c3",
	]);
	expect(await changeCart(project, server, ["fig", "clear"])).toEqual(["pear,tea,fig ff00c3", " ff00c3"]);
	expect(await changeCart(project, server, ["nut"])).toEqual(["nut ff00c3"]);
}

/** Runs cart.ts, and returns its responses. @param between runs after the response to the first command */
async function changeCart(
	{ skein }: PeerProject,
	{ uri }: DatabaseServer,
	[first, ...others]: readonly string[],
	between = async () => {},
): Promise<string[]> {
	let rest: Promise<unknown> | undefined;
	const output = await skein(["run", "cart.ts"], {
		env: { SKEIN_ACTORS_STORE: uri },
		hasInput: true,
		onStart: ({ stdin }) => stdin!.write(`${first}\n`),
		onOutput(_, { stdin }) {
			rest ??= between().finally(() => stdin!.end(others.join("\n")));
		},
	});
	await rest;
	return output.trimEnd().split("\n");
}

/** The request has two doubles as its fields 1 and 2, and the reply has one. */
function divideOverGrpc(address: string, a: number, b: number): Promise<number | undefined> {
	const request = Buffer.alloc(18);
	request.writeDoubleLE(a, request.writeUInt8(0x09, 0));
	request.writeDoubleLE(b, request.writeUInt8(0x11, 9));
	const client = new Client(address, credentials.createInsecure(), { "grpc.enable_http_proxy": 0 });
	return new Promise<number | undefined>((resolve, reject) => {
		client.makeUnaryRequest(
			"/my_app.FunctionsV2/divide",
			(bytes: Buffer) => bytes,
			(reply) => reply.readDoubleLE(1),
			request,
			(error, result) => (error === null ? resolve(result) : reject(error)),
		);
	}).finally(() => client.close());
}
