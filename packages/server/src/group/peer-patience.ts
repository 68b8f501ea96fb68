/**
 * Bounds how long the updates of a device wait for updates of its peers (predecessors.ts), whose
 * authors may never return. The device counts that time too, but only while its app runs, so a user
 * whose visits are short would wait for ever.
 *
 * All pending updates of a device in one space share one allowance, because a peer could otherwise
 * hold up each of them in turn. Only the time in which the device keeps asking is counted.
 */
import {
  limits, profileOf, updateKey, type Predecessor, type SpaceId, type Update,
} from '@oxbow/sdk/internal';
import { PAUSE_MAX_MS } from '../space/shown/awaited-peers.js';

/** This leaves time for one more refusal and the commit, before `replica.sync` gives up. */
const PATIENCE_MS = limits.stallMs - 10_000;
/** If the allowance of a device is forgotten, its wait starts again. */
const ALLOWANCES_MAX = 4_096;

interface Allowance {
  spentMs: number;
  /** The update that was last held up, the time, and the number of its home's next commit. */
  held: { readonly key: string; readonly atMs: number; readonly nextCsn: number };
  /** By `laneOf`, the number of the first update that was looked for and has not been found. */
  readonly missed: Map<string, number>;
}

export class PeerPatience {
  readonly #allowances = new Map<string, Allowance>();

  /** Call it each time that the update waits for these predecessors of peers. */
  spend(
    home: SpaceId, update: Update, absent: readonly Predecessor[],
    { atMs, nextCsn }: Omit<Allowance['held'], 'key'>,
  ): void {
    const held = { key: updateKey(update.id), atMs, nextCsn };
    const allowance = this.#allowanceOf(home, update) ?? { spentMs: 0, held, missed: new Map() };
    if (allowance.held.key === held.key) {
      allowance.spentMs += Math.min(atMs - allowance.held.atMs, PAUSE_MAX_MS);
    }
    allowance.held = held;
    for (const one of absent) {
      const seq = Math.min(one.seq, allowance.missed.get(laneOf(one)) ?? Infinity);
      keepNewest(allowance.missed, laneOf(one), seq, limits.needsMax);
    }
    keepNewest(this.#allowances, keyOf(home, update), allowance, ALLOWANCES_MAX);
  }

  /** Call it if a predecessor has come. Later ones of its author are then looked for again. */
  noteFound(home: SpaceId, update: Update, one: Predecessor): void {
    const missed = this.#allowanceOf(home, update)?.missed;
    if (one.seq >= (missed?.get(laneOf(one)) ?? Infinity)) missed?.delete(laneOf(one));
  }

  /**
   * True if the update goes without this predecessor. It waits at least once for each peer, because
   * another group needs time to say what it has.
   */
  givesUp(home: SpaceId, update: Update, one: Predecessor): boolean {
    const allowance = this.#allowanceOf(home, update);
    return allowance !== undefined && allowance.spentMs >= PATIENCE_MS
      && one.seq >= (allowance.missed.get(laneOf(one)) ?? Infinity);
  }

  /** An update that was made after the last wait had ended starts with a whole allowance. */
  #allowanceOf(home: SpaceId, update: Update): Allowance | undefined {
    const allowance = this.#allowances.get(keyOf(home, update));
    if (allowance === undefined || allowance.held.key === updateKey(update.id)) return allowance;
    return update.context.csn < allowance.held.nextCsn ? allowance : undefined;
  }
}

const keyOf = (home: SpaceId, { id }: Update): string => `${profileOf(id.replica)} ${home}`;

/** The updates of one replica in one space arrive in the order of their numbers. */
const laneOf = ({ space, replica }: Predecessor): string => `${replica} ${space}`;

function keepNewest<T>(all: Map<string, T>, key: string, item: T, sizeMax: number): void {
  all.delete(key);
  const [oldest = key] = all.set(key, item).keys();
  if (all.size > sizeMax) all.delete(oldest);
}
