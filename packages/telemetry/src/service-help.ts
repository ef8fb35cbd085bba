/** The help texts of the series that Skein's own services count. */
export const SERVICE_HELP: Readonly<Record<string, string>> = {
	skein_actors_active: "Keyed actors that are active on this node.",
	skein_actors_threads: "Worker threads of this node that host actors, keyed or spawned.",
	skein_actors_activations_total: "Keyed actors that were activated on this node, including those that moved here.",
	skein_actors_activation_failures_total: "Activations that failed, in the store or in the constructor.",
	skein_actors_mailbox_messages: "Running and queued messages of all actors on this node.",
	skein_actors_mailbox_max_messages: "Running and queued messages of the busiest actor on this node.",
	skein_actors_saves_total: "Saves of actor state that have finished, with any outcome.",
	skein_actors_save_failures_total: "Saves that failed with an error of the store.",
	skein_actors_save_conflicts_total: "Saves that were rejected because another writer was first.",
	skein_actors_save_seconds_total: "The sum of the durations of saves, in seconds.",
	skein_actors_store_up: "0 if this node could not reach its actor store at the last check, otherwise 1.",
	skein_actors_reminder_calls_total: "Calls that this node has started for reminders, including retries.",
	skein_actors_reminder_failures_total: "Calls for reminders that threw or did not reach their actor.",
	skein_actors_reminder_delay_seconds_total: "The sum of the times by which calls for reminders were late, in seconds.",
};
