/** Adds the commands that are still running to the errors of a failed test, because a timeout does not say what it has waited for. */
import { afterEach } from "vitest";
import { openCommands } from "./run-command.js";

afterEach(({ task }) => {
	if (task.result?.state !== "fail") return;
	for (const describe of openCommands) task.result.errors?.push({ message: `still running: ${describe()}` });
});
