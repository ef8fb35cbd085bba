/** The actors of `actor-slow-store.test.ts`. They save, log, tell, broadcast, subscribe and set reminders. */
import {
	type ActorRef,
	actor,
	actorLog,
	actorOf,
	actorState,
	currentActor,
	type Topic,
	tell,
	topic,
} from "../src/index.js";
import { sleep } from "./virtual-sleep.js";

/** The keys of the alarms whose reminder has finished. */
export const rung: Set<string> = new Set();

export class Ledger {
	readonly saved = actorState<number[]>([]);
	readonly unsaved = actorState<number[]>([]);
	readonly logged = actorLog((items: number[], item: number) => [...items, item], []);
	save(item: number): Promise<void> {
		return this.saved.update((items) => [...items, item]);
	}
	log(item: number): Promise<void> {
		return this.logged.add(item);
	}
	note(item: number): void {
		this.unsaved.value.push(item);
		currentActor().broadcast(item);
	}
	read(): Record<"save" | "log" | "note", number[]> {
		return { save: this.saved.value, log: this.logged.value, note: this.unsaved.value };
	}
}
actor(Ledger, { id: "slow-store/Ledger", module: import.meta.url });

class IdleLedger extends Ledger {
	[Symbol.asyncDispose](): Promise<void> {
		return this.unsaved.save();
	}
}
actor(IdleLedger, { id: "slow-store/IdleLedger", module: import.meta.url, idleTimeout: "1s" });

/** Every other one is often deactivated. */
export const ledgerAt = (at: number): ActorRef<Ledger> => actorOf(at % 2 === 0 ? Ledger : IdleLedger, String(at));

export class Relay {
	note(at: number, item: number): void {
		tell(ledgerAt(at)).note(item);
	}
}
actor(Relay, { id: "slow-store/Relay", module: import.meta.url, idleTimeout: "1s" });

export const items: Topic<number> = topic<number>("slow-store/items");

export class Subscriber {
	readonly received = actorState<number[]>([]);
	readonly #items = items.subscribe();
	constructor() {
		void this.#follow();
	}
	async #follow(): Promise<void> {
		for await (const item of this.#items) this.received.value.push(item);
	}
	async read(): Promise<number[]> {
		await this.#items.ready;
		return this.received.value;
	}
}
actor(Subscriber, { id: "slow-store/Subscriber", module: import.meta.url, idleTimeout: 0 });

export class Alarm {
	async set(delay: number): Promise<void> {
		await currentActor<Alarm>().remind("ring", delay);
	}
	async ring(): Promise<void> {
		await sleep(500);
		rung.add(currentActor().key!);
	}
}
actor(Alarm, { id: "slow-store/Alarm", module: import.meta.url });
