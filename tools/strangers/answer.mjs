// @ts-check
/** The function that the client calls while strangers connect. */
import { distributed } from "skein";

export const answer = distributed(
	{ id: "strangers/answer", module: import.meta.url },
	/** @param {number} request */ (request) => request,
);
