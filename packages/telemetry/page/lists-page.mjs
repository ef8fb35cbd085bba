/**
 * Draws a table for each kind of thing that exists on the nodes: actors, channels, durable runs, values and files. The node asks the
 * other nodes only while a table is open.
 */
import { files, objects } from "/data-lists.mjs";
import { byId, glyph, html, keep, nameOf, number, plural, send, show, update, whole, words } from "/elements.mjs";
import { drawJournal, linkToRun, STATES, when } from "/journal-panel.mjs";

/** The maximum number of rows in a table. */
const MAX_ROWS = 500;
const byName = new Intl.Collator("en", { numeric: true });

const restarted = (count) => number(whole(count), count > 0 ? "threw" : "soft");

const actorCells = ({ class: name, key, messages, restarts, node, thread, home }) => [
	html("td", { class: "cut", title: name }, nameOf(name)),
	words(key ?? "–", key === undefined ? "soft" : ""),
	number(whole(messages), messages > 1 ? "waiting" : messages === 1 ? "running" : "soft"),
	restarted(restarts),
	words(node),
	number(String(thread), "soft"),
	words(home, "soft"),
];

/** A supervisor is listed on the node that made it, and gets no messages. */
const supervisorCells = ({ strategy, running, children, restarts, node }) => [
	words(`supervisor, ${strategy}`),
	words(`${whole(running)} of ${whole(children)} running`, running < children ? "waiting" : "soft"),
	number("–", "soft"),
	restarted(restarts),
	words(node),
	number("–", "soft"),
	words(node, "soft"),
];

const filled = (share, text) =>
	html(
		"td",
		{},
		html("span", { class: "done" }, html("span", { class: "meter", "--share": `${Math.min(share, 1) * 100}%` }), text),
	);

/** The readers of a broadcast channel are listed below it. */
const readerCells = ({ name, behind, missed, slots }) => [
	words("↳ reader", "soft"),
	words(""),
	filled(behind / slots, `${whole(behind)} behind`),
	number(""),
	number(""),
	number(""),
	number(whole(missed), missed > 0 ? "threw" : "soft"),
	words(name),
];

const channelCells = ({ address, of, waiting, slots, waits = 0, dropped, node, thread, rates }) => [
	words(address),
	words(of, "soft"),
	filled(waiting / slots, `${whole(waiting)}/${whole(slots)}`),
	number(rates.sent),
	number(rates.received),
	number(whole(waits), waits > 0 ? "waiting" : "soft"),
	number(whole(dropped), dropped > 0 ? "threw" : "soft"),
	words(thread === undefined ? node : `${node}, thread ${thread}`),
];

/** Returns whether the node has done it. The error stays on the page until the next change. */
async function changeRun(words) {
	const { problem } = await send("/run", words);
	const alert = placeOf("runs").querySelector("[role=alert]");
	alert.textContent = problem ?? "";
	if (problem !== undefined) alert.scrollIntoView({ block: "nearest" });
	return problem === undefined;
}

const runCells = ({ id, key, function: name, status, since, due, failures, error = "", isParked }) => {
	const mayRetry = status === "failed" || status === "sleeping";
	const change = (how, more) => async () => {
		const fields = more === undefined ? {} : more();
		if (fields === undefined) return;
		await changeRun({ id, how, ...fields });
		await drawList("runs");
	};
	const button = (title, how, more) =>
		html("button", { type: "button", class: "tool", onclick: change(how, more) }, title);
	// Rows move under the pointer, so the dialogs name the run.
	const run = `the run ${key} of ${name}`;
	const confirmed = (question) => () => (confirm(question) ? {} : undefined);
	const askForSignal = () => {
		const name = prompt(`Signal for ${run}. Its name, as passed to waitFor()`);
		const value = name ? prompt("Value: JSON or plain text") : null;
		return value === null ? undefined : { name, value };
	};
	const state = STATES[status] ?? status;
	return [
		html("td", { class: "cut", title: key }, html("a", { href: linkToRun(id) }, key)),
		html("td", { class: "cut", title: name }, nameOf(name)),
		html("td", {}, html("span", { class: "state" }, html("span", { class: `state ${state}` }, glyph(state)), status)),
		number(when(since), "soft"),
		number(due === undefined ? "–" : when(due), "soft"),
		restarted(failures),
		words(error, "threw"),
		html(
			"td",
			{ class: "num" },
			isParked && button("Signal", "signal", askForSignal),
			mayRetry && button("Retry", "retry", confirmed(`Retry ${run} now?`)),
			button("Cancel", "cancel", confirmed(`Cancel ${run}? This cannot be undone.`)),
		),
	];
};

/** Runs that have failed in the same way. */
const failedAlike =
	({ function: name, error = "" }) =>
	(run) =>
		run.status === "failed" && run.function === name && run.error === error;

/** Lists each distinct error once. All runs that failed with it can be retried together. */
const failures = (rows) =>
	rows
		.filter((run) => run.status === "failed")
		.filter((run, at, failed) => failed.findIndex(failedAlike(run)) === at)
		.map((run) => {
			const retry = async () => {
				for (const { id } of latest.filter(failedAlike(run))) if (!(await changeRun({ id, how: "retry" }))) break;
				await drawList("runs");
			};
			const count = rows.filter(failedAlike(run)).length;
			return html(
				"li",
				{ class: "problem" },
				html("span", { class: "state threw" }, glyph("threw")),
				html(
					"span",
					{},
					`${plural(count, "run")} of `,
					html("strong", {}, run.function),
					` failed: ${run.error} `,
					html(
						"button",
						{ type: "button", class: "tool", onclick: retry },
						count === 1 ? "Retry this run" : "Retry these runs",
					),
				),
			);
		});

const sumOf = (answers, count) => answers.reduce((all, { answer }) => all + count(answer), 0);

/** The heading of a column with numbers ends with "#". Rows are sorted by `at`, those that `weigh` more first. */
const LISTS = {
	objects,
	files,
	actors: {
		heads: ["Actor", "Key", "Messages#", "Restarts#", "Node", "Thread#", "Created by"],
		// Nodes older than 0.2.0 name no supervisors.
		rowsOf: ({ node, answer: { actors, supervisors = [] } }) =>
			[...actors, ...supervisors].map((one) => ({ ...one, node, at: `${node} ${one.id}` })),
		weigh: ({ messages = 0 }) => messages,
		say: (answers) => {
			const count = sumOf(answers, (answer) => answer.count);
			const silent = answers.flatMap(({ node, answer }) =>
				answer.silent.map((thread) => `thread ${thread} of ${node}`),
			);
			if (silent.length > 0)
				return `${plural(count, "actor")}. No response from ${silent.join(", ")}, which may be busy.`;
			return count === 0 ? "No active actors. spawnActor() and actorOf() create them." : plural(count, "actor");
		},
		draw: (one) => (one.strategy === undefined ? actorCells(one) : supervisorCells(one)),
	},
	channels: {
		heads: ["Address", "Messages", "Full", "Sent/s#", "Received/s#", "Waits#", "Dropped#", "Program"],
		rowsOf: ({ node, answer }) =>
			answer.flatMap(({ readers = [], ...channel }) => {
				const at = `${node} ${channel.address} ${channel.thread ?? ""}`;
				const below = readers.map((reader, i) => ({ ...reader, slots: channel.slots, at: `${at} ${i}` }));
				return [{ ...channel, node, at }, ...below];
			}),
		say: (answers) => {
			const count = sumOf(answers, (answer) => answer.length);
			return count === 0 ? "No program has a channel open. channel() opens one." : plural(count, "open channel");
		},
		draw: (one) => (one.behind === undefined ? channelCells(one) : readerCells(one)),
	},
	runs: {
		heads: ["Key", "Function", "State", "Since#", "Due#", "Failures#", "Last error", "Actions#"],
		rowsOf: ({ answer }) => answer.runs.map((run) => ({ ...run, at: run.id })),
		say: ([{ answer }]) => {
			const { waiting, running, sleeping, failed } = answer.counts;
			if (waiting + running + sleeping + failed === 0)
				return "No durable runs are in progress or have failed. durable().spawnFn() from skein/durable starts one.";
			return `${whole(running)} running, ${whole(waiting)} waiting, ${whole(sleeping)} sleeping, ${whole(failed)} failed`;
		},
		draw: runCells,
		above: failures,
		beside: drawJournal,
	},
};

/** The counts of the last update, for each row. */
let before = new Map();
/** The rows that were drawn last. */
let latest = [];
/** The tables with a request in flight. */
const asked = new Set();

const placeOf = (name) => byId(name).querySelector("section") ?? byId(name);

export async function drawList(name) {
	if (asked.has(name)) return;
	asked.add(name);
	const response = await fetch(`/${name}`).catch(() => undefined);
	asked.delete(name);
	if (response === undefined) return;
	const { heads, rowsOf, say, draw, above = () => [], weigh = () => 0, beside } = LISTS[name];
	const main = placeOf(name);
	if (main.firstChild === null) {
		const head = heads.map((text) => {
			const label = text.replace("#", "");
			return html("th", { scope: "col", class: label === text ? undefined : "num" }, label);
		});
		const table = html("table", { class: "wide" }, html("thead", {}, html("tr", {}, head)), html("tbody"));
		// On a phone, the arrow keys scroll to the other columns.
		main.tabIndex = 0;
		show(main, html("p", {}), html("div", { class: "threw", role: "alert" }), html("ul", {}), table);
	}
	const [text, , list, table] = main.children;
	if (!response.ok) {
		text.textContent = await response.text();
		table.hidden = true;
		return;
	}
	const { answers, silent } = await response.json();
	// Several nodes of one process may report the same thing.
	const unique = new Map(answers.flatMap(rowsOf).map((row) => [row.at, row]));
	const rows = withRates([...unique.values()]).sort(
		(one, other) => weigh(other) - weigh(one) || byName.compare(one.at, other.at),
	);
	const missing =
		silent.length === 0 ? "" : ` ${plural(silent.length, "node")} did not respond: ${silent.slice(0, 5).join(", ")}.`;
	text.textContent = `${say(answers, rows)}${missing}`;
	latest = rows;
	update(list, above(rows));
	table.hidden = rows.length === 0;
	keep(
		table.tBodies[0],
		rows.slice(0, MAX_ROWS),
		({ at }) => at,
		(row) => html("tr", {}, draw(row)),
	);
	await beside?.(rows);
}

/**
 * Adds messages per second to the rows. The counters wrap around after very many messages, and then one update has
 * no rate.
 */
function withRates(rows) {
	const now = performance.now();
	const next = new Map(rows.map(({ at, sent, received }) => [at, { now, sent, received }]));
	const rated = rows.map((row) => {
		const last = before.get(row.at);
		const rate = (key) =>
			last === undefined || row[key] < last[key] ? "–" : whole(((row[key] - last[key]) * 1000) / (now - last.now));
		return { ...row, rates: { sent: rate("sent"), received: rate("received") } };
	});
	before = next;
	return rated;
}
