// Tests mounts of a user who is not root, and those for Docker and Kubernetes, in a separate mount namespace.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import {
	chmodSync,
	chownSync,
	existsSync,
	mkdirSync,
	mkdtempSync,
	readFileSync,
	rmSync,
	statSync,
	writeFileSync,
} from "node:fs";
import { request } from "node:http";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { promisify } from "node:util";
import { Client, credentials, status } from "@grpc/grpc-js";
import { loadSync, type ServiceDefinition } from "@grpc/proto-loader";
import { DaemonSet } from "kubernetes-models/apps/v1/DaemonSet";
import { Deployment } from "kubernetes-models/apps/v1/Deployment";
import { ClusterRole } from "kubernetes-models/rbac.authorization.k8s.io/v1/ClusterRole";
import { ClusterRoleBinding } from "kubernetes-models/rbac.authorization.k8s.io/v1/ClusterRoleBinding";
import { CSIDriver } from "kubernetes-models/storage.k8s.io/v1/CSIDriver";
import { StorageClass } from "kubernetes-models/storage.k8s.io/v1/StorageClass";
import { ServiceAccount } from "kubernetes-models/v1/ServiceAccount";
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from "vitest";
import { parseAllDocuments } from "yaml";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, type NodeProcess, REGISTER, startNode } from "../../support/start-node.js";

const place = mkdtempSync(join(tmpdir(), "skein-places-"));
const NOBODY = 65_534;
const AS_NOBODY = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"];
/** Node and Skein may be in the home directory of root. */
const AS_USER = [...AS_NOBODY, "--inh-caps=+dac_read_search", "--ambient-caps=+dac_read_search"];
let far: NodeProcess;
/** Keeps the namespace open. */
let holder: ChildProcess;
/** The error output of the command that was started last. */
let output = "";
let missing: string | undefined;

const deployed = (name: string): string => readFileSync(new URL(`../../../deploy/${name}`, import.meta.url), "utf8");
const manifests = parseAllDocuments(deployed("kubernetes/volumes.yaml")).map((one) => one.toJS());
const manifestOf = (wanted: string) => manifests.find(({ kind }) => kind === wanted);
/** The words of a container, with paths and ports of this test. */
const here = (words: readonly string[]): string[] =>
	words.map((word) => word.replace("=/", `=${place}/`).replace(/=0\.0\.0\.0:\d+/, "=127.0.0.1:0"));
/** What a container runs before Node, with a variable of its image that it must not use. */
const beforeNode = ({ command }: { command: string[] }): string[] => [
	"env",
	"SKEIN_TRANSPORT=none",
	...command.slice(0, command.indexOf("node")),
];

const command = (...words: string[]): string[] => ["-t", String(holder.pid), "-m", "--", ...words];
async function shell(line: string, who: readonly string[] = []): Promise<string> {
	const { stdout, stderr } = await runCommand("nsenter", command(...who, "sh", "-c", `cd '${place}'; ${line}`));
	return stdout + stderr;
}

/** Starts a command of Skein, and waits for its first line. Returns the function that ends it. */
async function start(words: readonly string[], who: readonly string[] = []) {
	const child = spawn("nsenter", command(...who, process.execPath, CLI, ...words, "--seed", far.address));
	const exited = once(child, "exit");
	const end = async (signal: NodeJS.Signals): Promise<unknown> => {
		child.kill(signal);
		return (await exited)[0];
	};
	onTestFinished(async () => void (await end("SIGKILL")));
	output = "";
	child.stderr.on("data", (text) => (output += text));
	expect(await Promise.race([once(child.stdout, "data").then(() => "started"), exited.then(() => output)])).toBe(
		"started",
	);
	return end;
}

beforeAll(async () => {
	if (process.getuid?.() !== 0 || !existsSync("/dev/fuse")) missing = "missing /dev/fuse, or the rights of root";
	else if (!existsSync("/usr/bin/fusermount3")) missing = "missing fusermount3: it is in the package fuse3";
	if (missing !== undefined) return;
	chmodSync(place, 0o755);
	mkdirSync(join(place, "data", "many"), { recursive: true });
	writeFileSync(join(place, "data", "many", "7"), "file 7\n");
	writeFileSync(join(place, "far.json"), JSON.stringify({ files: { data: { folder: "data", write: true } } }));
	far = await startNode("far", "tcp://127.0.0.1:0", "--config", join(place, "far.json"));
	holder = spawn("unshare", ["-m", "sleep", "1000"], { stdio: "ignore" });
	// When the process is `sleep`, it is in its namespace.
	while (!(await runCommand("cat", [`/proc/${holder.pid}/comm`])).stdout.startsWith("sleep"));
});
afterAll(async () => {
	holder?.kill();
	await far?.kill();
	rmSync(place, { recursive: true });
});
beforeEach((context) => {
	if (missing !== undefined) context.skip(missing);
});

it("a user who is not root mounts with fusermount3, and the mount ends although a file is open", async () => {
	const [home, at] = [join(place, "home"), join(place, "home", "at")];
	for (const folder of [home, at]) {
		mkdirSync(folder);
		chownSync(folder, NOBODY, NOBODY);
	}
	// Distributions let everybody open the device, and containers do not. This one exists only in the namespace.
	expect(
		await shell("mkdir dev; mount -t tmpfs none dev; mknod -m 666 dev/fuse c 10 229; mount --bind dev/fuse /dev/fuse"),
	).toBe("");
	const words = ["mount", "skein://far/data", at, "--write", "--cache", join(home, "cache")];
	await (await start(words, AS_USER))("SIGKILL");
	const end = await start(words, AS_USER);
	expect(await shell("cat home/at/many/7; echo mine > home/at/mine; cat data/mine", AS_NOBODY)).toBe("file 7\nmine\n");
	const reader = spawn("nsenter", command(...AS_NOBODY, "sh", "-c", `exec 3< '${at}/mine'; echo open; exec cat`));
	onTestFinished(() => void reader.kill());
	await once(reader.stdout, "data");
	expect([await end("SIGTERM"), await shell("ls home/at")]).toEqual([0, ""]);
	const program = `'${process.execPath}' --import '${REGISTER}' '${fixture("mount-folder.ts")}' data home/at; ls home/at`;
	expect(await shell(program, AS_USER)).toBe("file 7\n\n");
});

it("the plugin of Docker keeps its volumes, and mounts each as long as a container has it", async () => {
	const plugin = JSON.parse(deployed("docker-plugin.json"));
	const socketPath = join(place, "run/docker/plugins", plugin.interface.socket);
	const folder = join(place, plugin.propagatedMount, "docker");
	// Docker gives every plugin the first of these.
	const rights = ["CAP_DAC_OVERRIDE", ...plugin.linux.capabilities].join(",").replaceAll("CAP_", "+").toLowerCase();
	const asPlugin = ["setpriv", `--bounding-set=-all,${rights}`];
	const ask = async (name: string, question: object = {}) => {
		const asked = request({ socketPath, path: `/${name}`, method: "POST", agent: false }).end(JSON.stringify(question));
		return (await json((await once(asked, "response"))[0])) as { Mountpoint?: string; Err?: string };
	};
	const words = here(plugin.entrypoint.slice(2));
	const kill = await start(words, asPlugin);
	expect([await ask("Plugin.Activate"), statSync(socketPath).mode & 0o77]).toEqual([
		{ Implements: ["VolumeDriver"] },
		0,
	]);
	const address = "skein://far/data";
	for (const [Name, Opts] of [
		["a", { address: `file:${place}` }],
		["a", { address, cache: place }],
		["../a", { address }],
	])
		expect((await ask("VolumeDriver.Create", { Name, Opts })).Err).toMatch(/^EINVAL/);
	expect(
		await ask("VolumeDriver.Create", { Name: "new", Opts: { address, write: "true", user: `${NOBODY}` } }),
	).toEqual({});
	await ask("VolumeDriver.Mount", { Name: "new", ID: "0" });
	await kill("SIGKILL");
	writeFileSync(join(folder, "volumes", "first-form"), `{"version":1,"options":{"address":"${address}"}}`);
	const end = await start(words, asPlugin);
	expect(await ask("VolumeDriver.List")).toMatchObject({ Volumes: [{ Name: "first-form" }, { Name: "new" }] });
	expect(await ask("VolumeDriver.Get", { Name: "first-form" })).toMatchObject({ Volume: { Status: { address } } });
	const [{ Mountpoint }] = await Promise.all([
		ask("VolumeDriver.Mount", { Name: "new", ID: "1" }),
		ask("VolumeDriver.Mount", { Name: "new", ID: "2" }),
	]);
	await ask("VolumeDriver.Unmount", { Name: "new", ID: "1" });
	const inContainer = `${AS_NOBODY.join(" ")} sh -c 'cat many/7; echo made > docker'`;
	expect(await shell(`(cd ${Mountpoint}; ${inContainer}); cat data/docker`)).toBe("file 7\nmade\n");
	await ask("VolumeDriver.Unmount", { Name: "new", ID: "2" });
	expect([await shell(`ls ${folder}/mounts`), await ask("VolumeDriver.Remove", { Name: "new" })]).toEqual(["", {}]);
	expect((await ask("VolumeDriver.Get", { Name: "new" })).Err).toContain("there is no volume new");
	expect(await end("SIGTERM")).toBe(0);
});

it("the manifests of the CSI driver have the form that Kubernetes wants, and start the one for claims without root", async () => {
	const kinds = { CSIDriver, StorageClass, DaemonSet, Deployment, ServiceAccount, ClusterRole, ClusterRoleBinding };
	expect(manifests.map(({ kind }) => kind)).toEqual(Object.keys(kinds));
	for (const one of manifests)
		expect(() => new kinds[one.kind as keyof typeof kinds](one).validate(), one.kind).not.toThrow();
	expect(manifestOf("StorageClass").provisioner).toBe(manifestOf("CSIDriver").metadata.name);
	const [driver, provisioner] = manifestOf("Deployment").spec.template.spec.containers;
	mkdirSync(join(place, "csi"));
	chownSync(join(place, "csi"), NOBODY, NOBODY);
	const end = await start(here(driver.args), [...AS_USER, ...beforeNode(driver)]);
	expect(statSync(here(provisioner.args)[0]!.replace("--csi-address=", "")).isSocket()).toBe(true);
	expect(await end("SIGTERM")).toBe(0);
});

it("the CSI driver creates, publishes and unpublishes a volume", async () => {
	const [driver, registrar] = manifestOf("DaemonSet").spec.template.spec.containers;
	const socket = here(registrar.args)[0]!.replace("--csi-address=", "unix://");
	const end = await start(here(driver.args), beforeNode(driver));
	const proto = loadSync(process.env.SKEIN_TEST_CSI_PROTO ?? fixture("csi.proto"));
	const client = new Client(socket, credentials.createInsecure());
	onTestFinished(() => client.close());
	const ask = (service: string, name: string, question: object = {}) => {
		const { path, requestSerialize, responseDeserialize } = (proto[`csi.v1.${service}`] as ServiceDefinition)[name]!;
		const call = (done: (error: unknown, answer?: object) => void) =>
			void client.makeUnaryRequest(path, requestSerialize, responseDeserialize, question, done);
		return promisify(call)() as Promise<{ volume?: object }>;
	};
	expect(await ask("Identity", "GetPluginInfo")).toEqual({
		name: manifestOf("CSIDriver").metadata.name,
		vendorVersion: expect.stringMatching(/^\d/),
	});
	expect(await ask("Controller", "ControllerGetCapabilities")).toEqual({ capabilities: [{ rpc: { type: 1 } }] });
	expect(await ask("Node", "NodeGetInfo")).toEqual({ nodeId: hostname() });
	const volumeCapability = { mount: {}, accessMode: { mode: 5 } };
	const volumeCapabilities = [volumeCapability];
	const parameters = { address: "skein://far/data", write: "true", "csi.storage.k8s.io/pv/name": "one" };
	const { volume } = await ask("Controller", "CreateVolume", { name: "one", volumeCapabilities, parameters });
	expect(await ask("Controller", "ValidateVolumeCapabilities", { ...volume, volumeCapabilities })).toMatchObject({
		confirmed: { volumeCapabilities },
	});
	const withFlags = [{ ...volumeCapability, mount: { mountFlags: ["nosuid", "uid=7"] } }];
	expect(await ask("Controller", "ValidateVolumeCapabilities", { ...volume, volumeCapabilities: withFlags })).toEqual({
		message: expect.stringMatching(/have no effect.*: uid$/),
	});
	await ask("Controller", "CreateVolume", {
		name: "fixed",
		volumeCapabilities: withFlags,
		parameters: { address: parameters.address },
	});
	await expect
		.poll(() => output)
		.toMatch(/volume fixed: its access mode allows writing.*volume fixed: these mountOptions/s);
	const block = ask("Controller", "CreateVolume", { name: "two", volumeCapabilities: [{ block: {} }], parameters });
	await expect(block).rejects.toMatchObject({ code: status.INVALID_ARGUMENT });
	const publish = (pod: string, more = {}) =>
		ask("Node", "NodePublishVolume", { ...volume, volumeCapability, targetPath: join(place, "pods", pod), ...more });
	await Promise.all([publish("a"), publish("a"), publish("b", { readonly: true })]);
	await expect(publish("a", { readonly: true })).rejects.toMatchObject({ code: status.ALREADY_EXISTS });
	await expect(publish("c", { volumeContext: { address: "skein://far/none" } })).rejects.toMatchObject({
		code: status.NOT_FOUND,
	});
	expect(await shell("echo shared > pods/a/csi; cat pods/b/csi; touch pods/b/x")).toMatch(
		/^shared\n.*Read-only file system\n$/,
	);
	for (const pod of ["a", "a", "b", "c"])
		await ask("Node", "NodeUnpublishVolume", { ...volume, targetPath: join(place, "pods", pod) });
	await ask("Controller", "DeleteVolume", volume);
	expect(await shell("ls pods; cat data/csi")).toBe("shared\n");
	client.close();
	expect(await end("SIGTERM")).toBe(0);
});
