/** The gateway's JSON rules, for commands and pages. This entry loads no server. */
export { parseUntypedJson } from "./json/parse-json.js";
export { inJson } from "./json/write-json.js";
