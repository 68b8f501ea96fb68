/**
 * Every flag of `oxbow serve`, in the order of its help. A row says what the flag takes, where its
 * value goes, and what a node on a database does with it. A flag without such a destination is read
 * by name, in serve.ts, cluster-flags.ts or engine-flags.ts.
 */
import type { Command } from 'commander';
import type { NodeLimits } from '../../clients/limits.js';
import type { ServerOptions } from '../../host/server-options.js';
import {
  count, duration, durationOrOff, megabytes, waitOrOff, withFlags,
  type Flag, type Parser, type Values,
} from './flag-table.js';

export interface ServeFlag extends Flag {
  /** The option of `createServer` that gets the value as it is. */
  readonly option?: keyof ServerOptions;
  readonly limit?: readonly [name: keyof NodeLimits, parse: Parser];
  /**
   * With `--engine`. `passed`: the engine's option of the same name gets the value. `read`: the
   * flag is read by name. Otherwise it says why such a node has no use for the flag.
   */
  readonly onDatabase?: 'passed' | 'read' | { readonly refused: string } | { readonly ignored: string };
}

export interface ClusterFlag extends ServeFlag {
  readonly onDatabase: NonNullable<ServeFlag['onDatabase']>;
  /** The cluster's option of the same name gets the value. */
  readonly isPassed?: true;
  /** The file of `--config` may have it, under the same key. */
  readonly isInFile?: true;
}

type ServeTable = Readonly<Record<string, ServeFlag>>;

const refused = (why: string): { readonly refused: string } => ({ refused: why });
const FOUND_THERE = 'the nodes find each other in the database';
const DATABASE_CLOCK = 'timestamps come from the clock of the database';
export const engineHelp = (purpose: string): string => `${purpose}: postgres://user@host/database`;

const APP = {
  app: { takes: '<file>', help: 'module that exports what defineApp returned', isRequired: true },
  data: {
    takes: '<folder>', help: 'folder for log and state, on a local disk; give this or --engine',
    onDatabase: refused('the database keeps all data. To move a folder into it, use `oxbow backup` and `oxbow restore`'),
  },
} as const satisfies ServeTable;

export const PORT = {
  port: { takes: '<number>', help: 'port to listen on; 0 takes any', default: '8787' },
  host: {
    takes: '<address>', help: 'interface to listen on; 0.0.0.0 for all',
    default: '127.0.0.1',
  },
} as const satisfies ServeTable;

export const TOKENS = {
  devAuth: { help: 'take the token dev:ann for user ann: for development only' },
  jwtSecretFile: { takes: '<file>', help: 'secret that signs tokens (HS256), at least 32 bytes' },
  jwtPublicKey: { takes: '<file>', help: 'PEM public key that tokens are signed for (RSA, EC, Ed25519)' },
  jwks: { takes: '<file-or-url>', help: 'key set that tokens are signed for' },
  issuer: { takes: '<text>', help: 'the `iss` that tokens must have' },
  audience: { takes: '<text>', help: 'the `aud` that tokens must have' },
  requireClaim: {
    takes: '<pairs...>', help: 'other claims that tokens must have: `azp=https://app.example`; repeat a name to allow several values',
  },
  defaultSpaces: {
    takes: '<patterns...>', help: 'the rights of tokens without a `spaces` claim: `home/{sub}=rw`, `org/{org_id}=rw`, `team/*=ask`',
  },
  backendTokenFile: {
    takes: '<file>', help: 'secret of at least 32 characters that your backends use as their token, with every right',
  },
} as const satisfies ServeTable;

const PRODUCTION = {
  origin: {
    takes: '<origins...>', help: 'web origins whose pages may connect (default: any; with --dev-auth those of this machine)',
    option: 'origins',
  },
  behindProxy: {
    help: 'the proxy in front adds the client\'s address to X-Forwarded-For',
    option: 'behindProxy',
  },
  websocketOnly: { help: 'refuse clients that fall back to HTTP because their network blocks WebSockets', option: 'websocketOnly' },
  calls: { help: 'offer the mutations and queries that have a description over HTTP and MCP', option: 'calls' },
  callsIssuer: { takes: '<url>', help: 'with --calls: the OAuth server at which the users of MCP clients sign in' },
  callsScope: { takes: '<names>', help: 'with --calls-issuer: the OAuth scopes that MCP clients ask for, separated by blanks' },
  adminTokenFile: { takes: '<file>', help: 'opens /cluster (default: made of the cluster\'s secret)' },
  privateMetrics: { help: '/metrics needs the admin token, too: for a port that is public', option: 'privateMetrics' },
  logLevel: {
    takes: '<level>', help: 'least level that is logged',
    choices: ['debug', 'info', 'warn', 'error', 'silent'], default: 'info',
  },
  auditLog: {
    takes: '<file>', help: 'append who connected, wrote and ordered what, as JSON lines',
    option: 'auditLog',
  },
  spaceQuota: {
    takes: '<MB>', help: 'memory that the rows of one space may take (default: by the memory that Node has)',
    limit: ['spaceFullBytes', megabytes],
  },
  userQuota: {
    takes: '<updates>', help: 'updates that one user may write in an hour; backends are exempt (default: any number)',
    limit: ['userUpdatesPerHourMax', count],
  },
  userQuotaMb: {
    takes: '<MB>', help: 'the same in megabytes',
    limit: ['userCharsPerHourMax', megabytes],
  },
  pingMs: {
    takes: '<ms>', help: 'how long a connection may be idle before the server sends a ping (default and most: 20000)',
    limit: ['pingMs', count],
  },
  appCodeMs: {
    takes: '<ms>', help: 'processor time after which the app\'s code is stopped (default: 700)',
    limit: ['appCodeMs', count],
  },
  history: {
    takes: '<time>', help: 'how long the past of all rows can be read, such as 30d, or off (default: off; with --engine, as before)',
    limit: ['historyMs', durationOrOff],
  },
  keepCommits: {
    takes: '<time>', help: 'how long recent commits stay on the disk for devices and feeds that are behind, such as 12h (default: 30d; no effect with --engine)',
    limit: ['keptMs', duration],
  },
  recoveryWait: {
    takes: '<time>', help: 'for how long after a restore with --recover lost updates wait for earlier ones, such as 5m or 2h, or off (default: 24h)',
    limit: ['recoveryWaitMs', waitOrOff],
  },
  filesQuota: {
    takes: '<MB>', help: 'size of all files of one space (default: 10 GiB)',
    limit: ['spaceFileBytesMax', megabytes],
  },
  filesPerSpace: {
    takes: '<count>', help: 'number of files of one space (default: 100000)',
    limit: ['spaceFilesMax', count],
  },
  filesGrace: {
    takes: '<time>', help: 'how long a file stays after the last row has named it (default: 30d)',
    limit: ['fileGraceMs', duration],
  },
  filesInDatabase: {
    takes: '<MB>', help: 'size of all files that --engine keeps itself (default: 10 GiB)',
    limit: ['databaseFileBytesMax', megabytes],
  },
  userFilesMb: {
    takes: '<MB>', help: 'what one user may upload to one node in about a week (default: as much as is left for others)',
    limit: ['userFileBytesMax', megabytes],
  },
  filesKeyFile: { takes: '<file>', help: 'secret for the tickets of files, the same on all nodes (default: the cluster\'s secret)' },
  migrateAtOnce: {
    help: 'migrate spaces although other nodes run an older app, and cannot serve them then',
    option: 'migrateAtOnce',
  },
  resetTime: {
    help: 'once, after a wrong date: let the time of the server go back to that of its clock',
    option: 'resetTime', onDatabase: refused(DATABASE_CLOCK),
  },
  peers: {
    takes: '<file>',
    help: 'let devices sync with each other; `oxbow peers-key` makes the file. For a node of a cluster, see --peer',
  },
  keep: { takes: '<quorum>', help: 'keep signed updates while a space cannot commit, as in n=3,w=1,r=2; needs --peers' },
  processes: { takes: '<count>', help: 'use this many cores of the machine: starts as many processes behind the port' },
} as const satisfies ServeTable;

/** Other commands take these, too. */
export const DATABASE = {
  engine: { takes: '<url>', help: engineHelp('keep all data in this database') },
  enginePasswordFile: { takes: '<file>', help: 'its password, which `ps` would show in the URL (default: PGPASSWORD)' },
  engineSchema: { takes: '<name>', help: 'the schema with the tables of Oxbow (default: oxbow)' },
} as const satisfies ServeTable;

const ON_DATABASE = {
  ...DATABASE,
  engineSynchronous: { help: 'you promise that a failover of the database loses no commit' },
  engineFailover: {
    takes: '<mode>', choices: ['recover', 'hold'],
    help: 'devices bring back what a failover has lost; with hold, new work waits meanwhile (default: they list it as conflicts)',
  },
} as const satisfies ServeTable;

/** Other commands take these, too. */
export const S3 = {
  s3Endpoint: { takes: '<url>', help: 'the address of a store other than Amazon\'s' },
  s3Region: { takes: '<name>', help: 'its region (default: AWS_REGION; with --s3-endpoint, us-east-1)' },
  s3AccessKeyId: { takes: '<id>', help: 'the id of an access key (default: as the AWS tools find one)' },
  s3AccessKeyIdFile: { takes: '<file>', help: 'the same in a file, so that the key can be replaced without a restart' },
  s3SecretFile: { takes: '<file>', help: 'the secret of that key' },
} as const satisfies ServeTable;

const FILES = {
  files: { takes: '<url>', help: 'keep the bytes of files in s3://bucket/prefix, or with --engine and one node in a /folder (default: in --data or the database)' },
  ...S3,
} as const satisfies ServeTable;

export const CLUSTER = {
  cluster: {
    takes: '<list>', help: 'all nodes of the group, the same on each: a=host:port,b=host:port,c=host:port',
    onDatabase: refused(FOUND_THERE),
  },
  node: {
    takes: '<name>', help: 'which of them this one is (default with --engine: a new name)',
    onDatabase: 'passed', isInFile: true,
  },
  peer: {
    takes: '<host:port>', help: 'instead of --cluster: starts alone, others can be added while it serves. With --engine: where other nodes reach this one. For sync between devices, see --peers',
    onDatabase: 'passed',
  },
  clusterSecretFile: {
    takes: '<file>', help: 'secret of at least 32 bytes by which nodes know each other (development)',
    onDatabase: 'read',
  },
  clusterTlsCa: {
    takes: '<file>', help: 'PEM: whose certificates nodes believe',
    onDatabase: 'read',
  },
  clusterTlsCert: {
    takes: '<file>', help: 'PEM: this node\'s certificate, issued for its name',
    onDatabase: 'read',
  },
  clusterTlsKey: { takes: '<file>', help: 'PEM: its key', onDatabase: 'read' },
  clientUrl: {
    takes: '<url>', help: 'where clients reach this node (default: where it listens)',
    onDatabase: 'passed', isPassed: true,
  },
  peerHost: {
    takes: '<address>', help: 'interface for other nodes (default: loopback if the own address is, else all)',
    onDatabase: 'passed', isPassed: true,
  },
  quorumReads: {
    help: 'ask a majority at each linearizable read, instead of trusting the clocks',
    onDatabase: refused('every linearizable read asks the database'), isPassed: true, isInFile: true,
  },
  strictTime: {
    help: 'refuse updates while the clocks of the voters cannot be read or differ too much',
    onDatabase: refused(DATABASE_CLOCK), isPassed: true, isInFile: true,
  },
  partitions: {
    help: 'spread the spaces over all nodes, so that they share the work; give it on all nodes',
    onDatabase: refused('the nodes always share the spaces'),
  },
  together: {
    takes: '<spaces...>', help: 'with --partitions, --processes or --engine: spaces that one node shall lead together, as home/*',
    onDatabase: 'read',
  },
  label: {
    takes: '<labels...>', help: 'where the node stands: machine=…, zone=…; copies are kept apart by these',
    onDatabase: refused('the database keeps the copies'),
  },
  preferZone: {
    takes: '<zone>', help: 'keep the leaders in this zone while a node of it runs; give it on all nodes',
    onDatabase: { ignored: 'the nodes share the spaces evenly' }, isPassed: true, isInFile: true,
  },
  config: {
    takes: '<file>', help: 'the same as JSON: nodes, node, secretFile or tls, quorumReads, strictTime, preferZone',
    onDatabase: refused(FOUND_THERE),
  },
} as const satisfies Readonly<Record<string, ClusterFlag>>;

export const SERVE =
  { ...APP, ...PORT, ...TOKENS, ...PRODUCTION, ...ON_DATABASE, ...FILES, ...CLUSTER };

export type ServeFlags = Values<typeof SERVE>;
export type ClusterFlags = Values<typeof CLUSTER>;

export function withServeFlags(command: Command): Command {
  withFlags(command, { ...APP, ...PORT });
  withFlags(command, TOKENS, 'Tokens (give one of the first four):');
  withFlags(command, PRODUCTION, 'In production:');
  withFlags(command, ON_DATABASE, 'On a database, instead of --data:');
  withFlags(command, FILES, 'Files in S3:');
  return withFlags(command, CLUSTER, 'In a cluster:');
}
