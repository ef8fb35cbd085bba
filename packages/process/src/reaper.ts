/**
 * Ends programs whose node can no longer do it, even after `kill -9`. A shell in a separate session waits at the other
 * end of a pipe, which the kernel closes when the node ends. It also finds processes that have left the group of their
 * program, by a variable that every process inherits. That needs `/proc`, which exists on Linux.
 *
 * Each node has one such shell, which is started with its first program. Windows needs none: there Node.js puts
 * programs into a job object, which ends them with the node.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { platform } from "@skein/kernel";

/** The name of the variable by which the processes of a program are found. */
export const MARK = "SKEIN_PROCESS";

/**
 * `sweep` searches until it finds no more processes, because some may start others while it kills them. `drop` removes
 * a control group, which the kernel allows only when it is empty.
 */
const SCRIPT = `
trap '' HUP INT TERM
sweep() {
	for turn in 1 2 3 4 5 6 7 8 9 10; do
		found=$(grep -lsF "${MARK}=$1" /proc/[0-9]*/environ)
		[ -n "$found" ] || return
		for file in $found; do
			pid=\${file#/proc/}
			kill -KILL "\${pid%/environ}"
		done
	done
}
drop() {
	for turn in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20; do
		while read -r pid; do kill -KILL "$pid"; done < "$1/cgroup.procs"
		rmdir "$1" && return
		sleep 0.05
	done
}
groups=" "
cgroups=" "
while read -r word what; do
	case $word in
		start) groups="$groups$what " ;;
		end) groups="\${groups%% $what *} \${groups#* $what }" ;;
		sweep) sweep "$1/$what" ;;
		cgroup) cgroups="$cgroups$what " ;;
		drop) cgroups="\${cgroups%% $what *} \${cgroups#* $what }"; drop "$what" ;;
	esac
done
for group in $groups; do kill -KILL "-$group"; done
sweep "$1/"
for cgroup in $cgroups; do drop "$cgroup"; done
`;

export class Reaper {
	readonly #node = randomUUID();
	readonly #groups = new Map<number, readonly string[]>();
	#shell: ChildProcess | undefined;

	/**
	 * Returns the value of MARK for the environment of a program. Call it before the program starts. From then on,
	 * nothing of the program can remain.
	 */
	open(id: string): string {
		if (this.#shell === undefined && !platform.isWindows) {
			this.#shell = this.#start();
			for (const [group, cgroups] of this.#groups) this.#register(group, cgroups);
		}
		return `${this.#node}/${id}`;
	}

	/**
	 * @param group the process group, by the id of its leading program
	 * @param cgroups the directories of its control groups
	 */
	add(group: number, cgroups: readonly string[]): void {
		this.#groups.set(group, cgroups);
		this.#register(group, cgroups);
	}

	/**
	 * This is called when the program and its group have ended. Processes that are left in its control groups are killed.
	 */
	remove(group: number): void {
		for (const cgroup of this.#groups.get(group) ?? []) this.#send(`drop ${cgroup}`);
		this.#groups.delete(group);
		this.#send(`end ${group}`);
	}

	/** Kills every process that the program has started, wherever it is. */
	sweep(id: string): void {
		if (platform.isLinux) this.#send(`sweep ${id}`);
	}

	async close(): Promise<void> {
		const shell = this.#shell;
		if (shell?.pid === undefined || shell.exitCode !== null || shell.signalCode !== null) return;
		const gone = once(shell, "exit");
		shell.stdin!.end();
		await gone;
	}

	#register(group: number, cgroups: readonly string[]): void {
		this.#send(`start ${group}`);
		for (const cgroup of cgroups) this.#send(`cgroup ${cgroup}`);
	}

	#send(line: string): void {
		this.#shell?.stdin?.write(`${line}\n`);
	}

	#start(): ChildProcess {
		const shell = spawn("sh", ["-c", SCRIPT, "skein-reaper", this.#node], {
			detached: true,
			stdio: ["pipe", "ignore", "ignore"],
			env: { PATH: process.env.PATH },
		});
		// Without a free descriptor, there is no stream.
		shell.stdin?.on("error", () => undefined);
		shell.on("error", ({ message, code }: NodeJS.ErrnoException) => {
			// After a shortage, the next program tries again.
			if (/^E(?:AGAIN|[MN]FILE)$/.test(code ?? "")) this.#shell = undefined;
			const why = `programs that this node starts may outlive it if it is killed: the watchdog shell could not be started (${message})`;
			process.emitWarning(why, { type: "SkeinWarning" });
		});
		// Somebody has killed the shell. The next program starts another one, which is informed about the running programs.
		shell.once("exit", () => {
			this.#shell = undefined;
		});
		shell.unref();
		return shell;
	}
}
