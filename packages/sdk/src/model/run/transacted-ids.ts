/**
 * Remembers the ids of the work that `transact` has done, for at least seven days. The server keeps
 * the idempotency keys of calls over HTTP in the same way.
 *
 * The date alone must not end an id: if the server's clock jumped a year ahead, all work could be
 * done again. So the ids are stored in numbered generations, and a new generation begins when work
 * is done on another date than the last. A jump of any size counts as one day. An id is deleted
 * only if both its date and the number of later generations say that it is old.
 */
import type { Effect, KeyText, Row, SpaceId } from '../../protocol/index.js';
import { lanesOf } from '../rows/chance.js';
import { keyText, keyValue } from '../values/key.js';
import { TRANSACTED_TABLE } from '../rows/outcome-row.js';
import { ALL, PRIMARY, type Reader } from '../rows/reader.js';

const DAY_MS = 24 * 60 * 60 * 1000;
/**
 * An id is remembered at least until the end of the seventh day after its own. Once it is deleted,
 * it looks like a new one, and its work runs again.
 */
const DAYS = 7;
/** The day of the id, the seven after it, and two more for jumps of the clock. */
const GENERATIONS_KEPT = 1 + DAYS + 2;
/** The numbers of generations have six digits. This leaves room after any wrong date. */
const DAY_MAX = 500_000;
/**
 * Each update deletes at most this many old ids. It adds only one, so the table does not grow for
 * ever.
 */
const DELETED_MAX = 10;

interface Generation {
  /** The same as `day`, unless an earlier generation had that number or a higher one. */
  readonly number: number;
  /** The date of its ids, in days since 1970. */
  readonly day: number;
}

/**
 * The id as the other spaces of a call store it, in case its first space is deleted. Calls with
 * different first spaces may have the same id. The hash also keeps the id, which may name a person,
 * from staying in other spaces after such a deletion.
 */
export const idElsewhere = (first: SpaceId, id: string): string =>
  `.${lanesOf(`${first} ${id}`).map((lane) => (lane >>> 0).toString(36)).join('.')}`;

export const hasRun = (reader: Reader, id: string): boolean => remembered(reader, id) !== undefined;

/** The row that `remembering` has written for this id, if it is still there. */
export function remembered(reader: Reader, id: string): Row | undefined {
  return generationsIn(reader)
    .map(({ number }) => reader.row(TRANSACTED_TABLE, keyIn(number, id)))
    .find((row) => row !== undefined);
}

/** The writes that store the id of work that was done at this time, and delete some old ids. */
export function remembering(
  reader: Reader, id: string, atMs: number, fields: Row = {},
): readonly Effect[] {
  const table = TRANSACTED_TABLE;
  const day = Math.min(Math.floor(atMs / DAY_MS), DAY_MAX);
  const generations = generationsIn(reader);
  const [newest] = generations;
  if (newest?.day !== day) {
    generations.unshift({ number: Math.max(day, (newest?.number ?? -1) + 1), day });
  }
  const { number = day } = generations[0] ?? {};
  const row = number === day ? fields : { ...fields, day };
  const effects: Effect[] = [{ table, key: keyIn(number, id), row }];
  const old = generations.slice(GENERATIONS_KEPT).findLast((one) => Math.abs(day - one.day) > DAYS);
  if (old === undefined) return effects;
  const range = { from: startOf(old.number), to: startOf(old.number + 1) };
  const hits = reader.scan(table, PRIMARY, range, false);
  for (let i = 0; i < DELETED_MAX; i++) {
    const hit = hits.take();
    if (hit === undefined) break;
    effects.push({ table, key: hit.key, row: null });
  }
  return effects;
}

/** The newest comes first. Looks at one row of each. */
function generationsIn(reader: Reader): Generation[] {
  const generations: Generation[] = [];
  for (let range = ALL; ;) {
    const hit = reader.scan(TRANSACTED_TABLE, PRIMARY, range, true).take();
    if (hit === undefined) return generations;
    const number = Number.parseInt(String(keyValue(hit.key)), 10);
    const { day } = hit.row;
    generations.push({ number, day: typeof day === 'number' ? day : number });
    range = { ...ALL, to: startOf(number) };
  }
}

/** Writes the number so that the texts sort like the numbers. */
const textOf = (generation: number): string => String(generation).padStart(6, '0');
const startOf = (generation: number): KeyText => keyText(textOf(generation));
const keyIn = (generation: number, id: string): KeyText => keyText(`${textOf(generation)}/${id}`);
