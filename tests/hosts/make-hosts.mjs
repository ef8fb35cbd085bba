// @ts-check
/**
 * Makes hosts in network namespaces of this machine, which only root can do. A switch joins them, and there is no way out. They must be removed
 * at the end, when their processes have ended.
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";

/**
 * @typedef {object} Host
 * @property {string} address such as `10.77.0.1`
 * @property {(...command: string[]) => [string, string[]]} command the program and its arguments that run a command on the host
 * @property {(side: number) => void} moveTo afterwards the host reaches only those on this side of a partition: 0, where all begin, 1 or 2
 */

const SIDES = 3;

/** Whether this process may make them. */
export function canMakeHosts() {
	try {
		makeHosts(0).remove();
		return true;
	} catch {
		return false;
	}
}

/**
 * @param {number} count
 * @param {string} [name] leads to all hosts on each of them
 * @returns {{ hosts: readonly Host[], remove: () => void }}
 */
export function makeHosts(count, name) {
	const prefix = `skein-${process.pid}-${made++}`;
	const center = `${prefix}-switch`;
	const numbers = Array.from({ length: count }, (_, at) => at + 1);
	const nameOf = (/** @type {number} */ number) => `${prefix}-${number}`;
	const addressOf = (/** @type {number} */ number) => `10.77.0.${number}`;
	const remove = () => {
		for (const one of [center, ...numbers.map(nameOf)]) {
			rmSync(`/etc/netns/${one}`, { recursive: true, force: true });
			try {
				ip(`netns del ${one}`);
			} catch {
				// It was not made.
			}
		}
	};
	try {
		ip(`netns add ${center}`);
		for (let side = 0; side < SIDES; side += 1) {
			ip(`-n ${center} link add side${side} type bridge`);
			ip(`-n ${center} link set side${side} up`);
		}
		for (const number of numbers) {
			const host = nameOf(number);
			ip(`netns add ${host}`);
			ip(`-n ${host} link set lo up`);
			ip(`-n ${host} link add eth0 type veth peer name port${number} netns ${center}`);
			ip(`-n ${host} addr add ${addressOf(number)}/24 dev eth0`);
			ip(`-n ${host} link set eth0 up`);
			ip(`-n ${center} link set port${number} master side0 up`);
			if (name === undefined) continue;
			// `ip netns exec` puts this file in the place of /etc/hosts.
			mkdirSync(`/etc/netns/${host}`, { recursive: true });
			const lines = ["127.0.0.1 localhost", ...numbers.map((one) => `${addressOf(one)} ${name}`)];
			writeFileSync(`/etc/netns/${host}/hosts`, `${lines.join("\n")}\n`);
		}
	} catch (error) {
		remove();
		throw error;
	}
	return {
		hosts: numbers.map((number) => ({
			address: addressOf(number),
			command: (...command) => ["ip", ["netns", "exec", nameOf(number), ...command]],
			moveTo: (side) => ip(`-n ${center} link set port${number} master side${side}`),
		})),
		remove,
	};
}

let made = 0;

const ip = (/** @type {string} */ line) => execFileSync("ip", line.split(" "), { stdio: ["ignore", "ignore", "pipe"] });
