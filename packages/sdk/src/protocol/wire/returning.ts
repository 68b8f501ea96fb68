/**
 * What devices and servers must agree on when lost work returns: which commits can return at all,
 * how two results are compared, and how the server tells an author that a result has changed.
 */
import { updateKey, type SpaceId } from '../data/ids.js';
import type {
  CommitEntry, Effect, FormerPlace, KeyText, Outcome, Parts, Update,
} from '../data/update.js';
import { checksum } from './page.js';

/** True for the mutations of a backend's locks, jobs, cursors and mirror. */
export const isCoordination = (name: string): boolean => /^oxbow[A-Z]/.test(name);

/** The lock that the worker of a space's jobs holds. */
export const JOBS_LOCK = 'jobs';

/** True if the mirror has made the commit. It writes to other spaces from one of its own. */
export const isMirrored = ({ of }: CommitEntry): boolean =>
  of?.space.startsWith('feeds/mirror-') === true;

/**
 * False for a commit that nobody must wait for: a rejection, or the work of the server, of
 * `transact`, or of a backend's coordination, which only made sense at its time.
 */
export function mayReturn(entry: CommitEntry): boolean {
  const { outcome, of, body: { name = '' } = {} } = entry;
  if (of !== undefined) return !isMirrored(entry);
  return outcome.kind !== 'rejected' && name[0] !== '.' && !isCoordination(name);
}

/** What the retry of a lost commit has in `Context.histories`. No real history has this ID. */
export const LOST_HISTORY = 'lost';

/** True for the place of a commit. False for new work, and for an update that was still pending. */
export const wasCommitted = (
  was: FormerPlace | undefined,
): was is FormerPlace & { readonly csns: Parts } => was?.csns !== undefined;

/** True if the device knows the number of its lost commit in this space. */
export const wasCommittedIn = (was: FormerPlace | undefined, space: string): boolean =>
  Object.hasOwn(was?.csns ?? {}, space);

/**
 * True if the update has got a new ID in its home `space`. That renews its `context.csn`, which
 * then no longer tells what its author had seen.
 */
export const isReissued = ({ formerly, context }: Update, space: SpaceId): boolean =>
  (formerly ?? context.spaces?.[space]) !== undefined;

/**
 * The rejection of an update or of its retry, if the other one has already done what the user last
 * asked for. It is no conflict, because a further retry would do that again.
 */
export const ALREADY_DONE: Outcome =
  { kind: 'rejected', code: 'already-retried', detail: { isDone: true } };

/** False for the server's own tables, and for jobs, whose rows have the time of their commit. */
export const isShownTable = ({ table }: Pick<Effect, 'table'>): boolean =>
  table[0] !== '.' && !table.startsWith('oxbowJob');

/**
 * A hash that is equal for equal rows, whatever the order of the writes and of their fields.
 * Devices store it, so it must never change.
 */
export function hashOfRows(effects: readonly Effect[]): number {
  const lines = effects.filter(isShownTable)
    .map(({ table, key, row }) => JSON.stringify([table, key, row], inFixedForm));
  return Number.parseInt(checksum(lines.sort().join()).slice(0, 13), 16);
}

function inFixedForm(_: string, value: unknown): unknown {
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  if (value instanceof Map || value instanceof Set) return [...value];
  return Object.entries(value).filter(([, field]) => field !== undefined)
    .sort(([a], [b]) => (a < b ? -1 : 1));
}

export const isSameOutcome = (a: Outcome, b: { kind: string; index?: number }): boolean =>
  a.kind === b.kind && (a.kind !== 'alternative' || a.index === b.index);

/**
 * What the server has to say about an update that it has applied:
 *
 * - `result`: it was recovered, and has another outcome or other rows than before.
 * - `order`: it came after newer updates, or ones whose authors had seen it, and
 *   has changed their rows. Or it came before a peer's update whose rows it has used.
 * - `unverified`: it was recovered, but its rows could not be compared.
 */
export type Remark = 'result' | 'order' | 'unverified';

/** The key under which the table of outcomes has the remark for all copies of this update. */
export const remarkKey = (
  { id, formerly = id, at }: Pick<Update, 'id' | 'formerly' | 'at'>,
): KeyText => `remark ${updateKey(formerly)} ${at}`;
