/** Stops the actors that are still on a node when the grace period of `skein drain` is over, so that the eviction loses as little as it can. */
import { wait, waitAtMost } from "@skein/kernel";
import { distributed } from "@skein/registry";
import { callAt, currentService, findCurrentTask } from "@skein/runtime/seam";
import { sumUnsaved, UNKNOWN_UNSAVED, type Unsaved } from "./actor-call.js";
import type { Dismissals } from "./dismissals.js";
import type { HostedSessions } from "./host-actor.js";
import type { HasIdentities } from "./identity/identity-calls.js";

interface Host extends HasIdentities {
	readonly hosted: HostedSessions;
	readonly dismissals: Dismissals;
}

/** How long the spawned actors have for their mailboxes and disposers, and then the keyed ones for their saves. */
const STOP_TIMEOUT_MS = 5_000;
const QUERY = { background: true, timeout: 2_000 } as const;
const POLL_MS = 100;

/**
 * Resolves with what supervisors have dropped meanwhile, and the eviction that follows will drop.
 * Releases before 0.4.0 do not have this function.
 */
export const stopForEviction = distributed(
	{ id: "$skein/stopSpawned", module: import.meta.url, service: "actors" },
	async (): Promise<Unsaved> => {
		const { node, clock } = findCurrentTask()!;
		const host = currentService<Host>();
		const { hosted, dismissals } = host;
		const deadline = clock.now() + STOP_TIMEOUT_MS;
		for (const [session, { home = node }] of hosted) dismissals.sessions.set(session, { home, ids: undefined });
		const homes = Array.from(dismissals.sessions, ([name, { home }]) => [name, callAt({ node: home }, QUERY)] as const);
		const collect = async (): Promise<boolean> =>
			(await Promise.all(homes.map(([session, home]) => dismissals.collect(session, home)))).includes(true);
		const ends = Array.from(hosted.keys(), (session) => hosted.dismiss(session));
		await waitAtMost(clock, STOP_TIMEOUT_MS, Promise.all(ends));
		while ((await collect()) && clock.now() < deadline) await wait(clock, POLL_MS);
		const { departures } = host.identities({ node, clock });
		// It fails if a thread dies. The actors of one that does not respond are counted below.
		const saving = departures.saveAll(STOP_TIMEOUT_MS).catch(() => UNKNOWN_UNSAVED);
		const saved = (await waitAtMost(clock, STOP_TIMEOUT_MS + QUERY.timeout, saving)) || { states: 0 };
		let left: Unsaved;
		let reports: number;
		// The tells of an actor that is killed during the count may be in both numbers, so the count is repeated then.
		do {
			reports = dismissals.reports;
			left = await hosted.countLeft(clock);
			await collect();
		} while (dismissals.reports > reports);
		// Actors that stay with changes are in both numbers.
		const ended = { ...saved, states: Math.max(0, saved.states - left.states) };
		return sumUnsaved([left, ended, dismissals.take()]);
	},
);
