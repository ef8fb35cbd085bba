// Tests mounts that are written, with ordinary programs, in a separate mount namespace.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { type RealStore, startRealStore } from "@skein/testkit";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { runCommand } from "../../support/run-command.js";
import { CLI, fixture, type NodeProcess, REGISTER, startNode } from "../../support/start-node.js";

const place = mkdtempSync(join(tmpdir(), "skein-mount-write-"));
const skein = `'${process.execPath}' '${CLI}'`;
/** SKEIN_TEST_SEED and SKEIN_TEST_STEPS choose other and more random calls. */
const { SKEIN_TEST_SEED: seed = "1", SKEIN_TEST_STEPS: steps = "700" } = process.env;
const mounts: ChildProcess[] = [];
let logged = "";
let far: NodeProcess;
let store: RealStore;
/** Keeps the namespace open. */
let holder: ChildProcess;
let missing: string | undefined;

const command = (...words: string[]): string[] => {
	const variables = Object.entries(store.env).map(([name, value]) => `${name}=${value}`);
	return ["-t", String(holder.pid), "-m", "--", "env", ...variables, ...words];
};
async function shell(line: string, program = "sh"): Promise<string> {
	const { stdout, stderr } = await runCommand("nsenter", command(program, "-c", `cd '${place}'; ${line}`));
	return stdout + stderr;
}

const perl = (text: string): string => `perl -e '$| = 1; ${text}'`;

async function startMount(address: string, name: string, ...more: string[]): Promise<void> {
	mkdirSync(join(place, name));
	const flags = [
		"--write",
		"--seed",
		far.address,
		"--cache",
		join(place, "cache"),
		"--recovery",
		join(place, "recovery"),
		...more,
	];
	const child = spawn("nsenter", command(process.execPath, CLI, "mount", address, join(place, name), ...flags));
	mounts.push(child);
	child.stderr.on("data", (text) => (logged += text));
	const [output] = await Promise.race([once(child.stdout, "data"), once(child, "exit")]);
	expect(String(output), logged).toContain("is at");
}

beforeAll(async () => {
	store = await startRealStore();
	const canMount = process.getuid?.() === 0 && existsSync("/dev/fuse");
	missing = canMount ? store.missing : "missing /dev/fuse, or the rights of root: mounts need them";
	if (missing !== undefined) return;
	chmodSync(place, 0o755);
	for (const name of ["data", "data/part", "fixed"]) mkdirSync(join(place, name));
	const files = { data: { folder: "data", write: true }, fixed: "fixed" };
	writeFileSync(join(place, "far.json"), JSON.stringify({ files }));
	far = await startNode("far", "tcp://127.0.0.1:0", "--config", join(place, "far.json"));
	await store.send("PUT", "/bucket");
	holder = spawn("unshare", ["-m", "sleep", "1000"], { stdio: "ignore" });
	// When the process is `sleep`, it is in its namespace.
	while (!(await runCommand("cat", [`/proc/${holder.pid}/comm`])).stdout.startsWith("sleep"));
	await Promise.all([
		startMount("skein://far/data", "node", "--allow-others"),
		startMount("skein://far/data/part", "part"),
		startMount("s3://bucket", "store"),
	]);
});
afterAll(async () => {
	await Promise.all(mounts.map((child) => child.kill() && once(child, "exit")));
	holder?.kill();
	await Promise.all([far?.kill(), store.stop()]);
	rmSync(place, { recursive: true });
});
beforeEach((context) => {
	if (missing !== undefined) context.skip(missing);
});

describe.each(["node", "store"])("in a mount of a %s", (kind) => {
	it("random calls have the results and errors that they have in a local directory", { timeout: 600_000 }, async () => {
		const calls = `'${process.execPath}' '${fixture("random-file-steps.mjs")}' right-${kind} ${kind}/random ${seed} ${steps} ${kind}`;
		const errors = await shell(`mkdir right-${kind} ${kind}/random; ${calls}`);
		expect(errors, logged).toMatch(/^(?:E[A-Z]+\s){5,}$/);
		const fetch = kind === "node" ? "cp -r data/random" : `${skein} cp -r s3://bucket/random`;
		expect(await shell(`${fetch} stored-${kind}; diff -r right-${kind} stored-${kind} && echo same`)).toBe("same\n");
	});

	it("several programs lock, append to and query one file", async () => {
		const line = `cd ${kind}; exec 9> lock; flock 9; (flock -n 8 || echo taken) 8> lock 9>&-; exec 9>&-; flock lock echo free
			for i in 1 2 3; do (for j in 1 2 3; do echo $i$j >> shared; done) & done; wait; touch shared; sort shared | xargs
			sqlite3 two.db 'create table t(a)' '.system sqlite3 two.db "insert into t values (7)"' 'select a from t'`;
		expect(await shell(line), logged).toBe("taken\nfree\n11 12 13 21 22 23 31 32 33\n7\n");
	});

	it("the usual programs work", { timeout: 600_000 }, async () => {
		const git = "git -c user.name=ann -c user.email=ann@example.com";
		const lines = [
			"mkdir -p one/two; seq 1300000 > one/two/large; touch one/empty; echo a > one/x; echo b >> one/x",
			"sed -i s/a/c/ one/x; cp -p one/x one/y; mv one moved; tar -cf all.tar moved; rm -r moved; tar -xf all.tar",
			"cat moved/y; md5sum < moved/two/large; find moved | sort",
			`sqlite3 base.db "create table t(a); insert into t values (1), (2)"; sqlite3 base.db "select sum(a) from t"`,
			// git asks for hundreds of names, which takes long in a store.
			kind === "node"
				? `git init -q --template= moved; cd moved; git add x y; ${git} commit -qm first; git log --format=%s; git fsck`
				: "echo first",
		].join("\n");
		const expected = await shell(`mkdir usual-${kind}; cd usual-${kind}; ${lines}`);
		expect(expected).toMatch(/^c\nb\n.*\n3\nfirst\n$/s);
		expect(await shell(`mkdir ${kind}/usual; cd ${kind}/usual; ${lines}`), logged).toBe(expected);
	});
});

describe("in a mount of a node's directory", () => {
	it("rsync -a copies once", async (context) => {
		if (!existsSync("/usr/bin/rsync")) context.skip("missing rsync: install it");
		const tree = `mkdir -p synced/in/empty; cd synced; echo a > in/a; echo b > b; chmod 750 b in; ln -s in/a link
			touch -h -d @1000000000.123456789 b link in/empty in .`;
		const list = "find . -printf '%p %y %m %Ts %l\\n' | sort; cat b link";
		const expected = await shell(`${tree}; ${list}`);
		expect(await shell(`rsync -a synced node; cd data/synced; ${list}`), logged).toBe(expected);
		expect(await shell("rsync -ai synced node"), logged).toBe("");
	});

	it("npm installs a package and its command", { timeout: 600_000 }, async () => {
		const pack = `mkdir package; echo '{"name":"tool","version":"1.0.0","bin":"cli"}' > package/package.json
			printf '#!/bin/sh\\necho ran\\n' > package/cli; tar -czf tool.tgz package`;
		const flags = "--offline --no-audit --no-fund --no-update-notifier --loglevel=warn";
		const install = `npm install ${flags} --cache '${place}/npm-cache' ../../tool.tgz > /dev/null`;
		const line = `${pack}; mkdir node/app; cd node/app; echo {} > package.json; ${install}; node_modules/.bin/tool`;
		expect(
			await shell(`${line}; cd ../../data/app; node_modules/.bin/tool; LC_ALL=C ls -A . node_modules | xargs`),
			logged,
		).toBe("ran\nran\n.: node_modules package-lock.json package.json node_modules: .bin .package-lock.json tool\n");
	});
});

describe("a file of a mount", () => {
	it.each(["sh", "bash"])("is stored whenever %s or its child closes it", async (program) => {
		const line = "exec 3> node/last; echo one >&3; /bin/echo two >&3; cat data/last node/last; echo three >&3";
		expect(await shell(line, program)).toBe("one\ntwo\none\ntwo\n");
		expect(await shell("cat data/last")).toBe("one\ntwo\nthree\n");
	});

	it("does not cut off a program that writes it at its source", async () => {
		const line = "exec 3>> data/live; echo 1 >&3; echo 2 >> node/live; echo 3 >&3; cat data/live";
		expect(await shell(`${line}; : > node/live; echo 4 >&3; cat data/live`), logged).toBe("1\n2\n3\n4\n");
	});

	it("is not removed by a program in the directory that its own has replaced", async () => {
		const swap = `(cd '${place}/data'; mv swap swapped; mkdir swap; echo new > swap/f)`;
		const line = `mkdir data/swap; (cd node/swap; ${swap}; stat --cached=never .; rm f) > /dev/null 2>&1; cat data/swap/f`;
		expect(await shell(`${line} node/swap/f`)).toBe("new\nnew\n");
	});

	it("can be open while its program starts a child", async () => {
		const writes = perl('open(F, ">", "node/parent"); syswrite(F, "a"); system("true"); syswrite(F, "b"); close(F)');
		expect(await shell(`${writes}; cat data/parent`)).toBe("ab");
	});

	it("is saved for recovery, and its close fails, if somebody has written it elsewhere", async () => {
		const writes = perl(`open(F, ">", "node/race"); syswrite(F, "mine"); system("echo elsewhere > data/race");
			syswrite(F, ","); system("true"); syswrite(F, "too"); close(F) or print "$!\\n"`);
		expect(await shell(writes)).toBe("Stale file handle\n");
		const findSaved = () => /race was not stored, .* saved as (\S+\/recovery\/\S+)/.exec(logged)?.[1];
		await expect.poll(findSaved).toBeDefined();
		expect(logged).toContain("data/race was not stored, because another writer changed");
		expect(await shell(`cat node/race ${findSaved()}`)).toBe("elsewhere\nmine,too");
	});

	it("has what its writer wrote before a signal ended it", async () => {
		const killed = perl('open(F, ">", "node/killed"); syswrite(F, "half"); kill 9, $$');
		expect(await shell(`echo old > node/killed; (${killed}; true) 2>/dev/null; cat data/killed`)).toBe("half");
	});

	it("keeps a time that is set before or after it is stored, as do directories and links", async () => {
		const line = `echo a > dated; touch -d @1000000000.123 dated; mkdir node/times; cd node/times; cp -p ../../dated a
			echo b > b; exec 3< b 4>> b; touch -d @5 b; echo c >&4; cat <&3; touch -d @-7 b; ln -s b l; touch -h -d @8 l
			touch -d @9 .; stat -c %.3Y a; cd ../../data/times; stat -c %.3Y b l .; touch ../../node/times/b; find . -newer a`;
		expect(await shell(line), logged).toBe("b\nc\n1000000000.123\n-7.000\n8.000\n9.000\n./b\n");
	});

	it.each(["b", "bbbb"])("is not mixed with the text %j that replaces it elsewhere", async (text) => {
		const reads =
			perl(`open(F, "node/${text}"); sysread(F, $_, 2); system("printf ${text} > data/new; mv data/new data/${text}");
			system("ls node > /dev/null; cat node/${text}"); print defined(sysread(F, $_, 9, 2)) ? " $_" : " $!"`);
		expect([`${text} aaaa`, `${text} Stale file handle`]).toContain(
			await shell(`printf aaaa > data/${text}; ${reads}`),
		);
	});

	it("is appended to at its end after it has grown elsewhere and was renamed", async () => {
		const line = "echo 1 > data/grown; test -f node/grown; echo 2 >> data/grown; mv node/grown node/moved";
		expect(await shell(`${line}; echo 3 >> node/moved; cat data/moved`)).toBe("1\n2\n3\n");
	});

	it("fails its writer if it was renamed elsewhere and another file has taken its name", async () => {
		const writes = perl(`open(F, ">>", "node/log"); syswrite(F, "1");
			system("mv data/log data/log.1; echo new >> node/log"); syswrite(F, "2"); close(F) or print "$!\\n"`);
		expect(await shell(`${writes}; cat node/log`)).toBe("Stale file handle\nnew\n");
	});

	it("can be written after renames that give its object another ETag", async () => {
		const writes = perl(`mkdir("a"); open(F, ">", "a/f"); syswrite(F, "1" x 9e6); system("true"); rename("a", "b");
			syswrite(F, "2"); rename("b/f", "b/g"); syswrite(F, "3"); close(F) or print $!`);
		expect(await shell(`cd store; ${writes}; tail -c 3 b/g`)).toBe("123");
	});

	it("does not overwrite an object of the same size and time after a rename", async () => {
		// The second mount of this bucket is another writer.
		await startMount("s3://bucket", "second");
		const writes = perl(`open(F, ">", "store/same"); syswrite(F, "mine"); system("printf them > second/same");
			rename("store/same", "store/renamed"); syswrite(F, "!"); close(F) or print "$! "`);
		expect(await shell(`${writes}; cat second/renamed`)).toBe("Stale file handle them");
	});

	it("is saved for recovery however often its mount gets SIGTERM", async () => {
		await startMount(`file:${place}/data`, "stopped");
		const child = mounts.pop()!;
		const stops = perl(`open(F, ">", "stopped/open"); syswrite(F, "saved");
			select(undef, undef, undef, 0.001) while kill 15, ${child.pid}`);
		expect(await shell(`${stops} 2> /dev/null; cat recovery/*/open`)).toBe("saved");
		await expect.poll(() => child.exitCode ?? child.signalCode).not.toBeNull();
		expect(child.exitCode).not.toBe(0);
	});

	it("does not keep a mount running that was unmounted while it was open", async () => {
		await startMount(`file:${place}/data`, "detached");
		const stops = perl(`open(F, "<", "detached"); system("umount -l detached");
			select(undef, undef, undef, 0.01) while kill 15, ${mounts.pop()!.pid}; print "ended"`);
		expect(await shell(stops)).toBe("ended");
	});

	it.each(["node", "store"])("of the %s stays readable after it was replaced or removed", async (at) => {
		const line = `cd ${at}; echo old > held; echo new > next; { mv next held; cat; } < held; { rm held; cat; } < held`;
		expect(await shell(line)).toBe("old\nnew\n");
	});

	it("is read while it grows elsewhere, but not after it was rewritten", async () => {
		const reads =
			perl(`open(W, ">", "data/growing"); syswrite(W, "a" x 4e7); open(F, "node/growing"); sysread(F, $_, 1);
			syswrite(W, "b"); sysseek(F, 39999999, 0); sysread(F, $_, 1) or die $!; print; open(G, "node/growing");
			sysread(F, $_, 1) or die $!; print; sysseek(W, 0, 0); syswrite(W, "c" x 41e6); sysseek(F, 3e7, 0);
			sysread(F, $_, 1) or print " $!"`);
		expect(await shell(reads)).toBe("ab Stale file handle");
	});

	it("can only be read by other users, and has no hard links", async () => {
		const other = "setpriv --reuid 65534 --regid 65534 --clear-groups sh -c";
		const found = await shell(
			`echo own > node/own; chmod 666 node/own; ${other} 'cat node/own; echo x > node/own; rm -f node/own; mkdir node/x; ln -s own node/x'`,
		);
		expect([found.split("\n")[0], found.match(/Permission denied/g)?.length]).toEqual(["own", 4]);
		expect(await shell("ln node/own node/link")).toContain("Operation not permitted");
		expect(await shell(`touch node/${"n".repeat(256)}`)).toContain("File name too long");
	});
});

describe("a link that leads out of the mount, to another path of the offered directory", () => {
	it("is not followed by programs that change all files, and is removed without its directory", async () => {
		await shell("cd data; mkdir keep part/tmp; echo precious > keep/data; ln -s ../../keep part/tmp/latest");
		const rights = await shell("stat -c %a data/keep data/keep/data");
		expect(await shell("cd part; chmod -R go-r tmp; find tmp -type f -exec sed -i s/p/P/ {} +")).toBe("");
		expect(await shell("cat part/tmp/latest/data")).toContain("Permission denied");
		expect(await shell("cd part; rm -r tmp; cat ../data/keep/data; test -e ../data/part/tmp || echo gone")).toBe(
			"precious\ngone\n",
		);
		expect(await shell("stat -c %a data/keep data/keep/data")).toBe(rights);
	});

	it("cannot be created", async () => {
		expect(await shell("ln -s ../keep part/out")).toContain("Operation not permitted");
		await expect.poll(() => logged).toContain("../keep may lead out of the mount");
	});

	it("is renamed and removed without its file", async () => {
		await shell("cd data; echo kept > t1; cd part; ln -s ../t1 l1");
		expect(await shell("cd part; mv l1 l3; readlink ../data/part/l3; rm l3; cat ../data/t1")).toBe("../t1\nkept\n");
	});

	it("shows no file of the mount for a second time", async () => {
		await shell("cd data; mkdir -p ring/in; echo once > ring/in/once; ln -s ../.. ring/in/up");
		await startMount("skein://far/data/ring/in", "ring");
		expect(await shell("cd ring; find . -name once; stat -c %F up")).toBe("./once\nsymbolic link\n");
	});
});

describe("a link in the node's directory", () => {
	const LINKS = `mkdir keep tmp; echo precious > keep/data; echo other > tmp/x; echo same > t; ln -s ../keep tmp/latest
		ln -s t l; ln -s ../t tmp/l; ln -s none dangling; ln -s circle circle`;

	it.each([
		"readlink l tmp/latest dangling; stat -c '%F %s' l tmp/l; cat l tmp/latest/data dangling circle",
		"find . -type f -exec md5sum {} + | sort -r | awk 'seen[$1]++ { print $2 }' | xargs rm -f; cat l",
		"ln -s ../keep/data tmp/new; ln -sf tmp/new l; ln -s t l; cat l",
		"rm -r tmp; rm l dangling circle",
		"sed -i s/p/P/ tmp/latest/data; mv tmp/x tmp/latest; rm tmp/latest/x; sed -i s/s/S/ l",
		"mv l t; mv tmp/l t; mv l keep; mv tmp/latest moved; mv circle tmp/x",
		"echo more >> l; echo made > dangling; chmod 600 tmp/l",
		"tar --sort=name --mtime=@0 -cf - * | md5sum",
	])("is a link for `%s`", async (line) => {
		const name = basename(mkdtempSync(join(place, "data", "links-")));
		await shell(`mkdir ${name}; (cd ${name}; ${LINKS}); cd data/${name}; ${LINKS}`);
		const after = "find * -printf '%p %y %m %l\\n' | sort; find * -type f | sort | xargs cat";
		expect(await shell(`(cd node/${name}; ${line}); cd data/${name}; ${after}`), logged).toBe(
			await shell(`cd ${name}; ${line}; ${after}`),
		);
	});

	it("stays in the mount if it names a path of the node, and cannot be followed out of the offered directory", async () => {
		const links = `ln -s '${place}/data/paths/t' whole; ln -s ../../data/paths/t around
			ln -s '${place}/fixed/secret' out; ln -s ../../fixed/secret up; ln -s .. top; ln -s top/../fixed/secret twice`;
		await shell(`echo secret > fixed/secret; mkdir data/paths; cd data/paths; echo kept > t; ${links}`);
		expect(await shell("cd node/paths; readlink whole around; cat whole around")).toBe("t\nt\nkept\nkept\n");
		const tried = "for name in out up twice; do cat $name; readlink -v $name; echo x | tee $name >/dev/null; done";
		expect(await shell(`cd node/paths; ${tried}`)).toMatch(/^(?:.*Permission denied\n){9}$/);
		expect(await shell("rm -r node/paths; cat fixed/secret; ls data/paths")).toMatch(/^secret\nls: .*No such file/);
	});

	it("is itself replaced by a file that is renamed while it is open", async () => {
		await shell("cd data; echo kept > t4; ln -s t4 l4");
		const writes = `perl -e 'open(F, ">", "open"); syswrite(F, "a"); rename("open", "l4"); syswrite(F, "b"); close(F)'`;
		expect(await shell(`cd node; ${writes}; cd ../data; cat t4 l4`)).toBe("kept\nab");
	});

	it("hinders nothing if the address of the mount names it", async () => {
		await shell("cd data; mkdir -p release/in; touch release/in/a release/b; ln -s release current");
		await startMount("skein://far/data/current", "current");
		expect(await shell("mv current/b current/in/c; rm -r current/in; ls data/release")).toBe("");
	});
});

it.each([
	["sed -i s/a/b/ f", "600", "600 7"],
	["sed -i s/a/b/ f", "755", "755 7"],
	["sed -i s/a/b/ link; mv link f", "640", "640 7"],
	["sed -i.bak s/a/b/ f", "600", "600 7"],
	["mv f f~; echo b > f; chmod --reference=f~ f", "750", "750 7"],
	["chmod 640 f", "755", "640 7"],
	["exec 3< f; chmod u+x f; cat <&3 >/dev/null", "644", "744 7"],
	["exec 3>> f; chmod 444 f; echo b >&3; exec 3>&-", "644", "444 7"],
	["exec 3>> f; echo b >&3; chmod 400 f; exec 3>&-", "644", "400 7"],
	["rm f; cp private f", "644", "600 0"],
	["rm f; umask 027; mkdir f", "644", "750 0"],
	["mv private f", "644", "600 0"],
	["mv program f", "644", "755 7"],
])("after `%s`, a file with the rights %s has the rights and owner %s", async (line, before, after) => {
	const name = basename(mkdtempSync(join(place, "data", "rights-")));
	const others = "ln -s f link; touch private program; chmod 600 private; chmod 755 program";
	await shell(`cd data/${name}; echo a > f; chown 7 f; chmod ${before} f; ${others}`);
	expect(await shell(`cd node/${name}; ${line}; stat -c '%a %u' ../../data/${name}/f`)).toBe(`${after}\n`);
});

it("a program that was made executable runs, and a store says that it keeps no permissions", async () => {
	const line = "echo 'echo runs' > program; chmod +x program; ./program";
	expect(await shell(`cd node; ${line}`)).toBe("runs\n");
	expect(await shell(`cd store; ${line}`)).toContain("Permission denied");
	await expect.poll(() => logged).toContain("store: changes to rights are not persisted in this mount");
});

it("a directory that is offered for reading is not mounted for writing", async () => {
	const output = await shell(
		`mkdir no; ${skein} mount skein://far/fixed no --write --seed ${far.address} --cache cache`,
	);
	expect(output).toContain('needs files: { fixed: { folder: "…", write: true } }');
});

it.each(["close", "exit", "SIGINT"])(
	"a program writes into its own mount, starts others, and loses nothing at %s",
	async (end) => {
		const words = `'${process.execPath}' --import '${REGISTER}' '${fixture("write-in-mount.ts")}'`;
		const line = `mkdir ${end}; cd ${end}; mkdir own at; ${words} own at ${end}; cat own/* own-recovery/*/left`;
		expect(await shell(line)).toMatch(/^\[\]\n0123456789whole\nunfinished.*left was not stored, .* saved as \S+\n$/);
	},
);

it("a program that gets kill -9 ends although it has a file open in its own mount", async () => {
	const words = `'${process.execPath}' --import '${REGISTER}' '${fixture("write-in-mount.ts")}'`;
	const line = `mkdir SIGKILL; cd SIGKILL; mkdir own at; ${words} own at SIGKILL; echo $?; cat own-recovery/*/content`;
	expect(await shell(line)).toMatch(/^\[\]\n137\n.*unfinished/);
});

it("a program is refused what would block it on its own mount, with the cause", async () => {
	const tool = "echo 'echo ran' > own/tool; chmod +x own/tool";
	const program = `'${process.execPath}' '${fixture("block-on-mount.mjs")}'`;
	expect(
		await shell(`mkdir blocks; cd blocks; mkdir own own/folder at; ${tool}; ${program} 2> said; cat said; ls at`),
	).toMatch(
		/^(?:EACCES\n){3}ran\n1 2 false\nbusy 0\nearlier 0\n\S+ this program serves the mount.*\n\S+ .* execSync.* after 2 s.*\n$/,
	);
});

it("a child that is starting in its parent's mount ends when the parent is killed", async () => {
	// The pipe ends only when the child has closed it, too.
	const program = `sh -c 'echo $$; exec "$@"' - '${process.execPath}' '${fixture("block-on-mount.mjs")}' killed 2>&1`;
	const kills = "read pid; read cause; echo $cause; kill -9 $pid; timeout 60 cat >/dev/null; echo $?";
	const line = `mkdir orphan; cd orphan; mkdir own at; ${program} | { ${kills}; }; umount -f -l at`;
	expect(await shell(line)).toMatch(/starting a child.* after 600 s.*\n0\n/);
});

it.each(["closed", "unread"])("a mount whose standard error is %s serves on, and ends at SIGTERM", async (name) => {
	await startMount(`file:${place}/data`, name);
	const child = mounts.at(-1)!;
	if (name === "closed") child.stderr!.destroy();
	else child.stderr!.removeAllListeners("data").pause();
	const warns = perl(`symlink("/x" x 2000, "${name}/link") for 1..150`);
	expect(await shell(`${warns}; echo stored > ${name}/${name}; cat data/${name}`)).toBe("stored\n");
	child.kill();
	expect(await once(child, "exit")).toEqual([0, null]);
});

it("a command fails if a mount cannot store its output", async () => {
	const line = `exec 3> node/output; echo elsewhere > data/output; ${skein} cat file:far.json >&3; echo $?`;
	expect(await shell(line)).toMatch(/^1\nstandard output could not be written/);
});

it("under --permission, a command warns that it cannot confirm its output to a mount", async () => {
	const restricted = `${process.execPath} --permission '--allow-fs-read=*' ${CLI}`;
	expect(await shell(`${restricted} --version > node/version; echo $?`)).toMatch(
		/^0\n.*a failed write would go unnoticed/,
	);
});
