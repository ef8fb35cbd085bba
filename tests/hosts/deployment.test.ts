// Tests the files of `deploy/`. The image is made and run without a container engine, on three machines that are network namespaces of this one.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { ServiceMonitor } from "@kubernetes-models/prometheus-operator/monitoring.coreos.com/v1/ServiceMonitor";
import { StatefulSet } from "kubernetes-models/apps/v1/StatefulSet";
import { HorizontalPodAutoscaler } from "kubernetes-models/autoscaling/v2/HorizontalPodAutoscaler";
import { PodDisruptionBudget } from "kubernetes-models/policy/v1/PodDisruptionBudget";
import { Service } from "kubernetes-models/v1/Service";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { parse, parseAllDocuments } from "yaml";
import { type CommandResult, runCommand } from "../support/run-command.js";
import { canMakeHosts, type Host, makeHosts } from "./make-hosts.mjs";
import { buildImage, type Image } from "./run-dockerfile.js";

const ROOT = fileURLToPath(new URL("../..", import.meta.url));
const deployed = (name: string): string => join(ROOT, "deploy", name);
const read = (name: string): string => readFileSync(deployed(name), "utf8");

const SECRET = "a secret of three machines";
/** Polls until the response has the right form, in one process, because each one takes a while to start. */
const ASK = `
const [, url, wanted] = process.argv;
const ask = () => fetch(url).then(async (one) => one.status + " " + (await one.text()), String).then((said) => {
	if (new RegExp(wanted, "m").test(said)) console.log(said);
	else setTimeout(ask, 100);
});
ask();
`;

const folder = mkdtempSync(join(tmpdir(), "skein-deployment-"));
const canRun = canMakeHosts();
let image: Image;

beforeAll(async () => {
	if (!canRun) return;
	const program = join(folder, "my-app");
	mkdirSync(join(program, "src"), { recursive: true });
	copyFileSync(join(ROOT, "node_modules/skein.tgz"), join(program, "skein-0.4.0.tgz"));
	copyFileSync(join(ROOT, "examples/hello/hello.ts"), join(program, "src/app.ts"));
	copyFileSync(deployed(".dockerignore"), join(program, ".dockerignore"));
	writeFileSync(join(program, "package.json"), '{ "name": "my-app", "version": "1.0.0", "type": "module" }');
	const install = ["install", "--package-lock-only", "--prefer-offline", "--no-audit", "./skein-0.4.0.tgz"];
	expect(await runCommand("npm", install, { cwd: program })).toMatchObject({ code: 0 });
	// `npm run test:image` gives one with Debian and Node 26.
	const root = process.env.SKEIN_TEST_ROOT ?? join(folder, "root");
	image = buildImage(deployed("Dockerfile"), program, root);
}, 120_000);
afterAll(() => rmSync(folder, { recursive: true }));

interface Container {
	readonly child: ChildProcess;
	run(command: readonly string[]): Promise<CommandResult>;
	/** Resolves when the status and the response of the node have the form, as a probe gets them. */
	answers(port: number, path: string, form: RegExp): Promise<void>;
	/** What the node has printed so far. */
	output(): string;
}

/** Starts the image on a machine, as an engine does. */
function startContainer(host: Host, settings: NodeJS.ProcessEnv): Container {
	const env = { ...process.env, ...image.env, ...settings };
	const child = spawn(...host.command(...image.command(image.main)), { env, stdio: ["ignore", "pipe", "inherit"] });
	onTestFinished(async () => {
		if (child.exitCode !== null) return;
		child.kill("SIGKILL");
		await once(child, "exit");
	});
	let output = "";
	child.stdout.on("data", (piece) => {
		output += piece;
	});
	const run: Container["run"] = (command) => {
		const [program, args] = host.command(...image.command(command));
		return runCommand(program, args, { env });
	};
	return {
		child,
		run,
		answers: async (port, path, form) => {
			const { stdout } = await run(["node", "-e", ASK, `http://127.0.0.1:${port}${path}`, form.source]);
			expect(stdout).toMatch(form);
		},
		output: () => output,
	};
}

function makeMachines(): readonly Host[] {
	const { hosts, remove } = makeHosts(3, "skein");
	onTestFinished(remove);
	return hosts;
}

const KINDS = { Service, StatefulSet, PodDisruptionBudget, ServiceMonitor, HorizontalPodAutoscaler };
const manifests = ["skein", "monitoring"].flatMap((name) =>
	parseAllDocuments(read(`kubernetes/${name}.yaml`)).map((one) => one.toJS()),
);

describe("the manifests for Kubernetes", () => {
	it("have the form that Kubernetes and the Prometheus operator want", () => {
		for (const one of manifests) {
			expect(() => new KINDS[one.kind as keyof typeof KINDS](one).validate(), one.kind).not.toThrow();
		}
		expect(manifests.map(({ kind }) => kind).toSorted()).toEqual(Object.keys(KINDS).toSorted());
	});

	it("let the pod reap the orphaned child processes of tasks", () => {
		const { spec } = manifests.find(({ kind }) => kind === "StatefulSet").spec.template;
		expect(spec.shareProcessNamespace).toBe(true);
	});

	it("start three nodes that find each other, respond to the probes and can be drained", async (context) => {
		if (!canRun) context.skip("needs network namespaces, so root and iproute2");
		const { spec } = manifests.find(({ kind }) => kind === "StatefulSet").spec.template;
		const [{ env, ports, readinessProbe, livenessProbe, lifecycle }] = spec.containers;
		const settingsOf = (pod: string) =>
			Object.fromEntries(
				env.map(({ name, value }: { name: string; value?: string }) => [
					name,
					value ?? { SKEIN_NODE_NAME: pod, SKEIN_SECRET: SECRET, SKEIN_ACTORS_STORE: "memory:" }[name],
				]),
			);
		const hosts = makeMachines();
		const pods = hosts.map((host, at) => startContainer(host, settingsOf(`skein-${at}`)));
		const probe = async (pod: Container, { httpGet }: { httpGet: { path: string; port: string } }) => {
			const { containerPort } = ports.find(({ name }: { name: string }) => name === httpGet.port);
			await pod.answers(containerPort, httpGet.path, /^200 /);
		};
		await Promise.all(pods.map((pod) => probe(pod, readinessProbe)));
		await probe(pods[0]!, livenessProbe);
		await pods[0]!.answers(7401, "/metrics", /^skein_nodes_known 2$/m);
		expect(await pods[0]!.run(image.check)).toMatchObject({ code: 0 });

		const drained = await pods[1]!.run(lifecycle.preStop.exec.command);
		expect(drained).toMatchObject({ code: 0, stdout: expect.stringMatching(/^skein-1 is drained/) });
		pods[1]!.child.kill("SIGTERM");
		expect(await once(pods[1]!.child, "exit")).toEqual([0, null]);
		expect(pods[1]!.output()).toMatch(/skein-1 changed: \+\S+:NoSchedule, by \S+@/);
	});
});

it("the compose file starts the image with settings that lead the containers to each other and to the same stores", () => {
	const { services, volumes } = parse(read("compose.yaml"));
	const { environment, build } = services.skein;
	const mounts = Object.fromEntries(services.skein.volumes.map((mount: string) => mount.split(":")));
	expect(Object.keys(mounts)).toEqual(Object.keys(volumes));
	expect(build).toBe(".");
	expect(environment).toEqual({
		SKEIN_SECRET: expect.stringMatching(/^\$\{SKEIN_SECRET:\?/),
		// The name of the service.
		SKEIN_DISCOVERY_DNS: "skein:7420",
		SKEIN_ACTORS_STORE: `file:${mounts["actor-states"]}`,
		SKEIN_DURABLE_STORE: `file:${mounts["workflow-runs"]}`,
	});
});

/** Listens as systemd does, and prints each message on a line. */
const LISTENER = `
import socket, sys
listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
listener.bind(sys.argv[1])
print("listening", flush=True)
while True: print(" ".join(listener.recv(4096).decode().split("\\n")), flush=True)
`;

it("the unit for systemd keeps the node running when a child process is killed for lack of memory", () => {
	expect(read("skein.service")).toMatch(/^OOMPolicy=continue$/m);
});

it("the settings for systemd do not override the stores of the configuration file", () => {
	expect(read("skein.env")).not.toMatch(/^\w+_STORE=/m);
});

it("the unit for systemd starts a node that reports its status, and reloads its configuration", async (context) => {
	if (!canRun) context.skip("needs network namespaces, so root and iproute2");
	const verified = await runCommand("systemd-analyze", ["verify", deployed("skein.service")]);
	expect(verified).toMatchObject({ code: 0, stderr: "" });
	const unit = new Map(
		[...read("skein.service").matchAll(/^(\w+)=(.*)$/gm)].map(([, key = "", value = ""]) => [key, value]),
	);
	expect([unit.get("Type"), unit.get("NotifyAccess")]).toEqual(["notify", "all"]);

	const socket = join(folder, "notify");
	const manager = spawn("python3", ["-c", LISTENER, socket], { stdio: ["ignore", "pipe", "inherit"] });
	onTestFinished(async () => {
		manager.kill("SIGKILL");
		await once(manager, "exit");
	});
	const received: string[] = [];
	createInterface(manager.stdout).on("line", (line) => {
		// With this, systemd-notify waits until its message was read.
		if (line !== "BARRIER=1") received.push(line);
	});
	await expect.poll(() => received, { timeout: 30_000 }).toEqual(["listening"]);

	const [host] = makeMachines();
	const written = [...read("skein.env").matchAll(/^(\w+)=(.*)$/gm)].map(([, key, value]) => [key, value]);
	const env = { ...process.env, ...Object.fromEntries(written), SKEIN_SECRET: SECRET, NOTIFY_SOCKET: socket };
	// The machine's own Node.js may be another one than that of the tests.
	const [program, args] = host!.command(
		...unit.get("ExecStart")!.replace("/usr/bin/node", process.execPath).split(" "),
	);
	const node = spawn(program, args, {
		cwd: image.folder,
		env: { ...env, WATCHDOG_USEC: "1000000" },
		stdio: ["ignore", "ignore", "inherit"],
	});
	onTestFinished(() => void node.kill("SIGKILL"));
	const runs = expect.stringMatching(/^READY=1 STATUS=node \S+ runs and listens on tcp:\/\/10\.77\.0\.1:7420$/);
	const about = (): string[] => received.filter((line) => line !== "WATCHDOG=1");
	await expect.poll(about, { timeout: 60_000 }).toEqual(["listening", runs]);
	const alive = (): number => received.length - about().length;
	await expect.poll(alive, { timeout: 30_000 }).toBeGreaterThan(1);

	const [kill, ...signal] = unit.get("ExecReload")!.replace("$MAINPID", String(node.pid)).split(" ");
	expect(await runCommand(kill!, signal)).toMatchObject({ code: 0 });
	await expect.poll(about, { timeout: 30_000 }).toEqual(["listening", runs, "RELOADING=1", runs]);
	node.kill("SIGTERM");
	expect(await once(node, "exit")).toEqual([0, null]);
	await expect.poll(() => about().at(-1), { timeout: 30_000 }).toBe("STOPPING=1");
});
