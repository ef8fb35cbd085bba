/** `skein certs`: the authority of a cluster and the certificates of its nodes, as files. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { decodeText, parseDuration, realDate } from "@skein/kernel";
import type * as Certificates from "@skein/transport/certificates";
import { reportIgnored } from "./ignored-arguments.js";
import { type FlagValues, listOf, parseFlags, UsageError, unknownArgument } from "./parse-flags.js";
import { print } from "./terminal.js";

type CertificateWithKey = Certificates.CertificateWithKey;

const USAGE = `usage: skein certs init [options]             create a certificate authority (CA): ca.pem, and the secret signing key ca.key
       skein certs issue <name> [options]     create <name>.pem and <name>.key for a node or a program`;

const FLAGS = {
	out: { type: "string", help: "directory for the files; default: certs" },
	days: { type: "string", help: "days until it expires; default: 3650 for a CA, otherwise 365" },
	name: {
		type: "string",
		multiple: true,
		help: "additional DNS name, IP address or URI, such as spiffe://acme/web; repeatable",
	},
	client: { type: "boolean", help: "issue a client certificate, for a program that only makes calls" },
	force: { type: "boolean", help: "overwrite existing files" },
} as const;

export async function certsCommand(args: string[]): Promise<number> {
	const parsed = parseFlags(args, FLAGS, USAGE);
	const { flags, positionals } = parsed;
	const [what, name, ...rest] = positionals;
	reportIgnored(`certs ${what ?? ""}`, parsed, what === "init" ? { flags: ["out", "days", "force"] } : {});
	if (what === "init" && name === undefined) await init(flags);
	else if (what === "issue" && name !== undefined && rest.length === 0) await issue(name, flags);
	else if (what === undefined || ["init", "issue"].includes(what)) throw new UsageError(USAGE);
	else throw unknownArgument(what, ["init", "issue"], USAGE);
	return 0;
}

async function init(flags: FlagValues): Promise<void> {
	const { cert, key } = pathsOf("ca", flags);
	const { createAuthority } = await importCertificates();
	save({ cert, key }, await createAuthority("skein", untilOf(flags, 3650)));
	print(`${cert} is the CA certificate, for all nodes; keep ${key} where only you can read it`);
}

async function issue(given: string, flags: FlagValues): Promise<void> {
	const file = given.replace(/^\w+:\/\//, "").replace(/[^\w.-]+/g, "-");
	if (file === "ca") throw new UsageError("the files of that name would replace those of the CA; choose another name");
	const authority = pathsOf("ca", flags, true);
	const paths = pathsOf(file, flags);
	const signing = { cert: decodeText(readFileSync(authority.cert)), key: decodeText(readFileSync(authority.key)) };
	const { issueCertificate } = await importCertificates();
	const issued = await issueCertificate(signing, {
		// A node is tried on one machine first.
		names: [...new Set([given, ...listOf(flags.name), ...(flags.client === true ? [] : ["localhost"])])],
		until: untilOf(flags, 365),
		use: flags.client === true ? "client" : "node",
	});
	save(paths, issued);
	print(`tls: { ca: "${authority.cert}", cert: "${paths.cert}", key: "${paths.key}" }`);
}

/** @throws UsageError if the files exist already, or if those of the authority are missing */
function pathsOf(name: string, flags: FlagValues, isThere = false): CertificateWithKey {
	const directory = (flags.out as string | undefined) ?? "certs";
	const paths = { cert: join(directory, `${name}.pem`), key: join(directory, `${name}.key`) };
	const found = Object.values(paths).find((path) => existsSync(path) !== isThere);
	if (found === undefined || (!isThere && flags.force === true)) return paths;
	throw new UsageError(
		isThere
			? `there is no ${found}: create it with \`skein certs init\``
			: `${found} already exists; --force overwrites it`,
	);
}

function save(paths: CertificateWithKey, { cert, key }: CertificateWithKey): void {
	mkdirSync(join(paths.cert, ".."), { recursive: true });
	writeFileSync(paths.key, key, { mode: 0o600 });
	writeFileSync(paths.cert, cert);
}

function untilOf({ days }: FlagValues, standard: number): Date {
	const count = Number(days ?? standard);
	if (!(count > 0 && count <= 36_500))
		throw new UsageError(`--days takes a number from 1 to 36500, not "${String(days)}"`);
	return new Date(realDate() + parseDuration(`${count}d`, "--days"));
}

/** The library is large and rarely needed, so users who create certificates install it themselves. */
async function importCertificates(): Promise<typeof Certificates> {
	try {
		return await import("@skein/transport/certificates");
	} catch (cause) {
		if ((cause as NodeJS.ErrnoException).code !== "ERR_MODULE_NOT_FOUND") throw cause;
		const remedy = "`npm install --save-dev @peculiar/x509@2`";
		throw new UsageError(`creating certificates needs a library that is not installed: ${remedy}`, { cause });
	}
}
