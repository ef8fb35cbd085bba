/** Draws the chat. What people write only ever becomes a text node, never HTML. */

const find = (selector) => document.querySelector(selector);
const create = (tag, properties, ...children) => {
	const element = Object.assign(document.createElement(tag), properties);
	element.append(...children);
	return element;
};

/** The elements of the lines, by their ids. */
const shown = new Map();
const pending = new Map();

function createAvatar(name) {
	const hue = [...name].reduce((sum, letter) => (sum * 31 + letter.codePointAt(0)) % 360, 0);
	return create("span", { className: "avatar", ariaHidden: "true", style: `--hue: ${hue}` }, [...name][0]);
}

function createLine(by, note, text) {
	const head = create("div", {}, create("b", {}, by), create("small", {}, note));
	return create("li", {}, createAvatar(by), head, create("p", {}, text));
}

/** Resolves with the name of this tab's user. */
export async function askName() {
	while (!sessionStorage.name) {
		find("dialog").showModal();
		await new Promise((resolve) => find("dialog").addEventListener("close", resolve, { once: true }));
		sessionStorage.name = find("#name").value.trim();
	}
	find("#text").focus();
	return sessionStorage.name;
}

export function showRooms(current) {
	const rooms = new Set(JSON.parse(localStorage.rooms ?? '["lobby", "garden", "kitchen"]')).add(current);
	localStorage.rooms = JSON.stringify([...rooms]);
	for (const room of rooms) {
		const link = { href: `?${new URLSearchParams({ room })}`, ariaCurrent: room === current ? "page" : null };
		find("#rooms").append(create("a", link, `# ${room}`));
	}
	find("h1").textContent = `# ${current}`;
	document.title = `${current} · Skein chat`;
}

export function showStatus(status) {
	find("#status").className = status;
	find("#status").textContent = { open: "Connected", connecting: "Connecting…", closed: "Disconnected" }[status];
}

export function showPeople({ people, node }) {
	find("#people").replaceChildren(...people.map((name) => create("li", {}, createAvatar(name), create("b", {}, name))));
	find("#node").textContent = `This room is an actor on ${node}`;
}

/** Returns true if the line is new. Events and the history may both have it, in any order. */
export function showLine({ id, number, at, by, text, run }) {
	const isNew = !shown.has(id);
	if (isNew) {
		const time = at.toLocaleTimeString([], { timeStyle: "short" });
		const item = createLine(by, run ? `stand-in for a model · ${time}` : time, "");
		Object.assign(item, { value: number, className: run ? "agent" : "", ariaBusy: "true" });
		const before = [...find("#lines").children].findLast(({ value }) => value < number);
		if (before === undefined) find("#lines").prepend(item);
		else before.after(item);
		shown.set(id, item);
		pending.get(id)?.remove();
		pending.delete(id);
	}
	if (text !== "") {
		showPartial({ id }, text);
		shown.get(id).ariaBusy = null;
	}
	return isNew;
}

/** Does nothing once the line is complete. */
export function showPartial({ id }, text) {
	const item = shown.get(id);
	if (item.ariaBusy) item.querySelector("p").textContent = text;
}

/** Shows a line until the room has it. Returns a function that marks it as failed. */
export function showPending(id, text) {
	const item = createLine(sessionStorage.name, "sending…", text);
	pending.set(id, item);
	find("#pending").append(item);
	item.scrollIntoView();
	return (error) => {
		item.querySelector("small").textContent = "not sent";
		showError(error);
	};
}

export function showError(error) {
	find("#error").textContent = error.message;
}

export function onSend(send) {
	find("#compose").addEventListener("submit", (event) => {
		event.preventDefault();
		const text = find("#text").value.trim();
		find("#text").value = "";
		if (text !== "") send(text);
	});
	find("#compose button").disabled = false;
}
