/** Tests that a function or a method can return a thenable, such as a query of knex or drizzle, which runs at each call of `then`. */
import { expect, it } from "vitest";
import { userProject } from "../../support/user-project.js";

const APP = `import { actor, currentTask, distributed, spawnActor, spawnFn } from "skein";
const queries = [];
const query = (name) => ({ then: (resolve) => resolve(Promise.resolve(queries.push(name))) });
export const taskOf = distributed(() => ({ then: (resolve) => resolve(Promise.resolve(currentTask().function)) }));
export const broken = distributed(() => ({ then() { throw new Error("already executed"); } }));
export const strict = distributed(() => ({ get then() { throw new Error("no such field"); } }));
export class Orders {
	insert(name) { return query(name); }
	beside(name) { return query(name); }
	all() { return queries; }
}
actor(Orders, { reentrant: ["beside"] });
const orders = await spawnActor(Orders);
await orders.insert("one");
await orders.beside("two");
const failures = await Promise.all([broken, strict].map((fn) => spawnFn(fn).then(String, String)));
console.log(JSON.stringify([await orders.all(), await spawnFn(taskOf), ...failures]));
`;

it("a thenable runs once, inside its task, and what it throws fails the call", { timeout: 60_000 }, async () => {
	using project = userProject({ "app.js": APP });
	const { stdout, stderr } = await project.node("--import", "skein/register", "app.js");
	expect(stderr).toBe("");
	expect(JSON.parse(stdout)).toEqual([
		["one", "two"],
		expect.stringMatching(/\/taskOf$/),
		"Error: already executed",
		"Error: no such field",
	]);
});
