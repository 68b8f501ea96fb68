/**
 * Reads the URL of a database as libpq does. The parser of `pg` gives `sslmode` other meanings,
 * knows only one host, and takes a password with `/` or `#` for a part of the address. A piece of a
 * wrong URL may be a piece of its password, so no error quotes the URL.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { isLoopback } from '../../../drivers/node-links/own-address.js';

const SSL_MODES = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;
export type SslMode = typeof SSL_MODES[number];

export interface DatabaseHost {
  /** A name, an address, or the folder of a Unix socket. */
  readonly host: string;
  readonly port: number;
}

export interface DatabaseUrl {
  /** For logs and pages. It has neither the password nor the parameters, except the schema. */
  readonly description: string;
  /** Connections go to the first host that is the primary. */
  readonly hosts: readonly DatabaseHost[];
  readonly user: string;
  /** A function, so that logging this object cannot show the password. */
  readonly password: () => string | undefined;
  /** Tried if the database refuses the first one, while an operator changes it. */
  readonly otherPassword?: () => string | undefined;
  readonly database: string;
  readonly schema: string;
  readonly sslMode: SslMode;
  /** Paths. Without `ca`, `verify-full` trusts the authorities that Node trusts. */
  readonly tlsFiles: Readonly<Record<'ca' | 'cert' | 'key', string | undefined>>;
  readonly channelBinding: 'disable' | 'prefer' | 'require';
  readonly applicationName: string;
  /** Options for the server process, such as `-c work_mem=8MB`. */
  readonly options: string | undefined;
  /** False if the operator has accepted a database without `data_checksums`. */
  readonly needsChecksums: boolean;
}

/** A URL with values that replace its own. */
export interface DatabasePlace {
  /** `postgres://user@host:5432/database`. It may have `sslmode` and `sslrootcert` in its query. */
  readonly url: string;
  /** Default: the password in `url`, or else the environment variable `PGPASSWORD`. */
  readonly password?: string;
  /** The schema with the server's tables. Default: `?schema=` in `url`, or else `oxbow`. */
  readonly schema?: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

export const DEFAULT_SCHEMA = 'oxbow';
const DEFAULT_PORT = '5432';
/** PostgreSQL cuts longer names, so two of them could name the same schema. */
const NAME_BYTES_MAX = 63;
const USED = [
  'schema', 'sslmode', 'sslrootcert', 'sslcert', 'sslkey', 'ssl', 'channel_binding', 'host', 'port',
  'user', 'password', 'dbname', 'application_name', 'options', 'data_checksums',
];
/** Providers put these into their URLs. Oxbow has its own timeouts, and detects the rest. */
const IGNORED = [
  'connect_timeout', 'target_session_attrs', 'pgbouncer', 'connection_limit', 'pool_timeout',
  'uselibpqcompat', 'supa',
];
const KNOWN = [...USED, ...IGNORED];
const PARAMETERS = new RegExp(`\\?(?=(?:\\w+=[^&@]*&)*(?:${KNOWN.join('|')})=)`);
const ENCODE = 'In a user or password, write @ as %40, / as %2F, ? as %3F, & as %26 and % as %25.';

/**
 * `PGUSER`, `PGPASSWORD`, `PGSSLMODE` and `PGSSLROOTCERT` supply what the URL leaves out.
 * Errors: `database-url`.
 */
export function readDatabaseUrl(
  place: string | DatabasePlace, env: Environment = process.env,
): DatabaseUrl {
  const apart: DatabasePlace = typeof place === 'string' ? { url: place } : place;
  const { login, address, path, query } = split(afterScheme(apart.url));
  const given = readParameters(query);
  if (apart.password !== undefined) given.set('password', apart.password);
  if (apart.schema !== undefined) given.set('schema', apart.schema);
  const [name, secret] = cut(login, ':');
  const user = given.get('user') || decoded(name) || env['PGUSER'];
  if (!user) throw wrong('it names no user');
  const password = given.get('password') || decoded(secret) || env['PGPASSWORD'] || undefined;
  const hosts = readHosts(address, given);
  const database = given.get('dbname') || decoded(path) || user;
  const schema = given.get('schema') ?? DEFAULT_SCHEMA;
  if (schema === '' || Buffer.byteLength(schema) > NAME_BYTES_MAX || schema.startsWith('pg_')) {
    throw wrong('its schema has no valid name',
      `Use 1 to ${NAME_BYTES_MAX} bytes that do not begin with pg_.`);
  }
  const places = hosts.map(({ host, port }) =>
    `${host.includes(':') ? `[${host}]` : encodeURIComponent(host)}:${port}`);
  return {
    description: `postgres://${encodeURIComponent(user)}@${places.join(',')}/` +
      encodeURIComponent(database) +
      (schema === DEFAULT_SCHEMA ? '' : `?schema=${encodeURIComponent(schema)}`),
    hosts, user, password: () => password, database, schema, ...readTls(given, env, hosts),
    applicationName: given.get('application_name') || 'oxbow', options: given.get('options'),
    needsChecksums: given.get('data_checksums') !== 'off',
  };
}

/** Files of variables and copied commands leave blanks and quotes around a URL. */
function afterScheme(text: string): string {
  const bare = text.trim().replace(/^(["'`])(.*)\1$/s, '$2').trim();
  const scheme = /^postgres(?:ql)?:\/\//i.exec(bare);
  if (scheme === null) throw wrong('it does not begin with postgres:// or postgresql://');
  if (/[\p{Cc}\p{Cs}]|%00/u.test(bare)) throw wrong('it has a line break or a control character');
  return bare.slice(scheme[0].length);
}

/** Passwords are often pasted without percent-encoding, so the login ends at the last `@`. */
function split(rest: string): Record<'login' | 'address' | 'path' | 'query', string> {
  const known = rest.search(PARAMETERS);
  const at = rest.lastIndexOf('@', known === -1 ? Infinity : known);
  const login = rest.slice(0, Math.max(at, 0));
  const [place, query] = cut(rest.slice(at + 1), '?');
  // What looks like a query may be the end of a password. Its beginning would be shown as the host.
  const mayBePassword = /@.*\//.test(query) && (login.includes(':') || /:(?!\d)/.test(place));
  if (mayBePassword || /@.*\/|^[^:]*[/?]/.test(login)) {
    throw wrong('it is not clear where its host begins', ENCODE);
  }
  const [address, path] = cut(place, '/');
  return { login, address, path, query };
}

function readParameters(query: string): Map<string, string> {
  const pairs = query.split('&').filter((pair) => pair !== '').map((pair) => cut(pair, '='));
  const given = new Map(pairs.map(([name, value]) => [name, decoded(value)]));
  for (const name of given.keys()) {
    if (KNOWN.includes(name)) continue;
    const mayBeShown = !given.has('password') && !query.includes('@') && /^\w{1,40}$/.test(name);
    throw wrong(`it has an unknown parameter${mayBeShown ? `, ${name}` : ''}`,
      `Use only ${USED.join(', ')}. ${ENCODE}`);
  }
  return given;
}

function readHosts(address: string, given: ReadonlyMap<string, string>): DatabaseHost[] {
  const listed = address.split(',').map((place) => {
    const [, bracketed, plain, port] =
      /^(?:\[([\da-f:.]+)\]|([^:]*))(?::(.*))?$/i.exec(place) ?? [];
    return { host: bracketed ?? decoded(plain ?? ''), port };
  });
  const names = given.get('host')?.split(',') ?? listed.map(({ host }) => host);
  const ports = given.get('port')?.split(',') ?? listed.map(({ port }) => port);
  return names.map((host, at) => {
    const port = ports[ports.length === 1 ? 0 : at] || DEFAULT_PORT;
    if (!/^\d{1,5}$/.test(port) || Number(port) < 1 || Number(port) > 65_535) {
      throw wrong('its port is not a number from 1 to 65535');
    }
    if (!/^(?:\/.*|[\w.-]+|[\da-f:.]+)$/i.test(host)) throw wrong('it names no valid host');
    return { host, port: Number(port) };
  });
}

function readTls(
  given: ReadonlyMap<string, string>, env: Environment, hosts: readonly DatabaseHost[],
): Pick<DatabaseUrl, 'sslMode' | 'tlsFiles' | 'channelBinding'> {
  const root = given.get('sslrootcert') || env['PGSSLROOTCERT'] || undefined;
  const ca = root === 'system' ? undefined : root;
  // Other drivers write a switch or a mode as `ssl`.
  const ssl = given.get('ssl')?.toLowerCase() ?? '';
  const isSwitch = /^(?:true|1|false|0|)$/.test(ssl);
  // Unlike libpq, whose `prefer` lets anybody on the network read the data and the password.
  const isRemote = hosts.some(({ host }) => !host.startsWith('/') && !isLoopback(host));
  const wantsTls = root !== undefined || (ssl === '' ? isRemote : /^(?:true|1)$/.test(ssl));
  const mode = given.get('sslmode') ?? (isSwitch ? undefined : ssl) ??
    (env['PGSSLMODE'] || (wantsTls ? 'verify-full' : 'prefer'));
  const sslMode = SSL_MODES.find((known) => known === mode);
  if (sslMode === undefined) {
    throw wrong('its sslmode is unknown', `Use one of ${SSL_MODES.join(', ')}.`);
  }
  // Anybody can get some certificate from a public authority.
  if ((sslMode === 'verify-ca' && ca === undefined) ||
    (root === 'system' && sslMode !== 'verify-full')) {
    throw wrong(`sslmode=${sslMode} needs the file of a private authority`,
      'Name the file with sslrootcert=PATH, or use sslmode=verify-full.');
  }
  const channelBinding = given.get('channel_binding') ?? 'prefer';
  if (channelBinding !== 'disable' && channelBinding !== 'prefer' && channelBinding !== 'require') {
    throw wrong('its channel_binding is unknown', 'Use one of disable, prefer, require.');
  }
  const tlsFiles = { ca, cert: given.get('sslcert'), key: given.get('sslkey') };
  return { sslMode, tlsFiles, channelBinding };
}

function cut(text: string, mark: string): [before: string, after: string] {
  const at = text.indexOf(mark);
  return at === -1 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
}

/** A text that is no valid percent-encoding was not encoded, and means itself. */
function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

const wrong = (
  cause: string, cure = 'Write it as postgres://USER:PASSWORD@HOST:PORT/DATABASE.',
): OxbowError => new OxbowError('database-url', `Cannot use the database's URL: ${cause}. ${cure}`);
