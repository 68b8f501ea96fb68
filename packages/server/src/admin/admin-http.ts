/**
 * The HTTP routes for operators, on the port that clients use: the status page, the figures that it
 * shows, and commands to the cluster, such as to add a node.
 *
 * Only the empty page can be loaded without the admin token. A request from this computer needs the
 * token, too, because any web page that is open in a browser here can send one. Commands use POST,
 * and carry the token in a header that an HTML form cannot set.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Readable } from 'node:stream';
import { json as readJson } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  fileRules, isFileId, isSpaceId, OxbowError, type FileId, type Piece, type SpaceId,
} from '@oxbow/sdk/internal';
import { isNodeName } from '../cluster/node-name.js';
import { ALL_NODES, type ErasedPlace, type NodeErased } from '../cluster/command.js';
import type { Advice, Command, CommandResult, SpaceCommand } from '../cluster/outputs.js';
import { socketLimits } from '../clients/limits.js';
import { endResponse } from '../drivers/client-links/end-response.js';
import { pastWanted, type PastWanted } from '../backup/past-state.js';
import {
  spaceUnknown, type Lines, type Listed, type SpaceDetails, type SpaceFigures, type SpacePart,
} from '../backup/space-figures.js';
import { paced } from '../backup/paced.js';
import { isPlace, pieceOfName } from '../files/chunk-store.js';
import type { Reply } from '../files/file-routes.js';
import { answerImport, answerRewind, bodyOf, type GiveImport, type GiveRewind } from './import-http.js';
import { statusPage } from './status-page.js';

export interface AdminOptions {
  /** The admin tokens. Without any, every request that needs one is refused. */
  tokens(): readonly string[];
  /** The tokens of the app's backends. They open only the route that erases spaces. */
  backendTokens?(): readonly string[];
  status(): unknown;
  doctor(): Promise<unknown>;
  /** Sends a backup of the state or its past. If it cannot send one, resolves with the reason. */
  backup(response: ServerResponse, past?: PastWanted): Promise<Advice | undefined>;
  /** Lists the spaces. Errors: `server-starting`, `store-damaged`, `node-unreachable`. */
  listSpaces(listed: Listed): Promise<readonly SpaceFigures[]>;
  /** Reads a part of a space. Undefined: there is no such space. Errors: as `listSpaces`. */
  readSpace(space: SpaceId, part: SpacePart): Promise<Lines | undefined>;
  /** The node that leads the space, as far as this node knows. Errors: `server-starting`. */
  leaderOf(space: SpaceId): string | undefined;
  command(command: Command | SpaceCommand, done: (result: CommandResult) => void): void;
  /** See `OxbowServer.reauthorize`. */
  reauthorize(user: string): Promise<void>;
  reauthorizeAll(): Promise<void>;
  /** Compacts all nodes, and says how each has fared. Errors: `not-compacted`. */
  compact(): Promise<unknown>;
  /** Says how far a recovery has come. `ends`: also ends its waiting period. */
  recovery(ends: boolean): Promise<unknown>;
  /** Says which partitions the command would move. It changes nothing. */
  preview(command: Command): CommandResult;
  /** Says which nodes have removed the deleted data of a partition from their disks. */
  erasedBy(place: ErasedPlace): Promise<readonly NodeErased[]>;
  readonly files: FileCommands;
  readonly import: GiveImport;
  readonly rewind: GiveRewind;
}

/** What operators ask about files. Errors: `server-starting`, and the codes of `FILE_STATUS`. */
export interface FileCommands {
  /** Undefined: no node has the piece. Without `place`, the leader of the space is asked for it. */
  read(
    file: { readonly space: SpaceId; readonly id: FileId; readonly place: string | undefined },
    piece: Piece,
  ): Promise<Uint8Array | undefined>;
  /** Takes a piece as the upload of a device would, and gives the same reply. */
  write(
    file: { readonly space: SpaceId; readonly id: FileId }, piece: Piece, bytes: Uint8Array,
  ): Promise<Reply>;
  /** Deletes the files that no row names, without the grace time. */
  collect(space: SpaceId): Promise<void>;
  /** Resolves when no node has bytes of deleted files. More errors: `node-unreachable`. */
  sweep(space: SpaceId): Promise<void>;
  /** Makes this cluster the owner of its S3 store. */
  adopt(): Promise<CommandResult>;
}

export const ADMIN_PATH = '/cluster';
const ERASE_PATH = '/cluster/space/erase';
const PASSING = ['files-unavailable', 'server-busy', 'not-leader'];
const ATTEMPTS_MAX = 40;
const PAUSE_MS = 250;
const TOKEN_CHARS_MIN = 32;

const COMMANDS: Readonly<Record<string, Command['kind']>> = {
  '/cluster/add': 'add',
  '/cluster/drain': 'drain',
  '/cluster/regroup': 'regroup',
  '/cluster/remove': 'remove',
  '/cluster/transfer-leader': 'transfer',
};
const SPACE_COMMANDS: Readonly<Record<string, SpaceCommand['kind']>> = {
  '/cluster/space/delete': 'delete-space',
  '/cluster/space/forget-history': 'forget-history',
};
const FILE_PATHS = new Set(['piece', 'upload', 'collect', 'sweep', 'adopt']
  .map((word) => `/cluster/files/${word}`));
const SPACE_PARTS: Readonly<Record<string, SpacePart>> = {
  '/cluster/space': 'details',
  '/cluster/space/rows': 'rows',
  '/cluster/space/log': 'log',
};
const SPACE_PATHS = new Set([...Object.keys(SPACE_PARTS), ...Object.keys(SPACE_COMMANDS)]);

/** Derives the admin token from the cluster's secret, so that the secret itself is never sent. */
export function adminTokenOf(secret: string): string {
  return createHmac('sha256', secret).update('oxbow admin').digest('hex');
}

/** Checks a token that the operator chose. Errors: `config-invalid`. */
export function mustAdminToken(text: string): string {
  const token = text.trim();
  if (token.length >= TOKEN_CHARS_MIN && /^[\x21-\x7e]+$/.test(token)) return token;
  const message = `Cannot use the admin token: it needs at least ${TOKEN_CHARS_MIN} printable characters without blanks. ` +
    'Make one with `openssl rand -hex 32`.';
  throw new OxbowError('config-invalid', message);
}

/** Answers requests to `/cluster` and below. */
export function answerAdmin(
  request: IncomingMessage, response: ServerResponse, options: AdminOptions,
): void {
  const url = new URL(request.url ?? '/', 'http://node');
  const { pathname, searchParams } = url;
  if (pathname === ADMIN_PATH && isReading(request)) return page(response);
  const ofBackends = pathname === ERASE_PATH ? options.backendTokens?.() : undefined;
  const tokens = [...options.tokens(), ...ofBackends ?? []];
  if (!admit(request, response, tokens)) return;

  const kind = COMMANDS[pathname];
  if (kind !== undefined) {
    const name = nodeOf(kind, searchParams);
    return answerCommand(request, response, commandOf(kind, name, searchParams), options);
  }
  if (SPACE_PATHS.has(pathname)) return answerSpace(request, response, url, options);
  if (FILE_PATHS.has(pathname)) {
    return orFail(response, answerFiles(request, response, url, options.files));
  }
  const reply = ([status, answer]: readonly [number, unknown]): void =>
    json(response, status, answer);
  switch (pathname) {
    case '/cluster/preview':
      return answerPreview(response, url, options);
    case '/cluster/reauthorize':
      return answerReauthorize(request, response, searchParams.get('user') ?? '', options);
    case '/cluster/reauthorize-all':
      return answerReauthorize(request, response, undefined, options);
    case '/cluster/compact':
      return answerCompact(request, response, options);
    case '/cluster/space/rewind':
      return orFail(response, answerRewind(request, searchParams, options.rewind).then(reply));
    case '/cluster/space/import':
      return orFail(
        response, answerImport(request, searchParams.get('name'), options.import).then(reply));
    case ERASE_PATH:
      return orFail(response, answerErase(request, response, url, options));
  }
  if (isReading(request)) return answerReport(response, url, options);
  if (pathname === '/cluster/recovery/end') return sendResult(response, options.recovery(true));
  json(response, 405, { code: 'method-not-allowed', message: 'Use GET for this address.' });
}

const isReading = ({ method }: IncomingMessage): boolean => method === 'GET' || method === 'HEAD';

/** Answers the addresses that can only be read. */
function answerReport(response: ServerResponse, url: URL, options: AdminOptions): void {
  switch (url.pathname) {
    case '/cluster/status':
      return json(response, 200, options.status());
    case '/cluster/doctor':
      return sendResult(response, options.doctor());
    case '/cluster/recovery':
      return sendResult(response, options.recovery(false));
    case '/cluster/spaces': {
      const listing = options.listSpaces(url.searchParams.has('importing') ? 'importing' : 'all');
      return orFail(response, listing.then((spaces) => sendLines(response, linesOf(spaces))));
    }
    case '/cluster/erased': {
      const numberOf = (name: string): number => Number(url.searchParams.get(name) ?? NaN);
      const place = { group: numberOf('group'), slot: numberOf('slot') };
      return sendResult(response, options.erasedBy(place));
    }
    case '/cluster/backup':
      return answerBackupRequest(response, url, options);
    default:
      json(response, 404, { code: 'not-found', message: 'There is nothing at this address. Try /cluster, /cluster/status or /cluster/doctor.' });
  }
}

function sendResult(response: ServerResponse, result: Promise<unknown>): void {
  orFail(response, result.then((value) => json(response, 200, value)));
}

/** Answers with status 500 if the work that should have answered fails. */
function orFail(response: ServerResponse, answering: Promise<unknown>): void {
  answering.catch((error: unknown) => json(response, 500, failure(error)));
}

/** `?at=` asks for the past, in microseconds since 1970. With it, `name=` asks for one space. */
function answerBackupRequest(
  response: ServerResponse, { searchParams }: URL, options: AdminOptions,
): void {
  const at = searchParams.get('at');
  const space = searchParams.get('name') ?? undefined;
  if (at !== null && !(/^\d+$/.test(at) && Number.isSafeInteger(Number(at)))) {
    json(response, 400, { code: 'bad-moment', message: 'Give `at` in microseconds since 1970.' });
  } else if (space !== undefined && !isSpaceId(space)) {
    json(response, 400, { code: 'bad-space', message: `'${space}' is not a valid space name.` });
  } else {
    const past = at === null ? undefined : pastWanted(Number(at), Date.now(), space);
    options.backup(response, past).then(
      (refusal) => refusal && json(response, 409, refusal),
      (error: unknown) => json(response, 500, failure(error)),
    );
  }
}

/** Answers a request about one space, whose name is in the query `?name=`. */
function answerSpace(
  { method }: IncomingMessage, response: ServerResponse, url: URL, options: AdminOptions,
): void {
  const { pathname, searchParams } = url;
  const space = searchParams.get('name');
  const kind = SPACE_COMMANDS[pathname];
  if (!isSpaceId(space)) {
    json(response, 400, { code: 'bad-space', message: `'${space ?? ''}' is not a valid space name.` });
  } else if ((kind === undefined) === (method === 'POST')) {
    json(response, 405, { code: 'method-not-allowed', message: 'Send commands with POST, and read everything else with GET.' });
  } else if (kind !== undefined) {
    options.command({ kind, name: space }, (result) => json(response, result.code === 'done' ? 200 : 409, result));
  } else {
    const part = SPACE_PARTS[pathname] ?? 'details';
    options.readSpace(space, part).then(async (lines) => {
      if (lines === undefined) return json(response, 404, spaceUnknown(space));
      if (part !== 'details') return sendLines(response, lines);
      // reason: these lines are `SpaceDetails`, perhaps from another node.
      const details = await readJson(Readable.from(lines)) as SpaceDetails;
      return json(response, 200, { ...details, leader: options.leaderOf(space) ?? null });
    }).catch((error: unknown) => {
      const answer = failure(error);
      json(response, answer.code === 'space-importing' ? 409 : 500, answer);
    });
  }
}

/**
 * Deletes the space `?name=`, or with `&history` only its history, together with the files. The
 * command `oxbow space delete` takes the same steps one by one, so that it can show its progress.
 */
async function answerErase(
  { method }: IncomingMessage, response: ServerResponse, { searchParams }: URL,
  options: AdminOptions,
): Promise<void> {
  const space = searchParams.get('name');
  if (method !== 'POST') {
    return json(response, 405, { code: 'method-not-allowed', message: 'Send commands with POST.' });
  }
  if (!isSpaceId(space)) {
    return json(response, 400, { code: 'bad-space', message: `'${space ?? ''}' is not a valid space name.` });
  }
  const kind = searchParams.has('history') ? 'forget-history' : 'delete-space';
  // The rows of files go first, so that the history forgets them, too.
  if (kind === 'forget-history') await patiently(() => options.files.collect(space));
  const result = await new Promise<CommandResult>((done) =>
    options.command({ kind, name: space }, done));
  if (result.code === 'done') await patiently(() => options.files.sweep(space));
  json(response, result.code === 'done' ? 200 : 409, result);
}

/** Repeats a step while the space is closed, for another erasure or for lack of a leader. */
async function patiently(step: () => Promise<void>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await step();
    } catch (error) {
      const isPassing = error instanceof OxbowError && PASSING.includes(error.code);
      if (!isPassing || attempt === ATTEMPTS_MAX) throw error;
    }
    await sleep(PAUSE_MS);
  }
}

/**
 * `piece` and `upload` take `?name=&id=&piece=`, and `piece` also a `place`. `collect` and `sweep`
 * take the `name` of a space.
 */
async function answerFiles(
  request: IncomingMessage, response: ServerResponse, { pathname, searchParams }: URL,
  files: FileCommands,
): Promise<void> {
  const word = pathname.slice(pathname.lastIndexOf('/') + 1);
  const { name: space, id, place = '', piece: name = '' } = Object.fromEntries(searchParams);
  if ((word === 'piece') === (request.method === 'POST')) {
    return json(response, 405, { code: 'method-not-allowed', message: 'Send commands with POST, and read everything else with GET.' });
  }
  if (word === 'adopt') {
    const result = await files.adopt();
    return json(response, result.code === 'done' ? 200 : 409, result);
  }
  if (!isSpaceId(space)) {
    return json(response, 400, { code: 'bad-space', message: `'${space ?? ''}' is not a valid space name.` });
  }
  if (word === 'sweep' || word === 'collect') {
    await (word === 'sweep' ? files.sweep(space) : files.collect(space));
    return json(response, 200, { code: 'done', message: 'Done.' });
  }
  const piece = pieceOfName(name);
  if (!isFileId(id) || piece === undefined || !(place === '' || isPlace(place))) {
    return json(response, 400, { code: 'bad-request', message: 'Give the `id` of a file and its `piece`.' });
  }
  if (word === 'upload') {
    const body = await bodyOf(request, fileRules({}).chunkBytes);
    if (body === undefined) return json(response, 400, { code: 'bad-request', message: 'No piece is that long.' });
    const reply = await files.write({ space, id }, piece, body);
    return write(response, reply.status, { type: 'application/json', text: reply.body });
  }
  const bytes = await files.read({ space, id, place: place || undefined }, piece);
  if (bytes !== undefined) return write(response, 200, { type: 'application/octet-stream', text: bytes });
  json(response, 404, { code: 'file-missing', message: 'No node has this piece of the file.' });
}

function* linesOf(items: readonly object[]): Generator<string> {
  for (const item of items) yield `${JSON.stringify(item)}\n`;
}

/**
 * Sends lines of JSON in chunks. If the connection ends early, the client notices it, because the
 * last chunk is missing.
 */
function sendLines(response: ServerResponse, lines: Lines): void {
  response.setTimeout(socketLimits.unreadMs, () => response.destroy());
  response.writeHead(200, {
    'Content-Type': 'application/x-ndjson', 'Cache-Control': 'no-store', 'X-Content-Type-Options': 'nosniff',
  });
  // This fails if the client has left, or if the state cannot be read. Cut the connection then, so
  // that the client does not take the answer for complete.
  pipeline(Readable.from(paced(lines)), response).catch(() => response.destroy());
}

const nodeOf = (kind: Command['kind'] | undefined, query: URLSearchParams): string =>
  (kind === 'regroup' ? ALL_NODES : query.get('name') ?? '');

function answerCommand(
  request: IncomingMessage, response: ServerResponse, command: Command, options: AdminOptions,
): void {
  if (request.method !== 'POST') {
    json(response, 405, { code: 'method-not-allowed', message: 'Send commands with POST.' });
  } else if (!isNodeName(command.name)) {
    const message = `'${command.name}' is not a valid node name: use 1 to 32 characters of a-z, 0-9 and inner hyphens.`;
    json(response, 400, { code: 'config-invalid', message });
  } else {
    options.command(command, (result) => json(response, result.code === 'done' ? 200 : 409, result));
  }
}

function answerReauthorize(
  { method }: IncomingMessage, response: ServerResponse, user: string | undefined,
  options: AdminOptions,
): void {
  if (method !== 'POST') {
    return json(response, 405, { code: 'method-not-allowed', message: 'Send commands with POST.' });
  }
  const message = `All connections${user === undefined ? '' : ` of '${user}'`} were checked again.`;
  (user === undefined ? options.reauthorizeAll() : options.reauthorize(user)).then(
    () => json(response, 200, { code: 'done', message }),
    (error: unknown) => {
      const result = failure(error);
      json(response, result.code === 'bad-argument' ? 400 : 409, result);
    },
  );
}

function answerCompact(
  { method }: IncomingMessage, response: ServerResponse, options: AdminOptions,
): void {
  if (method !== 'POST') {
    return json(response, 405, { code: 'method-not-allowed', message: 'Send commands with POST.' });
  }
  // Nothing is sent until the last node has finished.
  response.setTimeout(0);
  sendResult(response, options.compact());
}

const commandOf = (kind: Command['kind'], name: string, query: URLSearchParams): Command =>
  (kind === 'remove' && query.has('force') ? { kind, name, isForced: true } : { kind, name });

function answerPreview(
  response: ServerResponse, { searchParams }: URL, options: AdminOptions,
): void {
  const kind = COMMANDS[`${ADMIN_PATH}/${searchParams.get('order') ?? ''}`];
  const name = nodeOf(kind, searchParams);
  if (kind === undefined || !isNodeName(name)) {
    json(response, 400, { code: 'config-invalid', message: 'Name a command and a node: ?order=drain&name=d.' });
  } else {
    const result = options.preview(commandOf(kind, name, searchParams));
    json(response, result.code === 'done' ? 200 : 409, result);
  }
}

/** Returns true if the request has one of the tokens, and otherwise answers it with a refusal. */
export function admit(
  request: IncomingMessage, response: ServerResponse, tokens: readonly string[],
): boolean {
  const refusal = refuse(request, tokens);
  if (refusal !== undefined) json(response, refusal.code === 'admin-disabled' ? 403 : 401, refusal);
  return refusal === undefined;
}

function refuse(
  { headers }: IncomingMessage, tokens: readonly string[],
): CommandResult | undefined {
  if (tokens.length === 0) {
    const message = 'This node has no admin token: start it with --admin-token-file or a cluster secret.';
    return { code: 'admin-disabled', message };
  }
  const given = headers.authorization ?? '';
  // Digests have equal lengths, so the comparison takes the same time for every given token.
  const digest = (text: string): Buffer => createHmac('sha256', 'compare').update(text).digest();
  if (tokens.some((token) => timingSafeEqual(digest(given), digest(`Bearer ${token}`)))) return undefined;
  const message = 'Give the admin token: the one of --admin-token-file, or that of the cluster\'s secret ' +
    '(`oxbow cluster token`).';
  return { code: 'admin-unauthorized', message };
}

function page(response: ServerResponse): void {
  const { text, scriptHash } = statusPage();
  // The page loads nothing from other servers, and no other page may put it into a frame.
  const policy = `default-src 'none'; connect-src 'self'; style-src 'unsafe-inline'; ` +
    `script-src '${scriptHash}'; base-uri 'none'; frame-ancestors 'none'`;
  const headers = { 'Content-Security-Policy': policy };
  write(response, 200, { type: 'text/html; charset=utf-8', text, headers });
}

function json(response: ServerResponse, status: number, value: unknown): void {
  if (response.writableEnded || response.headersSent) return;
  write(response, status, { type: 'application/json', text: `${JSON.stringify(value)}\n` });
}

interface Body {
  readonly type: string;
  readonly text: string | Uint8Array;
  readonly headers?: Readonly<Record<string, string>>;
}

function write(response: ServerResponse, status: number, { type, text, headers = {} }: Body): void {
  response.writeHead(status, {
    'Content-Type': type,
    'Content-Length': Buffer.byteLength(text),
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
    'Referrer-Policy': 'no-referrer',
    ...headers,
  });
  endResponse(response, text);
}

function failure(error: unknown): CommandResult {
  const message = error instanceof Error ? error.message : String(error);
  return { code: error instanceof OxbowError ? error.code : 'internal-error', message };
}

/**
 * Returns the token that operators must present: the given one, or one that is calculated from the
 * cluster's secret. Errors: `config-invalid`.
 */
export function resolveAdminToken(
  given: string | undefined, cluster: { readonly secret?: string } | undefined,
): string | undefined {
  if (given !== undefined) return mustAdminToken(given);
  return cluster?.secret === undefined ? undefined : adminTokenOf(cluster.secret);
}
