/** A vitest pool that runs each file in a network namespace of its own. That has the address 10.78.0.1, and no way out. */
import { ForksPoolWorker, type PoolRunnerInitializer } from "vitest/node";

const STEPS = [
	"ip link set lo up",
	"ip link add eth0 type veth peer name eth1",
	"ip addr add 10.78.0.1/24 dev eth0",
	"ip link set eth1 up",
	"ip link set eth0 up",
	"ip route add default dev eth0",
	'exec "$@"',
];

export const ownNetwork: PoolRunnerInitializer = {
	name: "own-network",
	createPoolWorker: (options) => new NamespaceWorker(options),
};

class NamespaceWorker extends ForksPoolWorker {
	override start(): Promise<void> {
		const node = process.execPath;
		const user = process.geteuid!() === 0 ? [] : ["--map-root-user"];
		this.execArgv = [...user, "--net", "sh", "-c", STEPS.join(" && "), "sh", node, ...this.execArgv];
		// vitest has no option for the program that it forks.
		process.execPath = "unshare";
		try {
			return super.start();
		} finally {
			process.execPath = node;
		}
	}
}
