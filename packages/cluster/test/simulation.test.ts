/**
 * A cluster from a seed: nodes meet, one dies, and a partition begins and heals. `npm run simulate` runs it with other
 * numbers. The memberships are the real ones. Links, time and random numbers are simulated. No calls are made.
 */
import { expect, it } from "vitest";
import { SimulatedNodes } from "./simulated-nodes.js";

const numberOf = (name: string, otherwise: number): number =>
	Number(process.env[`SKEIN_TEST_SIMULATE_${name}`] ?? otherwise);
const seed = numberOf("SEED", 1);
const count = numberOf("NODES", 40);
/** The percentage of packets that are lost. */
const loss = numberOf("LOSS", 5);
/** The number of nodes that are cut off from the others. */
const cut = numberOf("CUT", 15);
/** The simulated minutes in which nothing happens. */
const minutes = numberOf("MINUTES", 1);

const seconds = (milliseconds: number): string => `${(milliseconds / 1_000).toFixed(1)} s`;
const tell = (what: string): void => void process.stdout.write(`${what}\n`);

it(`nodes meet, notice a death, and find each other again after a cut (seed ${seed})`, async () => {
	const all = new SimulatedNodes({ seed, loss: loss / 100, pings: true });
	const lost = (): number =>
		all.names().flatMap((name) => all.of(name).events.filter(({ kind }) => kind === "lost")).length;
	const places = () => all.names().map((name) => all.of(name));

	tell(`seed ${seed}: ${count} nodes with one address, ${loss} % of the packets are lost`);
	for (let number = 0; number < count; number += 1) all.start(`node-${number}`, number === 0 ? [] : ["node-0"]);
	tell(`all know each other after ${seconds(await all.until(() => all.isAgreed(), 30_000))}`);

	// After this time, links that no call uses are closed.
	await all.pass(120_000);
	const [sent, pings] = [all.sent, all.pings];
	await all.pass(minutes * 60_000);
	const links = places()
		.map(({ membership }) => membership.peers().length)
		.sort((a, b) => a - b);
	const each = (messages: number): string => (messages / count / minutes / 60).toFixed(2);
	tell(`links of a node: ${links[0]} to ${links.at(-1)}, ${links[count >> 1]} in the median`);
	tell(`a node sends ${each(all.sent - sent)} messages and ${each(all.pings - pings)} pings a second`);
	tell(`nodes wrongly taken for dead in ${minutes + 2} minutes: ${lost()}`);
	expect(lost()).toBe(0);

	all.kill("node-1");
	const noticed = await all.until(() => all.isAgreed(), 60_000);
	tell(`node-1 dies: all know it after ${seconds(noticed)}`);
	expect(noticed).toBeLessThanOrEqual(10_000);
	if (cut === 0) return;

	const isCut = (name: string): boolean => Number(name.slice("node-".length)) > count - 1 - cut;
	const standingsOf = (isBeyond: boolean): string =>
		[...new Set(all.names().map((name) => (isCut(name) === isBeyond ? all.of(name).split.standing : "")))].join("");
	const [smaller, larger] = [cut < count - 1 - cut, cut >= count - 1 - cut];
	all.part((from, to) => isCut(from) === isCut(to));
	// After this time, every node has noticed the cut.
	await all.pass(15_000);
	const decided = await all.until(() => {
		// No node may begin anything unique before the others have ended theirs.
		if (standingsOf(larger).includes("whole")) expect(standingsOf(smaller)).toBe("cut-off");
		return standingsOf(larger) === "whole";
	}, 600_000);
	tell(
		`${cut} nodes are cut off: after ${seconds(15_000 + decided)} the larger part goes on, the smaller one has ended`,
	);
	all.part(() => true);
	const healed = await all.until(
		() => all.isAgreed() && standingsOf(true) + standingsOf(false) === "wholewhole",
		600_000,
	);
	tell(`the network heals: all know each other and take part after ${seconds(healed)}`);
}, 3_600_000);
