/** The small items of the map rows, the work on each, and a contestant that maps all of them again and again. */
import type { Runner } from "../harness/contestant.js";

export interface Shape {
	readonly width: number;
	readonly height: number;
	readonly name: string;
}

export interface Measured {
	readonly name: string;
	readonly area: number;
}

export const shapeAt = (index: number): Shape => ({ width: index, height: 2, name: `shape ${index}` });

/** piscina's threads run this export, too. */
export const measureShape = ({ width, height, name }: Shape): Measured => ({ name, area: width * height });

/** @param mapAll returns one result for each item: a shape's, or twice the number */
export function repeatMap(mapAll: () => PromiseLike<readonly (Measured | number)[]>, count: number): Runner["run"] {
	return async (milliseconds) => {
		const until = performance.now() + milliseconds;
		let done = 0;
		do {
			const results = await mapAll();
			for (let index = 0; index < count; index += 1) {
				const result = results[index];
				if ((typeof result === "object" ? result.area : result) !== 2 * index)
					throw new Error(`a wrong result for item ${index}`);
			}
			done += count;
		} while (performance.now() < until);
		return done;
	};
}
