/**
 * The number of other calls decides whether a node passes a request's rules about them, and how well it meets the
 * preferences. These scores go from 0 to 100, exactly as in Kubernetes. They are separate from the node scores because
 * they can be computed only after all nodes that fit are known.
 *
 * `counts` has one number for each term: the calls in the node's domain, or -1 if the node does not have the label.
 */
import type { Refusal } from "../filter/node-filter.js";
import type { Topology } from "./topology.js";
import type { DomainTally } from "./topology-tally.js";

export type Counts = Readonly<ArrayLike<number>>;

export function passesRules(topology: Topology, tallies: readonly DomainTally[], counts: Counts): boolean {
	const { spread, near, apart } = topology;
	for (let index = 0; index < spread.length; index += 1) {
		const { term, maxSkew, self, minDomains } = spread[index]!;
		const count = counts[term]!;
		if (count < 0 || count + self - tallies[term]!.min(minDomains) > maxSkew) return false;
	}
	for (let index = 0; index < apart.length; index += 1) if (counts[apart[index]!.term]! > 0) return false;
	if (near === undefined) return true;
	const { terms, self } = near;
	let together = true;
	for (let index = 0; index < terms.length; index += 1) {
		const count = counts[terms[index]!]!;
		if (count < 0) return false;
		if (count === 0) together = false;
	}
	return together || (self && isFirst(terms, tallies));
}

/** Whether none of the calls that this one must be near runs anywhere. */
function isFirst(terms: readonly number[], tallies: readonly DomainTally[]): boolean {
	for (let index = 0; index < terms.length; index += 1) if (tallies[terms[index]!]!.total > 0) return false;
	return true;
}

/** A node that does not have a label which a rule needs can never pass. */
export function lacksLabel({ spread, near }: Topology, counts: Counts): boolean {
	return spread.some(({ term }) => counts[term]! < 0) || (near?.terms.some((term) => counts[term]! < 0) ?? false);
}

/** Lists every rule that the node fails. The result is empty if it passes. */
export function explainRules(
	topology: Topology,
	tallies: readonly DomainTally[],
	counts: Counts,
): (Refusal & { readonly rule: string })[] {
	const { terms, spread, near, apart } = topology;
	const refusals: (Refusal & { readonly rule: string })[] = [];
	const refuse = (rule: string, message: string, phrase: string, remedy: string): void => {
		refusals.push({ rule, message, phrase, remedy, mayChange: true });
	};
	const lacks = (rule: string, key: string): void => {
		const [message, phrase] = [`lacks the label ${key}`, `lack the label ${key}`];
		refusals.push({ rule, message, phrase, remedy: `label nodes with ${key}`, mayChange: false });
	};
	for (const { term, maxSkew, self, minDomains } of spread) {
		const { key } = terms[term]!;
		const count = counts[term]!;
		const min = tallies[term]!.min(minDomains);
		if (count < 0) lacks("topologySpread", key);
		else if (count + self - min > maxSkew) {
			const skew = `${count + self} calls in its ${key}, ${min} in the emptiest, maxSkew ${maxSkew}`;
			const phrase = `would break the spread over ${key} (maxSkew ${maxSkew})`;
			refuse("topologySpread", `would have ${skew}`, phrase, `raise maxSkew over ${key} to ${count + self - min}`);
		}
	}
	if (near !== undefined && !passesRules({ ...topology, spread: [], apart: [] }, tallies, counts)) {
		const missing = near.terms.find((term) => counts[term]! < 0);
		if (missing !== undefined) lacks("callAffinity", terms[missing]!.key);
		else {
			const away = near.terms.find((term) => counts[term] === 0) ?? near.terms[0]!;
			const text = `no call of ${near.text} in`;
			const { key } = terms[away]!;
			refuse("callAffinity", `has ${text} its ${key}`, `have ${text} their ${key}`, `run a call of ${near.text} first`);
		}
	}
	for (const { term, text } of apart) {
		if (!(counts[term]! > 0)) continue;
		const { key } = terms[term]!;
		const what = text === "" ? "a call with anti-affinity to this one" : `a call of ${text}`;
		refuse("callAntiAffinity", `has ${what} in its ${key}`, `have ${what} in their ${key}`, `wait for ${what} to end`);
	}
	return refusals;
}

/** Returns the weight of one call in a domain. With more domains, one call more in one of them matters more. */
export function domainWeight(domains: number): number {
	return Math.log(domains + 2);
}

/** The result is true if the node does not have a label that a preference needs. It then gets no score. */
export function isUnrated({ evenly }: Topology, counts: Counts): boolean {
	for (let index = 0; index < evenly.length; index += 1) if (counts[evenly[index]!.term]! < 0) return true;
	return false;
}

/** How crowded a rated node is. Less is better. @param weights one weight for each entry of `evenly` */
export function crowding({ evenly }: Topology, weights: Counts, counts: Counts): number {
	let sum = 0;
	for (let index = 0; index < evenly.length; index += 1) {
		const { term, maxSkew } = evenly[index]!;
		sum += counts[term]! * weights[index]! + (maxSkew - 1);
	}
	return Math.round(sum);
}

/** The least crowded of all rated nodes gets the highest score. */
export function scaleCrowding(raw: number, min: number, max: number): number {
	return max === 0 ? 100 : Math.floor((100 * (max + min - raw)) / max);
}

export function liking({ liked }: Topology, counts: Counts): number {
	let sum = 0;
	for (let index = 0; index < liked.length; index += 1) {
		const { term, weight } = liked[index]!;
		const count = counts[term]!;
		if (count > 0) sum += weight * count;
	}
	return sum;
}

export function scaleLiking(raw: number, min: number, max: number): number {
	return max === min ? 0 : Math.trunc((100 * (raw - min)) / (max - min));
}
