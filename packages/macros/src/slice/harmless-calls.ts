/** Recognises by their names the calls that do no harm if each thread repeats them with the program's arguments. */
import type { CalledMember } from "./calls.js";
import { FILLS } from "./without-arguments.js";

const METHODS = [
	// These set up an object of the thread.
	/^(?:on|once|add(?:Event)?Listener|unref|connect|config(?:ure)?|extend|use|set[A-Z]\w*|pragma|validate)$/,
	/^(?:log|silly|trace|debug|verbose|info|warn|error|fatal)$/,
	// These describe a command line, or print its help.
	/^(?:action|command|demand(?:Command|Option)|strict\w*|wrap|epilog(?:ue)?|example|help|(?:show|output)Help)$/,
];

const FUNCTIONS_AND_METHODS = [
	FILLS,
	/^(?:read(?:File|dir|Json)|l?stat|access|realpath|loadEnvFile)(?:Sync)?$/,
	// The program has made the directory already.
	/^(?:mkdirp?|ensureDir)(?:Sync)?$/,
];

export function isHarmless({ root, name }: CalledMember): boolean {
	const matches = (names: RegExp): boolean => names.test(name);
	return (
		/^(?:assert|invariant|debug|createDebug)$/.test(root) ||
		FUNCTIONS_AND_METHODS.some(matches) ||
		(root !== name && METHODS.some(matches))
	);
}
