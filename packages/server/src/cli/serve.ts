/**
 * `oxbow serve`: runs a server until SIGTERM or SIGINT, and then stops it cleanly. A second signal
 * ends the process at once.
 */
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { watchdog } from '../drivers/watchdog/watchdog.js';
import { createLogger, logWritten, type Logger } from '../drivers/process/log.js';
import { readPem, readSecret } from '../drivers/settings/settings-file.js';
import { createVerifier, type AuthOptions, type TokenRules } from '../drivers/tokens/auth.js';
import { NODES_MAX } from '../engine/postgres/operating/options.js';
import { createServer } from '../host/create-server.js';
import type { OxbowServer } from '../host/server-options.js';
import { clusterOf, togetherOf } from './cluster-flags.js';
import { engineOf, ignoredOnDatabase } from './engine-flags.js';
import { folderOf, s3Of } from './files/store-flags.js';
import { count, givenIn, type Values } from './flags/flag-table.js';
import { SERVE, type ServeFlag, type ServeFlags, type TOKENS } from './flags/serve-flags.js';
import { surviveApp } from './program/left-behind.js';
import { loadApp } from './loading/load-app.js';
import { readBackendToken, secretsOf } from './secret-files.js';
import type { CommonOptions } from './processes/messages.js';
import { ProcessTeam } from './processes/team.js';
import { rightOf } from './token.js';

export async function serve(flags: ServeFlags): Promise<void> {
  const isAtTerminal = [process.stdin, process.stdout, process.stderr].some(({ isTTY }) => isTTY);
  const logger = createLogger({ level: flags.logLevel });
  const server = flags.processes === undefined
    ? await oneProcess(flags, logger) : teamOf(flags, flags.processes, logger);
  for (const message of ignoredOnDatabase(flags)) logger.log('warn', 'flag-ignored', { message });
  server.replaceSecrets(secretsOf(flags));
  const stopped = new Promise<void>((stop) => {
    for (const signal of isAtTerminal ? END_SIGNALS_AT_TERMINAL : END_SIGNALS) {
      let count = 0;
      const heard = (): void => {
        const isFirst = ++count === 1;
        logger.log(isFirst ? 'info' : 'warn', 'signal', { signal, message: isFirst ? STOPS : ENDS });
        if (isFirst) stop();
        else void exit(1);
      };
      if (signal === 'SIGINT') watchdog.onSigint(heard);
      else process.on(signal, heard);
    }
  });
  if (!isAtTerminal) {
    process.on('SIGHUP', () => {
      server.reloadCertificates();
      server.reopenAuditLog();
      try {
        server.replaceSecrets(secretsOf(flags));
        logger.log('info', 'secrets-read', {});
      } catch (error) {
        logger.log('error', 'secrets-not-read', { message: `${errorMessage(error)} The former secrets stay in use.` });
      }
    });
  }
  // A node waits in `listen` until its cluster is complete. A signal must be able to end this wait.
  await Promise.race([server.listen(), stopped]);
  await stopped;
  await server.close();
  await exit(0);
}

async function oneProcess(flags: ServeFlags, logger: Logger): Promise<OxbowServer> {
  const options = optionsOf(flags);
  const isEmbedded = options.engine === undefined;
  const cluster = isEmbedded ? clusterOf(flags) : undefined;
  if (isEmbedded && flags.together !== undefined && cluster?.partitions === undefined) {
    logger.log('warn', 'together-ignored', { message: '--together has no effect without --partitions.' });
  }
  surviveApp(flags.app, logger);
  return createServer({
    ...options,
    app: await loadApp(flags.app),
    logger,
    ...(cluster === undefined ? {} : { cluster }),
    // The server cannot go on, for example because its disk has failed. Everything that it
    // acknowledged is on disk, so end the process. A supervisor should start it again.
    onFailure: () => void exit(1),
  });
}

/** Each process has a log of its own, and all of them wait for the same disk. */
const PROCESSES_MAX = 8;

function teamOf(flags: ServeFlags, processes: string, logger: Logger): ProcessTeam {
  const size = count('--processes', processes);
  const countMax = flags.engine === undefined ? PROCESSES_MAX : NODES_MAX;
  if (size > countMax) {
    throw new OxbowError('config-invalid', `Cannot use --processes ${size}: give a number from 1 to ${countMax}.`);
  }
  return new ProcessTeam({
    count: size,
    app: flags.app,
    logLevel: flags.logLevel,
    options: optionsOf(flags),
    together: flags.engine === undefined ? togetherOf(flags) : [],
    logger,
    onFailure: () => void exit(1),
  });
}

function optionsOf(flags: ServeFlags): CommonOptions {
  const auth = authOf(flags);
  if (flags.devAuth === true) shout(createVerifier(auth).warnings);
  const given = givenIn<ServeFlag>(SERVE, flags);
  return {
    ...Object.fromEntries(given.flatMap(({ row: { option }, value }) =>
      (option === undefined ? [] : [[option, value]]))),
    ...placeOf(flags),
    ...callsIssuerOf(flags),
    port: portOf(flags.port),
    host: flags.host,
    auth,
    ...(flags.adminTokenFile === undefined
      ? {} : { adminToken: readSecret(flags.adminTokenFile, 'admin token') }),
    ...(flags.backendTokenFile && { backendToken: readBackendToken(flags.backendTokenFile) }),
    ...(flags.peers === undefined ? {} : { peers: { file: flags.peers } }),
    ...(flags.keep === undefined ? {} : { keep: keepOf(flags.keep) }),
    files: {
      key: flags.filesKeyFile && readSecret(flags.filesKeyFile, 'key for files'),
      s3: s3Of(flags.files, flags), folder: folderOf(flags.files),
    },
    limits: Object.fromEntries(given.flatMap(({ name, row: { limit }, value }) =>
      (limit === undefined ? [] : [[limit[0], limit[1](name, String(value))]]))),
  };
}

export function keepOf(text: string): NonNullable<CommonOptions['keep']> {
  const parts = text.split(',').map((part) => /^([nwr])=(\d{1,9})$/.exec(part.trim()));
  const counts = new Map(parts.flatMap((part) => (part ? [[part[1], Number(part[2])]] : [])));
  if (counts.size === parts.length) return Object.fromEntries(counts);
  throw new OxbowError('config-invalid', `Cannot use --keep '${text}': give n, w and r at most once each, as in n=3,w=1,r=2.`);
}

function callsIssuerOf(flags: ServeFlags): Pick<CommonOptions, 'calls'> {
  const { calls, callsIssuer: issuer, callsScope: scope } = flags;
  if (issuer === undefined && scope === undefined) return {};
  if (calls === true) return { calls: { issuer, scope } };
  const flag = issuer === undefined ? '--calls-scope' : '--calls-issuer';
  throw new OxbowError('config-invalid', `Cannot use ${flag} without --calls. Give both, or neither.`);
}

function placeOf(flags: ServeFlags): Pick<CommonOptions, 'data' | 'engine'> {
  const engine = engineOf(flags);
  if (engine !== undefined) return { engine };
  if (flags.data !== undefined) return { data: flags.data };
  throw new OxbowError('config-invalid', 'The server needs a place to store its data. Pass --data with a folder on a local disk, or --engine with the URL of a database.');
}

const END_SIGNALS = ['SIGTERM', 'SIGINT'] as const;
/**
 * A terminal sends SIGHUP when its window is closed, so the server must end. A server without a
 * terminal reads its certificates and secrets again on SIGHUP, and opens its audit log again.
 */
const END_SIGNALS_AT_TERMINAL = [...END_SIGNALS, 'SIGHUP'] as const;
const STOPS = 'The server finishes what it has accepted, and ends.';
const ENDS = 'A second signal ends the server at once. Nothing that it has acknowledged is lost.';
const LAST_LINES_MS = 1_000;

async function exit(code: number): Promise<never> {
  await logWritten(LAST_LINES_MS);
  process.exit(code);
}

export type AuthFlags = Values<typeof TOKENS>;

export function authOf(flags: AuthFlags): AuthOptions {
  const { requireClaim, defaultSpaces } = flags;
  const rules: TokenRules = {
    ...(flags.issuer === undefined ? {} : { issuer: flags.issuer }),
    ...(flags.audience === undefined ? {} : { audience: flags.audience }),
    ...(requireClaim && { requiredClaims: requiredClaimsOf(requireClaim) }),
    ...(defaultSpaces && { defaultSpaces: Object.fromEntries(defaultSpaces.map(rightOf)) }),
  };
  const ways: AuthOptions[] = [];
  if (flags.jwtSecretFile !== undefined) {
    ways.push({ ...rules, secret: readSecret(flags.jwtSecretFile, 'JWT secret') });
  }
  if (flags.jwtPublicKey !== undefined) {
    ways.push({ ...rules, publicKey: readPem(flags.jwtPublicKey, 'public key') });
  }
  if (flags.jwks !== undefined) ways.push({ ...rules, jwks: flags.jwks });
  if (flags.devAuth === true) ways.push({ devAuth: true });
  const [way, ...others] = ways;
  if (way !== undefined && others.length === 0) return way;
  throw new OxbowError(
    'config-invalid',
    'Cannot set up authentication: pass exactly one of --jwt-secret-file, ' +
      '--jwt-public-key, --jwks, --dev-auth.',
  );
}

function requiredClaimsOf(pairs: readonly string[]): Record<string, readonly string[]> {
  const claims = new Map<string, readonly string[]>();
  for (const pair of pairs) {
    const [, name, value] = /^([^=]+)=(.+)$/su.exec(pair) ?? [];
    if (name === undefined || value === undefined) {
      throw new OxbowError('config-invalid', `Cannot use --require-claim '${pair}': give name=value, as in azp=https://app.example.`);
    }
    claims.set(name, [...claims.get(name) ?? [], value]);
  }
  return Object.fromEntries(claims);
}

export function portOf(text: string): number {
  const port = Number(text);
  if (/^\d{1,5}$/.test(text) && port <= 65_535) return port;
  throw new OxbowError('config-invalid', `Cannot use port '${text}': give a number from 0 to 65535.`);
}

/** Prints a warning that stands out among the other lines of a terminal. */
function shout(warnings: readonly string[]): void {
  for (const warning of warnings) {
    const rule = '!'.repeat(72);
    process.stderr.write(`${rule}\n!! ${warning}\n${rule}\n`);
  }
}
