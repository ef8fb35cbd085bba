import { expect, it, onTestFinished, vi } from "vitest";
import { describeActor, registerActor } from "../src/register-actor.js";

it("an id in options that the macro cannot read causes a warning, and the class keeps its id", () => {
	const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
	onTestFinished(() => warn.mockRestore());
	class Cart {}
	class Order {}
	registerActor(Order, { id: "earlier/Order", module: import.meta.url, actor: { id: "earlier/Order" } });
	describeActor(Cart, { id: "earlier/Cart" });
	registerActor(Cart, { id: "shop/Cart", module: import.meta.url });
	expect(warn.mock.calls.map(([message]) => message)).toEqual([
		expect.stringContaining(`shop/Cart does not get the id "earlier/Cart", because Skein's source transform`),
	]);
});
