/** The program of Temporal, which starts its server and its worker. Usage: `node temporal.js FOLDER PORT CONCURRENCY` */
import { startTemporal } from "../peers/temporal.js";
import { serveTurns } from "./serve-turns.js";

const [directory, port, concurrency] = process.argv.slice(2);
const call = await startTemporal(directory!, Number(port), Number(concurrency));
serveTurns((_steps, value) => call(value));
