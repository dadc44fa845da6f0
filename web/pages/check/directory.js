// An OpenLDAP server on this machine, for accounts whose password Keystone does not hold.

import { execFileSync, spawn } from "node:child_process";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { freePorts, password } from "./cluster.js";

const base = "dc=example,dc=org";
const service = `cn=service,${base}`;

const configuration = (folder) => `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
TLSCertificateFile ${folder}/tls.crt
TLSCertificateKeyFile ${folder}/tls.key
database mdb
dbnosync
suffix "${base}"
rootdn "${service}"
rootpw ${password}
directory ${folder}
`;

// startDirectory returns the server, with the settings and the provider that connect a node to it.
export async function startDirectory() {
	const folder = await mkdtemp(join(tmpdir(), "keystone-directory-"));
	const address = `ldaps://127.0.0.1:${await freePorts(1)}`;
	const certificate = join(folder, "tls.crt");
	const options = { cwd: folder, stdio: "pipe", env: { PATH: `${process.env.PATH}:/usr/sbin`, LDAPTLS_CACERT: certificate } };
	execFileSync("openssl", "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=directory -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt".split(" "), options);
	await writeFile(join(folder, "slapd.conf"), configuration(folder));
	const server = spawn("slapd", ["-d", "0", "-f", "slapd.conf", "-h", address], { ...options, stdio: "inherit" });
	const ended = new Promise((answer) => server.once("close", answer));
	const stop = async () => {
		server.kill();
		await ended;
		await rm(folder, { recursive: true, force: true });
	};
	const write = (...lines) => execFileSync("ldapadd", ["-x", "-H", address, "-D", service, "-w", password], { ...options, timeout: 30_000, input: `${lines.join("\n")}\n` });
	for (const end = Date.now() + 60_000; ; await pause(100)) {
		try {
			write(`dn: ${base}`, "objectClass: domain", "dc: example");
			break;
		} catch (error) {
			if (Date.now() > end || server.exitCode !== null) {
				await stop();
				throw error;
			}
		}
	}
	return {
		stop,
		settings: { KEYSTONE_OUTBOUND_ALLOW: "127.0.0.1", KEYSTONE_OUTBOUND_CA: certificate },
		provider: { kind: "ldap", name: "office", addresses: [address], base_dn: base, client_id: service, client_secret: password, sign_up: true },
		add: (name, secret) => write(`dn: uid=${name},${base}`, "objectClass: inetOrgPerson", `uid: ${name}`, `cn: ${name}`, `sn: ${name}`, `mail: ${name}@example.com`, `userPassword: ${secret}`),
		remove: (name) => write(`dn: uid=${name},${base}`, "changetype: delete"),
		setPassword: (name, secret) => write(`dn: uid=${name},${base}`, "changetype: modify", "replace: userPassword", `userPassword: ${secret}`),
	};
}
