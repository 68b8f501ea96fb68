/**
 * Reads several spaces as they were at one moment in the past (`replica.read` with `at`). The rows
 * come from the server, because a replica has only the present ones. The rows of a past moment
 * never change, so the spaces are asked one after the other, page by page, and still fit together.
 * Only a restore or a failover can give a moment other rows, and then the read starts over.
 */
import type { Clock } from '../../drivers/clock.js';
import {
  Tables, type AppDefinition, type Reader, type ReadTx, type SpacesTx,
} from '../../model/index.js';
import { inPresentForm, type PastRows } from '../../model/define/past-form.js';
import { OxbowError, type PastQuestion, type SpaceId } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type { PastAnswer } from './machine/past-questions.js';
import type { PastOptions } from '../../host/closing.js';
import { queryRows, type MomentParts, type ReadParts } from './moment.js';
import { unread } from '../../api/unanswered.js';

export interface PastParts<A extends AppDefinition>
  extends Pick<MomentParts<A>, 'spaces' | 'replicaOf'> {
  readonly clock: Pick<Clock, 'after'>;
  /** See `askPast`. */
  readonly askPast: (
    space: SpaceId, question: PastQuestion, answered: (answer: PastAnswer) => void,
  ) => () => void;
  readonly report: (error: OxbowError) => void;
}

export interface PastEvents {
  /** All rows are here. */
  found(rows: ReadonlyMap<SpaceId, Reader>): void;
  failed(error: OxbowError): void;
}

/** Carries out `replica.read` with `at` after the spaces are open. */
export function readPast<A extends AppDefinition, R>(
  parts: PastParts<A> & ReadParts<A>, at: Date | number | 'now', options: PastOptions,
  fn: (tx: SpacesTx<ReadTx<A>>) => R,
): Promise<R> {
  const { clock, closing } = parts;
  const { timeoutMs = 5_000 } = options;
  const isNow = at === 'now';
  const atUs = momentOf(isNow ? clock.now() : at);
  return closing.race<R>((resolve, reject) => {
    const read: PastRead<A> = new PastRead(parts, atUs, {
      found: (rows) => {
        try {
          const timestamp = timestampOf(read.atUs);
          resolve(queryRows(parts, rows, (tx) => fn({ ...tx, timestamp })));
        } catch (error) {
          reject(error);
        }
      },
      failed: reject,
    });
    const cancel = clock.after(timeoutMs, () =>
      reject(read.lastRefusal === 'moment-ahead' ? notPassed(timeoutMs) : unread(parts.health(), timeoutMs)));
    read.begin(isNow);
    return () => {
      read.stop();
      cancel();
    };
  }, options);
}

/**
 * The moment in microseconds since 1970. A timestamp has a fraction, and is exact. A whole number
 * is a date, and commits of the same millisecond count as earlier. Errors: `bad-moment`.
 */
export function momentOf(at: Date | number): number {
  const ms = Number(at);
  const us = Number.isInteger(ms) ? ms * 1_000 + 999 : Math.round(ms * 1_000);
  if (us >= 0 && Number.isSafeInteger(us)) return us;
  throw new OxbowError(
    'bad-moment', 'Cannot read the past: give `at` a timestamp, a valid date, or `\'now\'`.',
  );
}

/** The value for which `momentOf` returns this moment. */
export const timestampOf = (us: number): number => (us % 1_000 === 999 ? us - 999 : us) / 1_000;

export class PastRead<A extends AppDefinition> {
  readonly #parts: PastParts<A>;
  /** The moment. It changes once if the server chooses it. */
  atUs: number;
  #isNow = false;
  readonly #events: PastEvents;
  readonly #rows = new Map<SpaceId, PastRows>();
  /** The history of the pages that have arrived. */
  #history: string | undefined;
  #wasNow = false;
  #chars = 0;
  #isOver = false;
  #stopAsking = (): void => undefined;
  #cancelPause = (): void => undefined;
  /** Why the server could not answer the last question. */
  lastRefusal: string | undefined;

  constructor(parts: PastParts<A>, atUs: number, events: PastEvents) {
    this.#parts = parts;
    this.atUs = atUs;
    this.#events = events;
  }

  /** `isNow`: the server chooses the moment. */
  begin(isNow = false): void {
    this.#isNow = this.#wasNow = isNow;
    this.#history = undefined;
    this.#rows.clear();
    this.#chars = 0;
    this.#next();
  }

  stop(): void {
    this.#isOver = true;
    this.#stopAsking();
    this.#cancelPause();
  }

  #next(): void {
    const { spaces, report } = this.#parts;
    const space = spaces.find((other) => !this.#rows.has(other));
    if (space !== undefined) return this.#ask(space, undefined, new Tables(this.#app));
    this.#isOver = true;
    const shown = new Map<SpaceId, Reader>();
    for (const [name, sent] of this.#rows) shown.set(name, inPresentForm(this.#app, sent, report));
    this.#events.found(shown);
  }

  get #app(): AppDefinition {
    const [first] = this.#parts.spaces;
    if (first === undefined) throw new OxbowError('bad-space', 'Name at least one space.');
    return this.#parts.replicaOf(first).insides.state.runner.app;
  }

  /** `rows` has the pages before this one. */
  #ask(space: SpaceId, after: string | undefined, rows: Tables): void {
    const { askPast, clock } = this.#parts;
    this.#stopAsking();
    const question = { at: this.atUs, after, ...(this.#isNow && { isNow: true }) };
    this.#stopAsking = askPast(space, question, (answer) => {
      if (this.#isOver) return;
      // Otherwise the same question would be asked again if the page returns from the cache.
      this.#stopAsking();
      if (answer.kind === 'rows') {
        this.#history ||= answer.history;
        if (answer.history && answer.history !== this.#history) return this.begin(this.#wasNow);
        this.#isNow = false;
        this.#chars += answer.chars;
        if (this.#chars > limits.stagedCharsMax) return this.#fail(tooLarge());
        rows.apply(answer.rows);
        if (answer.next !== undefined) return this.#ask(space, answer.next, rows);
        this.#rows.set(space, { rows, form: answer.form });
        return this.#next();
      }
      if (this.#isNow && answer.code === 'moment-ahead' && answer.since !== undefined) {
        this.#isNow = false;
        this.atUs = answer.since;
        this.#cancelPause = clock.after(0, () => this.#ask(space, after, rows));
        return;
      }
      const error = refusalOf(space, answer);
      if (error !== undefined) return this.#fail(error);
      this.lastRefusal = answer.code;
      this.#cancelPause = clock.after(limits.barrierRetryMs, () => this.#ask(space, after, rows));
    });
  }

  #fail(error: OxbowError): void {
    this.#isOver = true;
    this.#events.failed(error);
  }
}

/** Undefined: ask again. */
export function refusalOf(
  space: string, { code, since }: { readonly code: string; readonly since?: number | undefined },
): OxbowError | undefined {
  if (code === 'history-off') {
    return new OxbowError(
      code, 'The server does not keep the past. Give `oxbow serve` the flag `--history 1h`, or `createServer` the option `limits: { historyMs: 3_600_000 }`. All nodes of a cluster need the same.',
    );
  }
  if (code === 'date-wrong') {
    return new OxbowError(
      code, "The server's time is ahead of the date, so a date names the wrong commits. Read at a timestamp or at 'now'. `oxbow cluster doctor` tells the cure.",
    );
  }
  if (code !== 'history-missing' || since === undefined) return undefined;
  const from = new Date(Math.ceil(since / 1_000)).toISOString();
  return new OxbowError(
    code, `The past of '${space}' is only known from ${from} on. Read a later moment, or keep more with \`--history\` or \`limits.historyMs\`.`,
  );
}

const tooLarge = (): OxbowError => new OxbowError(
  'transfer-too-large', 'The spaces have too many rows to read them at once. Read fewer spaces together.',
);

const notPassed = (timeoutMs: number): OxbowError => new OxbowError(
  'read-unavailable',
  `Could not read the past within ${timeoutMs} ms. The servers are not sure that this moment has passed. Read an earlier one, or wait longer.`,
);
