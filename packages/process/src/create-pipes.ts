/**
 * Creates the pipes for the standard streams of programs, on Linux.
 *
 * Node.js can neither create a pipe nor resize one, so `koffi` or a short-lived `perl` does it. Named pipes would not do:
 * opening `/dev/stdin` would block once the whole input has been written.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, openSync } from "node:fs";
import { findSystemCalls, realClock, splitLines } from "@skein/kernel";
import { findProgram } from "./find-program.js";

/**
 * A Node.js program discards at `process.exit()` the output that does not fit. So an output pipe holds about as much as the
 * socket that `child_process` would give it, instead of the default of 64 KiB.
 */
const OUTPUT_BYTES = 256 * 1024;
/** For stdout, stderr and stdin. */
const SIZES = [OUTPUT_BYTES, OUTPUT_BYTES, 64 * 1024];
const [F_SETPIPE_SZ, O_CLOEXEC] = [1031, 0x8_0000];

const PROGRAMS_PER_BATCH = 4;
const PERL_TIMEOUT_MS = 30_000;
/** Prints the path of a pipe for each size, and holds the pipes open until its input ends. */
const SCRIPT = `$| = 1;
for (@ARGV) {
	pipe(my $read, my $write) or exit;
	fcntl($read, ${F_SETPIPE_SZ}, 0 + $_) or exit;
	push @held, $read;
}
print join(" ", map { "/proc/" . readlink("/proc/self") . "/fd/" . fileno($_) } @held), "\\n";
<STDIN>;`;

const REFUSED = "Linux refused a pipe; raise fs.pipe-user-pages-soft or the limit of open files";

/** Resolves with descriptors for one or more programs: stdout, stderr and stdin of each. */
export async function createPipes(): Promise<number[]> {
	const calls = findSystemCalls();
	const pipes: number[] = [];
	try {
		for await (const path of calls === undefined ? fromPerl() : fromKoffi(calls))
			pipes.push(openSync(path, constants.O_RDWR));
		return pipes;
	} catch (error) {
		for (const pipe of pipes) closeSync(pipe);
		throw error;
	}
}

let libc: Record<"pipe" | "fcntl", (...args: unknown[]) => number> | undefined;

function* fromKoffi({ declare }: NonNullable<ReturnType<typeof findSystemCalls>>): Generator<string, void> {
	libc ??= { pipe: declare("int pipe2(void *, int)"), fcntl: declare("int fcntl(int, int, ...)") };
	for (const size of SIZES) {
		const ends = new Int32Array(2);
		if (libc.pipe(ends, O_CLOEXEC) < 0) throw new Error(REFUSED);
		try {
			if (libc.fcntl(ends[0], F_SETPIPE_SZ, "int", size) < 0) throw new Error(REFUSED);
			yield `/proc/self/fd/${ends[0]}`;
		} finally {
			for (const end of ends) closeSync(end);
		}
	}
}

async function* fromPerl(): AsyncGenerator<string, void> {
	const file = findProgram("/usr/bin/perl", "/") ?? findProgram("perl", "/");
	if (file === undefined) throw new Error("install perl or the npm package koffi on this node");
	const sizes = Array.from({ length: PROGRAMS_PER_BATCH }, () => SIZES.map(String)).flat();
	// In a process group of its own, it does not get the terminal's Ctrl-C.
	const perl = spawn(file, ["-e", SCRIPT, ...sizes], {
		cwd: "/",
		env: {},
		detached: true,
		stdio: ["pipe", "pipe", "ignore"],
	});
	await once(perl, "spawn");
	const timer = realClock.schedule(PERL_TIMEOUT_MS, () => perl.stdout.destroy(new Error("perl timed out")));
	try {
		for await (const paths of splitLines(perl.stdout)) return yield* paths.split(" ");
		throw new Error(REFUSED);
	} finally {
		timer.cancel();
		perl.stdin.destroy();
	}
}
