/** The file with which the program was started. pm2 starts a wrapper of its own, which loads that file. */
export function mainScript(): string | undefined {
	const { argv, env } = process;
	// Child processes inherit the variable, so it counts only together with the wrapper.
	return /[\\/]ProcessContainer\w*\.js$/.test(argv[1] ?? "") ? (env.pm_exec_path ?? argv[1]) : argv[1];
}
