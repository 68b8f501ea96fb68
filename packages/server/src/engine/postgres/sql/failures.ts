/**
 * Turns the errors of PostgreSQL, PgBouncer, TLS and sockets into errors with a cause and a cure,
 * and decides which of them pass. The original error is not kept: its `detail` may quote rows.
 */
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import type { Failure } from '../database.js';
import type { DatabaseUrl } from './url.js';

const CURES = {
  'database-away': 'Check that the database runs, and that this node can reach its host and port.',
  'database-busy': 'If this lasts, look for long transactions, locks and a lack of memory there.',
  'database-connections': 'Each node needs up to 4 connections, and one for files. Raise ' +
    'max_connections or the limit of the user, or put PgBouncer in front of the database.',
  'database-full': 'Give the database more disk space. No acknowledged commit is lost.',
  'database-standby': 'Name the primary in the URL, or all members: postgres://USER@A,B,C/NAME.',
  'database-login': 'Check the user and the password in the URL, and pg_hba.conf. In a password, ' +
    'write % as %25.',
  'database-missing': 'Correct the name at the end of the URL, or run CREATE DATABASE.',
  'database-privilege': 'The user needs CONNECT on the database, and must own the schema. Run ' +
    'GRANT CREATE ON DATABASE name TO user, or CREATE SCHEMA name AUTHORIZATION user. If a ' +
    'trigger of yours has failed, declare its function SECURITY DEFINER.',
  'database-schema-missing': 'Check the database and ?schema= in the URL. If the schema was ' +
    'dropped, restore a backup. `oxbow serve` creates an empty one.',
  'database-tls': 'Check sslmode in the URL. Name the file of the authority that signed the ' +
    "server's certificate with sslrootcert=PATH, and use a host name that the certificate has. " +
    'Only in a network that you trust, write sslmode=prefer, which checks nothing.',
  'database-failed': "Look at the database's log, and run `oxbow engine check`.",
} as const;

type Code = keyof typeof CURES;

const PASSING: ReadonlySet<string> = new Set<Code>([
  'database-away', 'database-busy', 'database-connections', 'database-full', 'database-standby',
]);

/** By SQLSTATE, or by its class. */
const STATES: Readonly<Record<string, Code>> = {
  '08': 'database-away',
  '25006': 'database-standby',
  '25P03': 'database-away',
  '25P04': 'database-away',
  '28': 'database-login',
  '3D000': 'database-missing',
  '3F000': 'database-schema-missing',
  '40': 'database-busy',
  '42501': 'database-privilege',
  '42P01': 'database-schema-missing',
  '53': 'database-busy',
  '53100': 'database-full',
  '53300': 'database-connections',
  '55P03': 'database-busy',
  '57': 'database-away',
  '57014': 'database-busy',
  '58': 'database-away',
};

/** PgBouncer reports all its own errors as 08P01. */
const OF_POOLER: readonly (readonly [RegExp, Code])[] = [
  [/authentication failed|no such user|login rejected/i, 'database-login'],
  [/no such database|database .* does not exist/, 'database-missing'],
  [/no more connections allowed/, 'database-connections'],
  [/SSL required/, 'database-tls'],
  [/unsupported startup parameter|not allowed in statement pooling/, 'database-failed'],
];

const OF_TLS = /CERT|^ERR_(?:SSL|OSSL|TLS)_|^UNABLE_TO_|^INVALID_(?:CA|PURPOSE)$/;
/** The words of `pg`, which gives these errors no code. */
export const NO_TLS = 'The server does not support SSL connections';
const OTHER_PROTOCOL = 'There was an error establishing an SSL connection';

export function databaseError(
  code: Code, url: DatabaseUrl, cause: string, sqlState?: string,
): OxbowError {
  const message = `Cannot use the database ${url.description}: ${cause}. ${CURES[code]}`;
  return new OxbowError(code, message, sqlState === undefined ? {} : { cause: { sqlState } });
}

/** `error`: what `pg` has thrown. `isOpening`: it has ended an attempt to connect. */
export function explained(error: unknown, url: DatabaseUrl, isOpening = false): OxbowError {
  if (error instanceof OxbowError) return error;
  const code = field(error, 'code') ?? '';
  // The error for a name with several addresses has only a code.
  const said = errorMessage(error).trim().replace(/\.$/, '') || code;
  const severity = field(error, 'severity');
  if (said === OTHER_PROTOCOL) {
    return databaseError('database-away', url, 'the port does not answer as PostgreSQL does');
  }
  if (severity === undefined) {
    const isOfTls = OF_TLS.test(code) || said === NO_TLS;
    return databaseError(isOfTls ? 'database-tls' : 'database-away', url, said);
  }
  // An error that ends a login is fatal for the connection, whatever a proxy calls it.
  const kind = codeOf(code, isOpening ? 'FATAL' : severity, said, url);
  return databaseError(kind, url, `${said} (${code})`, code);
}

function codeOf(state: string, severity: string, said: string, { sslMode }: DatabaseUrl): Code {
  if (state === '55000' && said.includes('recovery is in progress')) return 'database-standby';
  if (state === '28000' && sslMode === 'disable' && /no encryption|SSL off/.test(said)) {
    return 'database-tls';
  }
  // A database that takes no connections for now, or a proxy that has no server.
  if (/^(?:55|XX)000$/.test(state) && /FATAL|PANIC/.test(severity)) {
    return /authentication failed/i.test(said) ? 'database-login' : 'database-away';
  }
  const ofPooler = state === '08P01' ? OF_POOLER.find(([words]) => words.test(said)) : undefined;
  return ofPooler?.[1] ?? STATES[state] ?? STATES[state.slice(0, 2)] ?? 'database-failed';
}

/** Undefined: the error is not an answer of the database. */
export const sqlStateOf = (error: unknown): string | undefined =>
  error instanceof OxbowError ? field(error.cause, 'sqlState') : undefined;

export function failureOf(error: unknown): Failure {
  if (error instanceof OxbowError) {
    return { kind: PASSING.has(error.code) ? 'passing' : 'fatal', error };
  }
  const message = `Invariant broken: ${errorMessage(error)}`;
  return { kind: 'fatal', error: new OxbowError('invariant', message, { cause: error }) };
}

function field(value: unknown, name: string): string | undefined {
  const found: unknown = typeof value === 'object' && value !== null && Reflect.get(value, name);
  return typeof found === 'string' ? found : undefined;
}
