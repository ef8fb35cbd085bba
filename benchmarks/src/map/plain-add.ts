/** A function that needs no build, so that the same file runs with any release. */
import { distributed } from "skein";

export const add = distributed({ id: "plain/add", module: import.meta.url }, (a: number, b: number): number => a + b);
