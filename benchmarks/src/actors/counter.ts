/** The actor of the benchmarks. Thousands of them are created and called. */
import { actor } from "skein";

export class Counter {
	#count = 0;
	/** Returns 3, whatever was added before. */
	add(a: number, b: number): number {
		this.#count += a + b;
		return a + b;
	}
}
actor(Counter, { id: "skein-benchmarks/Counter", module: import.meta.url });
