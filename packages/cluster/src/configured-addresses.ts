/** Dials the configured addresses, and looks for nodes on the configured networks, for as long as the node runs. */
import { type Link, withoutLogin } from "@skein/kernel";
import type { KnownAddress } from "./cluster-table.js";
import type { MembershipOptions } from "./membership-contract.js";
import { Network, Seed } from "./seed.js";

export interface AddressesOptions
	extends Pick<MembershipOptions, "seeds" | "networks" | "discover" | "dial" | "clock" | "random"> {
	readonly onLink: (link: Link) => void;
	readonly onAttempt: () => void;
	readonly onRefused: (uri: string, reason: string) => void;
	/** Whether this node can do without links to the seeds at present. */
	readonly mayRest: () => boolean;
	/** Whether there is a link to the node with this address. */
	readonly isLinked: (address: string) => boolean;
}

export class ConfiguredAddresses {
	readonly #options: AddressesOptions;
	#seeds: readonly Seed[] = [];
	#networks: readonly Network[] = [];

	constructor(options: AddressesOptions) {
		this.#options = options;
	}

	/** Resolves when each address, and each node that was found on a network, was tried once. */
	async open(): Promise<void> {
		const { seeds, networks = [], discover, mayRest, isLinked, onRefused, ...common } = this.#options;
		const of = (uri: string) => ({
			...common,
			uri,
			onRefused: (reason: string) => onRefused(withoutLogin(uri), reason),
		});
		this.#seeds = seeds.map((uri) => new Seed({ ...of(uri), mayRest }));
		if (discover !== undefined) this.#networks = networks.map((uri) => new Network({ ...of(uri), discover, isLinked }));
		await Promise.all([...this.#seeds.map(({ attempt }) => attempt), ...this.#networks.map((one) => one.firstAttempt)]);
	}

	known(): readonly KnownAddress[] {
		return [...this.#seeds, ...this.#networks].map(({ uri, fate }) => ({ uri: withoutLogin(uri), ...fate }));
	}

	/** The addresses without a link, each with the reason. Networks count only if there is no link at all. */
	missing(isAlone: boolean): readonly { uri: string; error: unknown }[] {
		const seeds = this.#seeds.filter((seed) => seed.fate.state !== "met" && !seed.isResting);
		return [...seeds, ...(isAlone ? this.#networks : [])].map(({ uri, lastError }) => ({
			uri: withoutLogin(uri),
			error: lastError,
		}));
	}

	unreached(): readonly { uri: string; error: unknown }[] {
		return [
			...this.#seeds.filter(({ isUnreached }) => isUnreached),
			...this.#networks.flatMap((one) => one.unreached()),
		]
			.filter(({ uri }) => !this.#options.isLinked(uri))
			.map(({ uri, lastError }) => ({ uri: withoutLogin(uri), error: lastError }));
	}

	close(): void {
		for (const one of [...this.#seeds, ...this.#networks]) one.close();
	}
}
