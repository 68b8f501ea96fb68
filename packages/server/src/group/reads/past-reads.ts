/**
 * Lets clients read a space as it was at a moment in the past. The database has the former values
 * of all rows (store/records/former-rows.ts). This file makes sure that it is also complete up to
 * that moment, so that two reads of the same moment always agree:
 *
 * 1. The moment has passed on all clocks of the cluster. So commits that are made from now on get a
 *    later time.
 * 2. This server still leads, and no update over several groups is open in the space. The questions
 *    for up-to-date reads (barriers.ts) make sure of that.
 * 3. All commits that were under way when the client asked are chosen.
 * 4. The database has all of them.
 *
 * Then this moment is settled for the space. Later questions about it, such as those for the next
 * rows, go to the database at once.
 */
import { publicEffect, type SpaceId } from '@oxbow/sdk/internal';
import type { PastAsk, PastFound } from '../../space/store/state-store.js';
import { isDate } from '../../time/timestamps.js';
import type { Barriers } from './barriers.js';
import type { GroupOutputs } from '../parts/outputs.js';
import type { Pipeline } from '../spaces/pipeline.js';
import type { Guest } from '../spaces/space-directory.js';

export interface ClientPastAsk extends Omit<PastAsk, 'isSettled'> {
  /** The number that the client gave to its question. */
  readonly id: number;
  readonly reader: PastReader;
  /** See `PastQuestion.isNow`. */
  readonly isNow?: boolean | undefined;
  /** Called after step 3. The database is asked only if the reader then calls `read`. */
  readonly settled?: ((read: () => void) => void) | undefined;
}

/** The connection of the client that asks. */
export interface PastReader extends Guest {
  pastFound(space: SpaceId, id: number, found: PastFound): void;
  /** The client should ask again. */
  pastFailed(space: SpaceId, id: number, code: string, timeUs?: number): void;
}

export interface PastReadsParts {
  readonly outputs: Pick<GroupOutputs, 'readPast'>;
  readonly barriers: Pick<Barriers, 'ask'>;
  readonly pipeline: Pick<Pipeline, 'added' | 'hasChosen'>;
  /** True if all later commits in all groups get a time after this one. */
  readonly hasPassed: (atUs: number) => boolean;
  /** A time after all commits that anybody knows of. Undefined: it is not known yet. */
  readonly presentUs: () => number | undefined;
  /** See `CommitLog.isDateAhead`. */
  readonly isDateAhead: () => boolean;
}

interface Waiting {
  readonly ask: ClientPastAsk;
  /** How many commits this leader had made when the client asked. */
  readonly added: number;
}

/** For how many spaces the last settled moment is remembered. */
const SETTLED_MAX = 1_000;

export class PastReads {
  readonly #parts: PastReadsParts;
  /** For each space, a moment up to which the database is complete. */
  readonly #settled = new Map<SpaceId, number>();
  /** Questions that wait until earlier commits are chosen. */
  #waiting: Waiting[] = [];
  /** Questions to the database that are not answered yet. */
  readonly #asked = new Map<number, ClientPastAsk>();
  #lastTag = 0;

  constructor(parts: PastReadsParts) {
    this.#parts = parts;
  }

  ask(ask: ClientPastAsk): void {
    const { space, id, atUs, reader } = ask;
    const { barriers, pipeline, hasPassed, isDateAhead, presentUs } = this.#parts;
    if (ask.isNow === true) return reader.pastFailed(space, id, 'moment-ahead', presentUs());
    if (isDate(atUs) && isDateAhead()) return reader.pastFailed(space, id, 'date-wrong');
    const settledUs = this.#settled.get(space) ?? -1;
    if (atUs <= settledUs) {
      if (hasPassed(settledUs)) return this.#read(ask, true);
      // The time may have gone back from a wrong date.
      this.#settled.delete(space);
    }
    if (!hasPassed(atUs)) return reader.pastFailed(space, id, 'moment-ahead');
    const { added } = pipeline;
    barriers.ask({
      space, id, guest: reader,
      reader: {
        barrierReached: () => void this.#waiting.push({ ask, added }),
        barrierFailed: (_space, _id, code) => reader.pastFailed(space, id, code),
      },
    });
  }

  /** Call this at the end of each turn, after the barriers were answered. */
  told(): void {
    if (this.#waiting.length === 0) return;
    const { pipeline } = this.#parts;
    const due = this.#waiting.filter(({ added }) => pipeline.hasChosen(added));
    this.#waiting = this.#waiting.filter(({ added }) => !pipeline.hasChosen(added));
    for (const { ask } of due) this.#read(ask, false);
  }

  #read(ask: ClientPastAsk, isSettled: boolean): void {
    const { settled, ...rest } = ask;
    if (settled !== undefined) return settled(() => this.#read(rest, isSettled));
    const tag = ++this.#lastTag;
    this.#asked.set(tag, ask);
    const { space, atUs, after } = ask;
    this.#parts.outputs.readPast(tag, { space, atUs, after, isSettled });
  }

  /** The answer to `GroupOutputs.readPast`. Undefined: the database cannot answer now. */
  found(tag: number, found: PastFound | undefined): void {
    const ask = this.#asked.get(tag);
    if (ask === undefined) return;
    this.#asked.delete(tag);
    const { space, id, atUs, reader } = ask;
    if (found === undefined) return reader.pastFailed(space, id, 'store-busy');
    this.#noteSettled(space, atUs);
    const rows = found.kind === 'rows' && { rows: found.rows.map(publicEffect) };
    reader.pastFound(space, id, { ...found, ...rows });
  }

  #noteSettled(space: SpaceId, atUs: number): void {
    const before = this.#settled.get(space) ?? -1;
    this.#settled.delete(space);
    this.#settled.set(space, Math.max(before, atUs));
    const [oldest] = this.#settled.keys();
    if (this.#settled.size > SETTLED_MAX && oldest !== undefined) this.#settled.delete(oldest);
  }

  /**
   * Call this when data of the space was deleted. The database may not have done that yet, so later
   * questions must wait for it, and earlier ones must be asked again.
   */
  erased(space: SpaceId): void {
    this.#settled.delete(space);
    for (const [tag, ask] of [...this.#asked]) {
      if (ask.space !== space) continue;
      this.#asked.delete(tag);
      ask.reader.pastFailed(space, ask.id, 'space-not-open');
    }
  }

  /**
   * Call this when another server has become the leader. The connections of all clients that have
   * asked are closed by then.
   */
  forget(): void {
    this.#settled.clear();
    this.#waiting = [];
    this.#asked.clear();
  }
}
