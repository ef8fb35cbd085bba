/**
 * This is the one list of the functions that each service of Skein handles, by the name of the service. A node offers
 * them to others before it has loaded the service, so the list cannot live with their code.
 */

const under = (directory: string, ...lines: readonly string[]): readonly string[] =>
	lines.flatMap((line) => line.split(" ")).map((name) => `${directory}/${name}`);

/** Ids that begin with `$skein/` are the diagnostic queries that nodes send each other. */
export const serviceFunctions = {
	actors: [
		...under(
			"skein/actors",
			"host end-thread make make-all stop-all find end ended-ago is-stalled watch supervise dead-letter replaced",
			"identity seek own activate has-left find-hosted end-double forget give",
			"move release count members vacate movable move-losses remains report-tells note-tells",
			"load-state save-state delete-state compare-stores",
			"publish hear-topic subscribe hosts page",
			"remind reminders cancel-reminder look-at-reminders look-at-reminder-bucket take-reminder-shards",
			"open-feed follow-topic unfollow-topic announce-positions read-positions end-feed resume-feed upgrade",
			"park-subscription end-subscription return-unread announce-parked list-parked take-parked",
			"append-events take-event-log event-logs-age adopt-event-logs open-event-feed change-event-feed subscribe-events",
		),
		"$skein/actors",
		"$skein/stopSpawned",
	],
	files: under("skein/files", "stat list read hash begin write store discard change hasLink"),
	"files-in-use": ["$skein/files"],
	data: ["skein/data/hash", "skein/data/load"],
	objects: [
		"$skein/objects",
		...under("skein/objects", "hold fill open lend give offer take pass-on find pin give-file"),
		...under("skein/memory", "seek turn ask open read-kept write-kept remove tell note"),
	],
	memory: under("skein/memory", "hold read write"),
	channels: ["$skein/channels"],
	ends: under("skein/ends", "hold give take"),
	durable: [
		...under(
			"skein/durable",
			"store end hold peek progress status cancel change signal signals",
			"journal function-of has-link open-journal add-entries rest wake is-node-leaving options-of",
			"add-output last-output output",
			"add-statement find-by-key find-by-receipt list retry",
		),
		"$skein/runs",
	],
	process: under("skein/process", "run steer"),
	gpus: ["skein/gpus/read"],
	locks: under("skein/locks", "hold release owner has"),
	mesh: [...under("skein/mesh", "start spread level vote known"), "$skein/mesh"],
	words: under("skein/words", "count add"),
	sight: under("$skein", "look links known relay report function day nodeDay call inside stopCalls"),
	profile: ["$skein/profile"],
	logs: ["$skein/logs"],
} satisfies Record<string, readonly string[]>;
