import { distributed, sendable, spawnFn } from "skein";

class Money {
	cents: number;
	constructor(cents: number) {
		this.cents = cents;
	}
	times(factor: number): Money {
		return new Money(this.cents * factor);
	}
}
sendable(Money); // instances travel with their own fields

// Its state is private, so it says what to send.
sendable(URLSearchParams, { write: (query) => query.toString(), read: (text) => new URLSearchParams(text) });

export const total = distributed((price: Money, query: URLSearchParams) => price.times(Number(query.get("count"))));

console.log(await spawnFn(total, new Money(250), new URLSearchParams("count=3"))); // Money { cents: 750 }
