/** Makes the elements of the page. Text always becomes a text node, and never HTML. Styles are set through the DOM. */

const SVG = "http://www.w3.org/2000/svg";
const SHAPES = {
	running: "M2.5 1.5 10.5 6 2.5 10.5Z",
	waiting: "M6 2a4 4 0 1 0 .01 0Z",
	ok: "M2 6.5 4.8 9.2 10 3.2",
	threw: "M2.5 2.5 9.5 9.5M9.5 2.5 2.5 9.5",
	cancelled: "M2 6H10",
	lost: "M6 1.2 10.8 6 6 10.8 1.2 6Z",
	busy: "M6 1 11.5 11H.5Z",
	degraded: "M6 1 11.5 11H.5Z",
	draining: "M2 6H10",
	ready: "M6 2a4 4 0 1 0 .01 0Z",
	live: "M6 2a4 4 0 1 0 .01 0Z",
};
const FULL = new Set(["running", "busy", "degraded", "ready", "live"]);

export const byId = (id) => document.getElementById(id);

/** Sets attributes by their names. Names with `on…` are listeners, and `--…` and `width` are styles. */
function build(element, attributes, children) {
	for (const [name, value] of Object.entries(attributes)) {
		if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
		else if (name.startsWith("--") || name === "width") element.style.setProperty(name, value);
		else if (value !== undefined) element.setAttribute(name, value);
	}
	element.append(...present(children));
	return element;
}

const present = (children) => children.flat(Infinity).filter((child) => child !== undefined && child !== false);

export const html = (name, attributes = {}, ...children) => build(document.createElement(name), attributes, children);
export const drawing = (name, attributes = {}, ...children) =>
	build(document.createElementNS(SVG, name), attributes, children);

/** Each state has its own shape, so that nobody needs to see colours to recognise it. */
export const glyph = (state) =>
	drawing(
		"svg",
		{ class: `glyph ${state}${FULL.has(state) ? " full" : ""}`, viewBox: "0 0 12 12", "aria-hidden": "true" },
		drawing("path", { d: SHAPES[state] }),
	);

export const show = (element, ...children) => element.replaceChildren(...present(children));

/** Like `show`, but what has not changed stays, with its focus, its selected text and where people have scrolled to. */
export function update(element, ...children) {
	const old = [...element.childNodes];
	const fresh = present(children).map((child) => (typeof child === "string" ? document.createTextNode(child) : child));
	for (const [at, child] of fresh.entries()) {
		if (old[at] === undefined) element.append(child);
		else if (!old[at].isEqualNode(child)) old[at].replaceWith(child);
	}
	for (const child of old.slice(fresh.length)) child.remove();
}

/**
 * Gives `parent` one element for each item, in the same order. An item keeps its element, which is replaced only if its
 * content has changed. So the focus and selected text are not lost.
 */
export function keep(parent, items, keyOf, draw) {
	const old = new Map([...parent.children].map((element) => [element.dataset.key, element]));
	let place = parent.firstElementChild;
	for (const item of items) {
		const key = keyOf(item);
		const fresh = draw(item);
		fresh.dataset.key = key;
		let element = old.get(key);
		old.delete(key);
		if (element === undefined) element = fresh;
		else if (!element.isEqualNode(fresh)) {
			const hadFocus = element === document.activeElement;
			if (place === element) place = fresh;
			element.replaceWith(fresh);
			element = fresh;
			if (hadFocus) element.focus({ preventScroll: true });
		}
		if (element === place) place = place.nextElementSibling;
		else parent.insertBefore(element, place);
	}
	for (const element of old.values()) element.remove();
}

const two = (value) => String(value).padStart(2, "0");
export const clock = (date) => [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(":");
/** Returns the last part of an id such as `my-app/countWords`. */
export const nameOf = (id) => id.slice(id.lastIndexOf("/") + 1);
export const whole = (value) => Math.round(value).toLocaleString("en");

export const plural = (count, one) => `${whole(count)} ${count === 1 ? one : `${one}s`}`;

/** Cells of tables. */
export const words = (text, className = "") => html("td", { class: `cut ${className}`, title: text }, text);
export const number = (value, className = "") => html("td", { class: `num ${className}` }, value);

export function time(milliseconds) {
	if (milliseconds < 1) return milliseconds > 0 ? "<1ms" : "0";
	if (milliseconds < 999.5) return `${Math.round(milliseconds)}ms`;
	if (milliseconds < 59_950) return `${(milliseconds / 1000).toFixed(1)}s`;
	const seconds = Math.round(milliseconds / 1000);
	if (seconds < 3600) return `${Math.floor(seconds / 60)}m${two(seconds % 60)}s`;
	return `${Math.floor(seconds / 3600)}h${two(Math.floor(seconds / 60) % 60)}m`;
}

export function size(bytes) {
	const step = Math.min(4, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
	const amount = bytes / 1024 ** step;
	return `${step > 0 && amount < 10 ? amount.toFixed(1) : Math.round(amount)} ${["B", "KiB", "MiB", "GiB", "TiB"][step]}`;
}

/** Asks the node to change something. Returns its response, or the error as `problem`. */
export async function send(path, words) {
	const response = await fetch(`${path}?${new URLSearchParams(words)}`, { method: "POST" }).catch(() => undefined);
	if (response?.ok) return (await response.json()) ?? {};
	return { problem: (await response?.text()) ?? "The node is not responding." };
}
