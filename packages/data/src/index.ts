export type { Source } from "./formats/format.js";
