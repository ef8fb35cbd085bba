/**
 * The table of settings, except those of capabilities. A row has the type, the default, the limits and the flag of a setting, and
 * the comment above it says what it means. Everything else comes from it: the type of the configuration, variables, flags,
 * messages and docs/SETTINGS.md.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { type DistributedOptions, defaultStreamWindow, isRecord, LOG_LEVELS } from "@skein/kernel";
import type { TenantOptions } from "@skein/scheduler";
import {
	addresses,
	anchorFile,
	bytes,
	capabilityTable,
	checkPath,
	choice,
	data,
	duration,
	names,
	path,
	paths,
	records,
	refined,
	type Table,
	text,
	textMap,
	texts,
	value,
	whole,
	yesNo,
} from "@skein/settings";
import { defaultLinkLimits } from "@skein/transport";
import type { AccessRule } from "../access/access-rule.js";
import type { ServiceOf } from "../service/node-service.js";
import {
	amounts,
	checkDnsNames,
	checkSeeds,
	gpuDevices,
	isService,
	listenAddress,
	notEmpty,
	parseTaints,
	secrets,
	subject,
	warnOfOptions,
} from "./checked-values.js";

const MAX_UINT32 = 0xffff_ffff;

export const clusterTable = {
	/** Nodes of clusters with different names do not connect, even if they have the same secret. Default "skein". */
	name: notEmpty(text()),
	/**
	 * Split-brain resolution: which side of a network partition keeps running what must be unique, such as keyed
	 * actors. The other side stops its own until the partition heals. All nodes and programs need the same rules. Default:
	 * `keep-majority`, except that in a two-node cluster both nodes keep running.
	 */
	split: {
		/**
		 * Which side survives. `keep-majority`: the side with more nodes; in a tie, the side with the first node name.
		 * `static-quorum`: the side with at least `quorum` nodes. `keep-oldest`: the side with the oldest node. `down-all`:
		 * neither. `lease-majority`: the side that acquires a lease on the `lease` server; the larger side tries first.
		 * `keep-all`: both, and when the partition heals, one of any two actors with the same key is stopped.
		 */
		strategy: choice(["keep-majority", "static-quorum", "keep-oldest", "down-all", "lease-majority", "keep-all"]),
		/** The server for `lease-majority`: `nats://host:port`, with JetStream. It uses the credentials in `nats`. */
		lease: text(),
		/** The quorum for `static-quorum`: more than half of the maximum number of nodes. */
		quorum: whole(),
		/** Counts only nodes whose `role` label has this value. Default: all nodes. */
		role: text(),
		/** For `keep-oldest`: whether the oldest node gives up when it alone is cut off from two or more others. Default true. */
		downIfAlone: yesNo(),
	},
};

export const logTable = {
	/** With `json`, the node prints JSON lines with the level, the task and its trace. With `text`, output is unchanged. Default `"text"`. */
	form: choice(["text", "json"], { default: "text", variable: "SKEIN_LOGS" }),
	/** Lines below this level are dropped. Default `"debug"`. */
	level: choice(LOG_LEVELS, { default: "debug" }),
	/** A file to which the lines are written as JSON. */
	file: path(),
	/** Rotates the file when it reaches `size`, and retains `keep` older files: `skein.log.1`, `skein.log.2` and so on. */
	rotate: {
		/** The size at which the file is rotated. Default 50 MiB. */
		size: bytes({ default: "50Mi" }),
		/** How many rotated files are retained. Default 5. */
		keep: whole({ default: 5 }),
	},
};

export const ownTable = {
	/** Modules with the functions that the node serves. Paths are relative to the configuration file. */
	entry: paths({ flag: ["entry", "module with the functions to serve; repeatable"] }),
	/**
	 * Where this node listens: `memory://`, `unix:///path.sock`, `tcp://host:port`, `nats://host:port`. Default
	 * `memory://`, which does not listen. Nodes on one NATS server find each other there.
	 */
	transport: refined(
		text({ flag: ["transport", "where to listen: unix:///path.sock, tcp://host:port, nats://host:port, memory://"] }),
		listenAddress,
	),
	/**
	 * A shared secret of at least 16 characters. With it, TCP links are encrypted and mutually authenticated. Prefer to set
	 * it in the environment, as `SKEIN_SECRET`.
	 *
	 * To rotate it, set a list: new links use the first entry, and all entries are accepted. `undefined` entries are
	 * ignored.
	 */
	secret: secrets,
	/**
	 * PEM files for mutual TLS, reloaded when they change. With them, TCP links are encrypted, and each side is identified
	 * by the URI or DNS name in its certificate. They are used even if `secret` is set. `skein certs` creates them.
	 */
	tls: {
		/** The certificate authority (CA) to trust. */
		ca: path(),
		/** This node's certificate. */
		cert: path(),
		/** The certificate's private key. */
		key: path(),
		/**
		 * Names, serial numbers and fingerprints of revoked certificates. `file:path` reads them from a file, one per line.
		 * When a certificate is added to that file, its links are closed within 5 s.
		 */
		revoked: texts({ anchor: (all, anchor) => all.map((one) => anchorFile(one, anchor)) }),
	},
	/**
	 * Access rules for this node. Without rules, every peer that can connect may do everything. With rules, a peer may do
	 * only what a rule allows. The rules do not apply to links over Unix sockets or in memory.
	 */
	access: records<AccessRule>(),
	/** Allows listening on an address that other machines can reach without a secret, so that peers are not authenticated. Default false. */
	insecure: yesNo({
		default: false,
		flag: ["insecure", "allow unauthenticated addresses that other machines can reach"],
	}),
	/** How this node finds other nodes. */
	discovery: {
		/** Seed addresses: nodes that this node stays connected to. The address of a NATS server stands for all nodes on it. */
		static: refined(
			addresses({
				default: [],
				flag: ["seed", "address of another node; repeatable; default: from the configuration"],
			}),
			checkSeeds,
		),
		/**
		 * DNS names that resolve to nodes, refreshed every 30 s. `host:port` uses all addresses of the host, such as those of
		 * a headless Service in Kubernetes. A name without a port uses its SRV records.
		 */
		dns: refined(names(), checkDnsNames),
		/**
		 * Finds the nodes of the same `cluster.name` on the local network, by multicast DNS over IPv4. All need the same `secret`, or
		 * certificates. Default false.
		 */
		lan: yesNo({ default: false }),
		/** How long a call waits for a suitable node while a seed address is not responding. Default 10 s. */
		joinTimeout: duration({ default: "10s" }),
	},
	/** Credentials for a NATS server. A user name and password go in the address. */
	nats: {
		/** The path of a file with the JWT and the seed of a user, as `nsc` writes it (`.creds`). */
		credentials: refined(text(), checkPath),
		/** The path of a file with the seed of an nkey. */
		nkey: refined(text(), checkPath),
		/**
		 * Paths of PEM files. If the server requires TLS, it is used even without these, with the operating system's
		 * certificate authorities.
		 *
		 * For a server that expects the TLS handshake first (`handshake_first`), set `handshakeFirst: true`.
		 */
		tls: {
			/** The certificate authority (CA) to trust. */
			ca: refined(text(), checkPath),
			/** This node's certificate. */
			cert: refined(text(), checkPath),
			/** The certificate's private key. */
			key: refined(text(), checkPath),
			/** Whether the server expects the TLS handshake before it sends anything. Default false. */
			handshakeFirst: yesNo(),
		},
		/**
		 * The prefix of all subjects. Default `skein`, for which an account needs permission to publish and subscribe to
		 * `skein.>`. Nodes with different prefixes do not see each other.
		 */
		prefix: subject,
	},
	/**
	 * The address at which this node serves its health, metrics and dashboard, such as `127.0.0.1:7400`. Port 0 chooses
	 * a free one. An address that other machines can reach needs `tls`. Default: none.
	 */
	control: text({ removes: true }),
	/**
	 * The address at which this node serves `/health`, `/ready` and `/metrics`, such as `0.0.0.0:7401`, and nothing else. It needs
	 * no token and no certificate, so that probes and Prometheus reach it from other machines. Default: none.
	 */
	health: text({ removes: true }),
	/**
	 * Shows the arguments of calls made by this program and its tasks on the dashboard, to everyone who may read tasks.
	 * Arguments can contain secrets, so the default is false.
	 */
	showArguments: yesNo(),
	/** How this node appears to the scheduler, and which calls it admits. */
	node: {
		/** The node's name. Default: host name, process id and random characters. */
		name: notEmpty(text({ flag: ["name", "name of the node; default: host name, process id and random characters"] })),
		/** Labels by which calls select nodes, such as `zone: "eu-1"`. */
		labels: textMap({ default: {}, flag: ["label", "key=value; repeatable"] }),
		/** Taints, which keep away calls that do not tolerate them: `"key=value:Effect"`. */
		taints: refined(names({ default: [], flag: ["taint", "key=value:Effect; repeatable"] }), parseTaints),
		/**
		 * The node's capacity: `cpu`, `memory`, `gpu` and custom resources. Default: the cores and memory of this machine, or
		 * the container's limits.
		 */
		resources: amounts,
		/**
		 * The node's GPUs, at most 1,000. Needed if calls request a GPU model or GPU memory. `index` is the device number that
		 * a task gets, by default the position in this list. Without this list the node has `resources.gpu` GPUs of unknown
		 * model and memory.
		 */
		gpus: gpuDevices,
		/** The maximum number of calls that the node admits at once. Default 1,000,000. */
		maxCalls: whole({ default: 1_000_000 }),
		/**
		 * The grace period in which a task must end after its deadline, an abort, or an eviction by a taint or a call of
		 * higher priority. If the task still blocks its thread after that, the thread is replaced, and other calls that had
		 * started in it are lost. A function's `stopGrace` overrides this. Default 10 s.
		 */
		stopGrace: duration({ default: "10s" }),
	},
	/** The worker threads of this node. */
	pool: {
		/**
		 * The number of worker threads, which run functions and actors. With 0, this node only makes calls. Default: the same
		 * as the default of `cpu` in `node.resources`.
		 */
		threads: whole({ flag: ["threads", "worker threads; default: the cores of this machine"] }),
		/**
		 * The maximum number of concurrent tasks in one thread. Tasks that are waiting on Skein (another call, an actor, a
		 * channel, a lock or a sleep) do not count, and neither do messages to actors. Default: 4,096, or fewer for a function
		 * whose tasks keep the thread busy or use a lot of memory.
		 */
		tasks: whole({ min: 1 }),
		/**
		 * Replaces a thread between tasks, for libraries that leak memory. The old thread finishes its calls first, and stays for
		 * the actors that it hosts. Default: threads are not replaced.
		 */
		recycle: {
			/** The number of tasks after which a thread is replaced. Messages to actors do not count. Default: no limit. */
			tasks: whole({ min: 1 }),
			/** A thread is replaced when a task ends and its heap and buffers exceed this size, such as `"1Gi"`. Default: no limit. */
			memory: bytes({ min: 1 }),
		},
		/**
		 * Replaces a thread that native code holds for the whole grace period of an aborted task, even if the native call may
		 * belong to another task. Default: the thread's other calls wait for the native call.
		 */
		replaceBlocked: yesNo(),
		/**
		 * Lets the calls of tasks and actors bypass the main thread when their callee is on the same node. With `false` they are many times
		 * slower, but `skein tasks` lists each of them. Default: true.
		 */
		direct: yesNo(),
		/** The heap limits of each thread. If the process was started with `--max-old-space-size`, that value applies instead, with a warning. */
		resourceLimits: {
			/** The size of the old generation in MiB. Default: chosen by Node.js. */
			maxOldGenerationSizeMb: whole(),
			/** The size of the young generation in MiB. Default: chosen by Node.js, but at most 48. */
			maxYoungGenerationSizeMb: whole(),
		},
	},
	/**
	 * The number of additional nodes in this process, connected over `memory://` and named `node-1`, `node-2`, …. Each has
	 * the resources of `node`, but the GPUs are divided among them. Default 0.
	 */
	localNodes: whole({ default: 0 }),
	/** Limits and timeouts of links, streams and pending calls. */
	limits: {
		/** The maximum frame size, in bytes or as a string such as `"64Mi"`. Default 2 GiB. */
		maxFrame: bytes({ default: defaultLinkLimits.maxFrame, min: 64 * 1024, max: MAX_UINT32 }),
		/** How many calls may wait for a node. Default 1,000,000. */
		maxPending: whole({ default: 1_000_000 }),
		/** The maximum number of calls in flight on one link. Further calls wait. Default 16,384. */
		window: whole({ default: 16_384, min: 1 }),
		/** The flow control window of a stream, in values. Default 1,024. */
		streamItems: whole({ default: defaultStreamWindow.items, min: 1 }),
		/** The flow control window of a stream, in bytes or as a string such as `"4Mi"`. It can be exceeded by one value. Default 1 MiB. */
		streamBytes: bytes({ default: defaultStreamWindow.bytes, min: 1, max: MAX_UINT32 }),
		/** The maximum number of streaming calls that a node runs for one link. Further ones are rejected. Default 1,024. */
		maxStreams: whole({ default: 1_024 }),
		/**
		 * The maximum number of inbound handshakes in progress. Beyond that, the newest replaces the oldest. The same number
		 * of connections may wait to start a handshake, and further ones are rejected. Default 1,024.
		 */
		maxHandshakes: whole({ default: defaultLinkLimits.maxHandshakes, min: 1 }),
		/** How many inbound handshakes start per second when many peers connect. The others wait up to a second. Default 500. */
		handshakesPerSecond: whole({ default: defaultLinkLimits.handshakesPerSecond, min: 1 }),
		/** The timeout for connecting and the handshake. Default 5 s. */
		handshakeTimeout: duration({ default: defaultLinkLimits.handshakeTimeout, min: 1 }),
		/** A partly received frame must complete, or grow by 64 KiB, within this time. Default 5 s. */
		frameTimeout: duration({ default: defaultLinkLimits.frameTimeout, min: 1 }),
		/** A link is pinged after this much silence. Default 2 s. */
		pingInterval: duration({ default: defaultLinkLimits.pingInterval, min: 1 }),
		/** A link is closed after this much silence. Default 10 s. */
		idleTimeout: duration({ default: defaultLinkLimits.idleTimeout }),
		/**
		 * The idle timeout of a link to a busy node, which sends heartbeats although its main thread is blocked. Default 5 m,
		 * and never less than `idleTimeout`.
		 */
		busyTimeout: duration({ default: defaultLinkLimits.busyTimeout }),
		/** How many bytes may be buffered for a peer before backpressure applies. Default 4 MiB. */
		highWaterMark: bytes({ default: defaultLinkLimits.highWaterMark, min: 1 }),
	},
	/**
	 * Tenants by name: each one's fair share when calls are queued here, and its quota, which limits the resources that its
	 * calls hold in total, including on this node.
	 */
	tenants: data<Readonly<Record<string, TenantOptions>>>("an object", isRecord),
	/** Services that the node serves on its main thread, in addition to running functions. Default: Skein's built-in services. */
	services: value<readonly ServiceOf<never>[]>(
		"a list of services, each with name, functions, runsOn, module, start, drain and close",
		(all) => Array.isArray(all) && all.every(isService),
	),
	/**
	 * `AsyncLocalStorage` instances whose values, such as a request id, are propagated from each call to its task. Export
	 * them from a module that both this configuration file and the functions import: threads import this file too, to get
	 * the same instances. All nodes and programs need the same list. A value that cannot be serialized fails the call.
	 */
	context: value<readonly AsyncLocalStorage<unknown>[]>(
		"a list of AsyncLocalStorage instances",
		(all) => Array.isArray(all) && all.every((one) => one instanceof AsyncLocalStorage),
	),
	/** Options for functions, by id. They override the options of the definition, and `place()` overrides them. */
	functions: refined(data<Readonly<Record<string, DistributedOptions>>>("an object", isRecord), warnOfOptions),
};

export const settings: Table = { ...ownTable, cluster: clusterTable, logs: logTable, ...capabilityTable };
