// Installs the client for Python from the package with pip, checks a script with mypy, and runs it.
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { type AddressInfo, connect } from "node:net";
import { join } from "node:path";
import { createServer } from "node:tls";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from "vitest";
import { hasPythonGrpc, PYTHON } from "../../support/python-grpc.js";
import { runCommand } from "../../support/run-command.js";
import { startGateway } from "../../support/start-gateway.js";
import { fixture } from "../../support/start-node.js";
import { type UserProject, userProject } from "../../support/user-project.js";

const JOBS = `import { distributed } from "skein";
interface Order { id: bigint; day: Date; lines: { name: string; count: number }[]; tags: Set<string>; prices: Map<string, number>; note?: string }
export const say = distributed((order: Order): Order => order);
export const sum = distributed((numbers: number[]): number => numbers.reduce((sum, one) => sum + one, 0));
export const day = distributed((day: Date): Date => day);
export const double = distributed((numbers: Float32Array): Float32Array => numbers.map((one) => one * 2));
export const isShared = distributed((name: string, numbers: Float32Array): boolean => numbers.buffer instanceof SharedArrayBuffer);
export const fail = distributed((length: number): void => { throw new Error("é".repeat(length)); });
export const draw = distributed((): string => crypto.randomUUID());
`;

let project: UserProject;
const python = (...args: string[]) => runCommand(join(project.folder, "env/bin/python"), args, { cwd: project.folder });

beforeAll(async () => {
	project = userProject({ "jobs.ts": JOBS });
	if (!hasPythonGrpc()) return;
	await runCommand(PYTHON, ["-m", "venv", "--system-site-packages", "--without-pip", join(project.folder, "env")]);
	const { code, stderr } = await python("-m", "pip", "install", "--no-index", "./node_modules/skein/clients/python");
	expect(code, stderr).toBe(0);
});
afterAll(() => project[Symbol.dispose]());
beforeEach((context) => {
	if (!hasPythonGrpc()) context.skip("missing python3-grpcio, python3-numpy, python3-pip or python3-mypy");
});

it("the installed client has types", async () => {
	const script = `import skein

@skein.function("a/b")
def half(number: float) -> float:
    return number / 2

half("one")
skein.connect("a").call("a/b", returns=int).upper()
skein.connect("a").call("a/b", timeout=1).upper()
`;
	writeFileSync(join(project.folder, "typed.py"), script);
	const { stdout } = await python("-m", "mypy", "typed.py");
	expect(stdout.match(/^\S+: error/gm), stdout).toEqual(["typed.py:7: error", "typed.py:8: error"]);
});

it("dataclasses, dates, numpy's numbers and shared values travel both ways, also through a proxy with TLS", async () => {
	await using gateway = await startGateway(project.folder, { SKEIN_GATEWAY_MAX_CALLS: "10" });
	const [key, cert] = ["key.pem", "cert.pem"].map((name) => join(project.folder, name)) as [string, string];
	const request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost".split(" ");
	await runCommand("openssl", [...request, "-keyout", key, "-out", cert]);
	const proxy = createServer({ key: readFileSync(key), cert: readFileSync(cert), ALPNProtocols: ["h2"] }, (outer) => {
		const inner = connect(Number(gateway.grpc.split(":")[1]), "127.0.0.1");
		outer.on("error", () => inner.destroy()).pipe(inner);
		inner.on("error", () => outer.destroy()).pipe(outer);
	}).listen(0, "127.0.0.1");
	onTestFinished(() => void proxy.close());
	await once(proxy, "listening");
	const secure = `localhost:${(proxy.address() as AddressInfo).port}`;
	const { stdout, stderr } = await python(fixture("python_values.py"), gateway.grpc, secure, cert);
	expect(stderr).toBe("");
	expect(JSON.parse(stdout)).toEqual({
		order: [true, "lamp"],
		numbers: [6, 6, 6, 6],
		day: true,
		writable: true,
		long: true,
		once: 2,
		isShared: [true, true],
		converted: 4_999_950_000,
		misfit: "SKEIN_CONTRACT_VIOLATION",
		kept: [[0, 4, 8], 100_000, false, false],
		again: [0, 8, 16],
		freed: "SKEIN_OBJECT_GONE",
		failed: "é",
		aio: [true, 1],
		full: "SKEIN_OVERLOADED",
	});
	expect(gateway.errors()).toBe("");
});
