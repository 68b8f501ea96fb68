/**
 * Waits until a replica has everything that a session token describes (guarantees.ts). Few pages
 * need this, so it is loaded on demand.
 */
import {
  isSpaceId, OxbowError,
  type Holder, type LedgerLine, type ReplicaId, type SpaceId, type Summary, type UpdateId,
  type VersionVector,
} from '../protocol/index.js';
import * as limits from '../protocol/data/limits.js';
import type { SpaceReplica } from '../replica/space/space.js';
import { reissuedUpTo } from '../replica/identity/reissued-up-to.js';
import type { Waiting } from '../host/closing.js';
import { withSpace, type LendingParts } from './lending.js';
import { exactJson } from '../protocol/data/exact-json.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';

/** The part of a space that the guarantees need. */
export interface Covering extends Holding {
  /**
   * All pending updates. Those that are not saved yet are missing in the summary, although the
   * tentative view shows them.
   */
  pending(): readonly { readonly id: UpdateId; readonly own: boolean }[];
  ledger(): readonly Pick<LedgerLine, 'replica' | 'seq'>[];
  /** Whether this replica id is ours, or was ours before. */
  wasOurs(replica: ReplicaId): boolean;
  subscribe(fn: () => void): () => void;
}

export interface SessionParts extends LendingParts<{ readonly replica: Covering }> {
  /** What the app has seen and written in the spaces that it has used last, open or not. */
  readonly seen: () => readonly (readonly [space: SpaceId, seen: Seen])[];
}

/**
 * A session guarantee. It says what must hold at the other replica:
 *
 * - `read-your-writes`: it shows everything that the session wrote.
 * - `monotonic-reads`: it shows everything that the session saw.
 * - `writes-follow-reads`: its new writes come after everything that the session saw.
 * - `monotonic-writes`: its new writes come after everything that the session wrote.
 */
export type Guarantee =
  'read-your-writes' | 'monotonic-reads' | 'writes-follow-reads' | 'monotonic-writes';

/** The options of `session.waitFor`. */
export interface WaitOptions extends Waiting {
  /** How long to wait, in milliseconds. Default: 10,000. */
  readonly timeoutMs?: number;
  /** The guarantees to wait for. Default: all four. */
  readonly guarantees?: readonly Guarantee[];
}

/** What the session has seen and written in one space. */
export interface Seen {
  /** Everything that the first replica had when it made the token. */
  readonly read: Summary;
  /** The updates that the session itself has written there. */
  readonly wrote: VersionVector;
}

interface Wanted extends Waiting {
  readonly space: SpaceId;
  readonly seen: Seen;
  readonly timeoutMs: number;
  readonly guarantees: readonly Guarantee[];
}

const ALL: readonly Guarantee[] =
  ['read-your-writes', 'monotonic-reads', 'writes-follow-reads', 'monotonic-writes'];

/** Carries out `Session.waitFor`, with the same errors. */
export async function waitForSeen(
  parts: SessionParts, token: string, options: WaitOptions,
): Promise<void> {
  mustKnowOptions('session.waitFor', options, { timeoutMs: true, guarantees: true, signal: true });
  const { timeoutMs = 10_000, guarantees = ALL, signal } = options;
  await Promise.all(readToken(token).map(([space, seen]) =>
    withSpace(parts, space, { signal }, ({ replica }) =>
      covered(parts, replica, { space, seen, timeoutMs, guarantees, signal }))));
}

function covered(
  { closing, clock }: SessionParts, replica: Covering,
  { space, seen, timeoutMs, guarantees, signal }: Wanted,
): Promise<void> {
  return closing.race((resolve, reject) => {
    const check = (): void => {
      if (guarantees.every((guarantee) => holds(guarantee, replica, seen))) resolve();
    };
    const stop = replica.subscribe(check);
    const cancel = clock.after(timeoutMs, () => reject(behind(space, timeoutMs)));
    check();
    return () => {
      stop();
      cancel();
    };
  }, { signal });
}

type Holding = Pick<Holder, 'summary' | 'settledSeq'> & Pick<SpaceReplica, 'insides'>;

/**
 * True if the replica has what the guarantee needs: either what the session wrote, or everything
 * that it saw. The paper has a table of this (guarantees.ts).
 */
function holds(guarantee: Guarantee, replica: Holding, { read, wrote }: Seen): boolean {
  switch (guarantee) {
    case 'read-your-writes':
    case 'monotonic-writes':
      return coversVector(replica, stillInDoubt(replica, { read, wrote }));
    case 'monotonic-reads':
    case 'writes-follow-reads':
      return covers(replica, read);
  }
}

/**
 * The server does not list replicas that wrote long ago. But if the session's writes were committed
 * when the token was made, the number of its last commit shows that they are here.
 */
function stillInDoubt(replica: Holding, { read, wrote }: Seen): VersionVector {
  if (read.history === '' || !covers(replica, { ...read, vector: {} })) return wrote;
  return Object.fromEntries(Object.entries(wrote).filter(([author]) =>
    Object.hasOwn(read.vector, author) || replica.settledSeq(author) > 0));
}

/** Whether the replica has everything in the summary. */
function covers(replica: Holding, wanted: Summary): boolean {
  const { history, csn } = replica.summary();
  if (wanted.history !== '' && (history !== wanted.history || csn < wanted.csn)) return false;
  return coversVector(replica, wanted.vector);
}

function coversVector(replica: Holding, wanted: VersionVector): boolean {
  const held: Readonly<Record<string, number>> = replica.summary().vector;
  const anew: Readonly<Record<string, number>> = reissuedUpTo(replica.insides.state);
  return Object.entries(wanted).every(([author, seq]) =>
    Math.max(held[author] ?? 0, anew[author] ?? 0, replica.settledSeq(author)) >= seq);
}

function readToken(token: string): (readonly [space: SpaceId, seen: Seen])[] {
  const spaces = fieldOf(parsed(token), 'spaces');
  if (typeof spaces !== 'object' || spaces === null) throw badToken();
  const entries = Object.entries(spaces);
  if (entries.length > limits.spacesOpenMax) throw badToken();
  return entries.map(([space, seen]) => {
    if (!isSpaceId(space) || !isSeen(seen)) throw badToken();
    return [space, seen] as const;
  });
}

function parsed(token: string): unknown {
  try {
    return exactJson(token);
  } catch {
    throw badToken();
  }
}

function fieldOf(value: unknown, name: string): unknown {
  if (typeof value !== 'object' || value === null) return undefined;
  // reason: every field of an object out of JSON.parse is still unknown.
  return (value as Record<string, unknown>)[name];
}

function isSeen(value: unknown): value is Seen {
  const read = fieldOf(value, 'read');
  return typeof fieldOf(read, 'history') === 'string' && Number.isSafeInteger(fieldOf(read, 'csn'))
    && isVector(fieldOf(read, 'vector')) && isVector(fieldOf(value, 'wrote'));
}

const isVector = (value: unknown): value is VersionVector =>
  typeof value === 'object' && value !== null && Object.values(value).every(Number.isSafeInteger);

const badToken = (): OxbowError =>
  new OxbowError('bad-session-token', 'This is not a session token. Take one from session().token().');

const behind = (space: SpaceId, timeoutMs: number): OxbowError => new OxbowError(
  'session-behind',
  `Space '${space}' did not get everything that the session has seen within ${timeoutMs} ms. Go online, or wait longer.`,
);
