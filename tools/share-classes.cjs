"use strict";
// @ts-check
/**
 * Makes `instanceof` true for values of Skein in a realm that has its own classes of the language, such as the one that
 * Jest gives each test file. Otherwise an error of a call would be no `Error` there, and a date no `Date`.
 */
const CLASSES = [
	...["Object", "Array", "Date", "RegExp", "Map", "Set", "Promise"],
	...["Error", "AggregateError", "EvalError", "RangeError", "ReferenceError", "SyntaxError", "TypeError", "URIError"],
];

/** @param {any} outside the global object of the realm in which Skein runs */
module.exports = (outside) => {
	const isInstance = Function.prototype[Symbol.hasInstance];
	const inside = /** @type {any} */ (globalThis);
	const temporal = Object.getOwnPropertyNames(inside.Temporal ?? {}).filter((name) => name !== "Now");
	const pairs = [
		...CLASSES.map((name) => [inside[name], outside[name]]),
		...temporal.map((name) => [inside.Temporal[name], outside.Temporal?.[name]]),
	];
	for (const [own, other] of pairs) {
		if (own === other || Object.hasOwn(own, Symbol.hasInstance)) continue;
		Object.defineProperty(own, Symbol.hasInstance, {
			/** @this {unknown} @param {unknown} value */
			value(value) {
				// Subclasses inherit this method.
				return isInstance.call(this, value) || (this === own && isInstance.call(other, value));
			},
		});
	}
};
