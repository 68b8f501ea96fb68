/**
 * Turns a message into the text of one frame and back. Received frames are never trusted:
 * `decodeMessage` builds each message from fields that it has checked. Any mistake becomes one
 * error that names the path.
 */
import {
  BadField, fieldsOf, history, integer, keyString, linkUrl, list, name, replicaId, spaceId, text,
  vector, type Fields,
} from '../data/check.js';
import { OxbowError } from '../data/error.js';
import type { Summary } from '../data/ids.js';
import * as limits from '../data/limits.js';
import type {
  BarrierMessage, BegunPage, Fail, Hello, LastCommits, Message, Open, Opened, Page, Welcome,
} from './message.js';
import {
  encodeEntry, encodeRows, encodeUpdate, parsed, readEntry, readMark, readRows, readUpdate,
  readUser,
} from './record-codec.js';
import { explain } from '../data/explain.js';
import { withCure } from '../data/with-cure.js';

/** Errors: `bad-value`, `message-too-large`. */
export function encodeMessage(message: Message): string {
  const frame = frameText(message);
  if (frame.length > limits.frameCharsMax) {
    throw new OxbowError(
      'message-too-large',
      withCure(
        `Cannot send '${message.kind}': found ${frame.length} chars, at most ` +
          `${limits.frameCharsMax} are allowed.`,
        explain('Write less at once.'),
      ),
    );
  }
  return frame;
}

/**
 * If `kinds` is given, messages of other kinds are refused before their fields are read. Errors:
 * `bad-message`, `message-too-large`, `unexpected-message`.
 */
export function decodeMessage(frame: string, kinds?: ReadonlySet<Message['kind']>): Message {
  return parsed(frame, 'frame', limits.frameCharsMax, (value) => readMessage(value, kinds));
}

function frameText(message: Message): string {
  switch (message.kind) {
    case 'updates':
      return `{"kind":"updates","space":${JSON.stringify(message.space)},` +
        `"updates":[${message.updates.map(encodeUpdate).join(',')}]}`;
    case 'commits':
      return `{"kind":"commits","space":${JSON.stringify(message.space)},` +
        `"history":${JSON.stringify(message.history)},` +
        `"entries":[${message.entries.map(encodeEntry).join(',')}]}`;
    case 'page':
      return pageText(message);
    default:
      return JSON.stringify(message);
  }
}

function pageText({ rows, ...head }: Page): string {
  const start = JSON.stringify(head);
  return rows === undefined ? start : `${start.slice(0, -1)},"rows":${encodeRows(rows)}}`;
}

function readMessage(value: unknown, kinds?: ReadonlySet<Message['kind']>): Message {
  const fields = fieldsOf(value, 'frame');
  // reason: the value may be anything; the default branch refuses unknown kinds.
  const kind = fields.kind as Message['kind'];
  if (kinds?.has(kind) === false) {
    throw new OxbowError('unexpected-message', explain('Such a message is not expected now.'));
  }
  switch (kind) {
    case 'updates':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        updates: list(fields.updates, 'updates', limits.updatesPerMessageMax, readUpdate),
      };
    case 'commits':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        history: history(fields.history, 'history'),
        entries: list(fields.entries, 'entries', limits.entriesPerMessageMax, readEntry),
      };
    case 'ack':
      return { kind, received: integer(fields.received, 'received') };
    case 'ping':
    case 'pong':
      return { kind };
    case 'page':
      return readPage(fields);
    case 'barrier':
    case 'barrier-at':
    case 'barrier-failed':
      return readBarrier(kind, fields);
    default:
      return readRareMessage(kind, fields);
  }
}

type Rare = Exclude<
  Message['kind'], 'updates' | 'commits' | 'ack' | 'ping' | 'pong' | 'page' | BarrierMessage['kind']
>;

function readRareMessage(kind: Rare, fields: Fields): Message {
  switch (kind) {
    case 'hello':
      return readHello(fields);
    case 'welcome':
      return {
        kind,
        version: integer(fields.version, 'version', 1),
        replica: replicaId(fields.replica, 'replica'),
        user: readUser(fields.user, 'user'),
        ...(fields.appVersion !== undefined && {
          appVersion: integer(fields.appVersion, 'appVersion'),
        }),
        ...(fields.keys !== undefined && {
          keys: list(fields.keys, 'keys', limits.serverKeysMax, (key) =>
            text(key, '', limits.publicKeyCharsMax)),
        }),
        ...readFeatures(fields),
        ...(fields.leader !== undefined && { leader: linkUrl(fields.leader, 'leader') }),
        ...readRenewal(fields),
      };
    case 'open':
      return readOpen(fields);
    case 'opened':
      return readOpened(fields);
    case 'transfer':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        history: history(fields.history, 'history'),
        csn: integer(fields.csn, 'csn'),
        at: integer(fields.at, 'at', 0, limits.atMax),
        lamport: integer(fields.lamport, 'lamport', 0, limits.lamportMax),
        ...(fields.outcomesSince !== undefined && {
          outcomesSince: integer(fields.outcomesSince, 'outcomesSince'),
        }),
        ...(fields.deletedCsn === undefined
          ? {} : { deletedCsn: integer(fields.deletedCsn, 'deletedCsn') }),
        ...(fields.erasedCsn !== undefined && { erasedCsn: integer(fields.erasedCsn, 'erasedCsn') }),
        ...(fields.returningCsn !== undefined
          && { returningCsn: integer(fields.returningCsn, 'returningCsn') }),
        ...(fields.timestampUs !== undefined
          && { timestampUs: integer(fields.timestampUs, 'timestampUs') }),
      };
    case 'have':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        csn: integer(fields.csn, 'csn'),
        hashes: list(fields.hashes, 'hashes', limits.pagesPerTransferMax, (item) => hash(item, '')),
        ...(fields.begun !== undefined && {
          begun: list(fields.begun, 'begun', limits.pagesBegunMax, readBegun),
        }),
      };
    case 'transferred':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        csn: integer(fields.csn, 'csn'),
        pages: integer(fields.pages, 'pages', 0, limits.pagesPerTransferMax),
        ...(fields.hash !== undefined && { hash: hash(fields.hash, 'hash') }),
      };
    case 'held':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        completion: integer(fields.completion, 'completion', 1),
      };
    case 'leave':
      return { kind, space: spaceId(fields.space, 'space') };
    case 'fail':
      return readFail(fields);
    default:
      return refuseKind(kind);
  }
}

/** The compiler makes sure that no kind was forgotten. A peer can still send an unknown one. */
function refuseKind(kind: never): never {
  if (typeof kind !== 'string') throw new BadField('kind', explain('is not a string'));
  throw new BadField('kind', explain('is not known'));
}

function readHello(fields: Fields): Hello {
  const versions = list(fields.versions, 'versions', 2, (item) => integer(item, '', 1));
  const [oldest, newest] = versions;
  if (oldest === undefined || newest === undefined || oldest > newest) {
    throw new BadField('versions', explain('is not a range'));
  }
  const hello: Hello = {
    kind: 'hello',
    versions: [oldest, newest],
    ...(fields.sdkVersion !== undefined && {
      sdkVersion: text(fields.sdkVersion, 'sdkVersion', limits.codeCharsMax),
    }),
    app: name(fields.app, 'app', limits.nameCharsMax),
    appVersion: integer(fields.appVersion, 'appVersion'),
    replica: replicaId(fields.replica, 'replica'),
    ...(fields.unreachable !== undefined && {
      unreachable: linkUrl(fields.unreachable, 'unreachable'),
    }),
    ...readRenewal(fields), ...readFeatures(fields),
  };
  if (fields.token === undefined) return hello;
  return { ...hello, token: text(fields.token, 'token', limits.tokenCharsMax) };
}

export const readFeatures = ({ features }: Fields): Pick<Welcome, 'features'> =>
  (features === undefined ? {} : {
    features: list(features, 'features', limits.featuresMax, (one) =>
      text(one, '', limits.codeCharsMax)),
  });

const readRenewal = ({ renewal }: Fields): Pick<Hello, 'renewal'> =>
  (renewal === undefined ? {} : { renewal: integer(renewal, 'renewal') });

function readRecovery(value: unknown): NonNullable<Open['recovery']> {
  const { endsAt, holdsNewWork } = fieldsOf(value, 'recovery');
  return { endsAt: integer(endsAt, 'endsAt'), holdsNewWork: holdsNewWork === true };
}

function readOpen(fields: Fields): Open {
  const wants = fields.wants;
  if (wants !== 'all' && wants !== 'updates') {
    throw new BadField('wants', explain('is neither all nor updates'));
  }
  return {
    kind: 'open',
    space: spaceId(fields.space, 'space'),
    round: integer(fields.round, 'round', 1),
    wants,
    summary: readSummary(fields.summary),
    settledSeq: integer(fields.settledSeq, 'settledSeq'),
    ...(fields.newest === undefined ? {} : { newest: readMark(fields.newest) }),
    ...((fields.right === 'r' || fields.right === 'rw') && { right: fields.right }),
    ...(fields.recovery !== undefined && { recovery: readRecovery(fields.recovery) }),
    ...(fields.begunCsn !== undefined && { begunCsn: integer(fields.begunCsn, 'begunCsn') }),
    ...(fields.last !== undefined && { last: readLast(fields.last) }),
  };
}

function readLast(value: unknown): LastCommits {
  const { at, seqs } = fieldsOf(value, 'last');
  return { at: integer(at, 'last.at'), seqs: vector(seqs, 'last.seqs') };
}

function readOpened(fields: Fields): Opened {
  return {
    kind: 'opened',
    space: spaceId(fields.space, 'space'),
    round: integer(fields.round, 'round', 1),
    summary: readSummary(fields.summary),
    settledSeq: integer(fields.settledSeq, 'settledSeq'),
    ...(fields.newest === undefined ? {} : { newest: readMark(fields.newest) }),
    completion: integer(fields.completion, 'completion'),
  };
}

function readPage(fields: Fields): Page {
  const page: Page = {
    kind: 'page',
    space: spaceId(fields.space, 'space'),
    csn: integer(fields.csn, 'csn'),
    index: integer(fields.index, 'index', 0, limits.pagesPerTransferMax - 1),
    // The ledger uses the empty name (see `LEDGER_TABLE`).
    table: fields.table === '' ? '' : name(fields.table, 'table', limits.tableCharsMax),
    hash: hash(fields.hash, 'hash'),
  };
  if (fields.rows === undefined) return page;
  const whole = { ...page, rows: readRows(fields.rows, 'rows') };
  if (fields.from === undefined) return whole;
  return { ...whole, from: integer(fields.from, 'from'), more: fields.more === true };
}

function readBegun(value: unknown): BegunPage {
  const fields = fieldsOf(value, '');
  return { hash: hash(fields.hash, 'hash'), rows: integer(fields.rows, 'rows') };
}

function readBarrier(kind: BarrierMessage['kind'], fields: Fields): BarrierMessage {
  const head = {
    space: spaceId(fields.space, 'space'), id: integer(fields.id, 'id', 1), past: fields.past,
  };
  switch (kind) {
    case 'barrier': {
      const { reserves } = fields;
      return { kind, ...head, ...(typeof reserves === 'boolean' && { reserves }) };
    }
    case 'barrier-at':
      return {
        kind, ...head, csn: integer(fields.csn, 'csn'),
        ...(fields.isUnbound === true && { isUnbound: true }),
      };
    case 'barrier-failed':
      return { kind, ...head, code: text(fields.code, 'code', limits.codeCharsMax) };
  }
}

function readFail(fields: Fields): Fail {
  const fail: Fail = {
    kind: 'fail',
    code: text(fields.code, 'code', limits.codeCharsMax),
    message: text(fields.message, 'message', limits.textCharsMax),
    ...(fields.space === undefined ? {} : { space: spaceId(fields.space, 'space') }),
    ...(fields.sendingOnly === true ? { sendingOnly: true } : {}),
    ...(fields.redirect === undefined ? {} : { redirect: linkUrl(fields.redirect, 'redirect') }),
    ...(fields.history === undefined ? {} : { history: history(fields.history, 'history') }),
    ...(fields.deletedAt !== undefined && { deletedAt: integer(fields.deletedAt, 'deletedAt') }),
  };
  if (fields.retryMs === undefined) return fail;
  return { ...fail, retryMs: integer(fields.retryMs, 'retryMs') };
}

export function readSummary(value: unknown): Summary {
  const fields = fieldsOf(value, 'summary');
  const summary: Summary = {
    history: history(fields.history, 'summary.history'),
    csn: integer(fields.csn, 'summary.csn'),
    vector: vector(fields.vector, 'summary.vector'),
  };
  if (summary.history === '' && summary.csn > 0) {
    throw new BadField('summary.history', explain('is empty although something is committed'));
  }
  return summary;
}

function hash(value: unknown, path: string): string {
  const string = keyString(value, path, limits.hashCharsMax);
  if (string === '') throw new BadField(path, explain('is empty'));
  return string;
}

