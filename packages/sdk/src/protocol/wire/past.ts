/**
 * What the field `past` of the barrier messages contains, when a client asks for rows as they were
 * at a moment in the past. Few pages do that, so `decodeMessage` does not check this field. The
 * receiver calls these functions.
 */
import { BadField, fieldsOf, integer, replicaId, text } from '../data/check.js';
import { encodeMessage } from './codec.js';
import { OxbowError } from '../data/error.js';
import * as limits from '../data/limits.js';
import type { BarrierAt } from './message.js';
import { decodeEffects, encodeEffects } from './effects-codec.js';
import type { Effect, Row } from '../data/update.js';

export interface PastQuestion {
  /** The moment, in microseconds since 1970. */
  readonly at: number;
  /**
   * Asks for the present by the server's time instead. The answer is the refusal `moment-ahead`,
   * with this time in `past`.
   */
  readonly isNow?: boolean | undefined;
  /** `next` of the page before. Undefined: begin with the first row. */
  readonly after?: string | undefined;
}

/** Some of the rows of a space as they were at the moment. No row is null. */
export interface PastPage {
  readonly rows: readonly Effect[];
  /** Undefined: these were the last rows. */
  readonly next?: string | undefined;
  /**
   * The row that records the present form of the space, if it has one (model/define/steps-run.ts).
   */
  readonly form?: Row | undefined;
  /** The history to which the rows belong. */
  readonly history?: string | undefined;
}

/** Undefined: this is no valid question. */
export function readPastQuestion(value: unknown): PastQuestion | undefined {
  try {
    const { at, after, isNow } = fieldsOf(value, 'past');
    return { at: integer(at, 'at'), after: placeIn(after), ...(isNow === true && { isNow }) };
  } catch (error) {
    if (error instanceof BadField) return undefined;
    throw error;
  }
}

/** The text of the message that answers with a page. Errors: `message-too-large`. */
export function encodePastPage(head: Omit<BarrierAt, 'past'>, page: PastPage): string {
  const { rows, next, form, history } = page;
  const fields = JSON.stringify({ next, form, history }).slice(1, -1);
  return `${encodeMessage(head).slice(0, -1)},"past":{${fields}${fields && ','}"rows":${encodeEffects(rows)}}}`;
}

/** Also returns the length of the rows as text. Undefined: this is no valid page. */
export function readPastPage(
  value: unknown,
): (PastPage & { readonly chars: number }) | undefined {
  try {
    const { rows, next, form, history } = fieldsOf(value, 'past');
    const string = JSON.stringify(rows ?? null);
    return {
      rows: decodeEffects(string), next: placeIn(next), chars: string.length,
      form: form === undefined ? undefined : fieldsOf(form, 'form'),
      history: history === undefined ? undefined : replicaId(history, 'history'),
    };
  } catch (error) {
    const isBad = error instanceof BadField ||
      (error instanceof OxbowError && error.code === 'bad-message');
    if (isBad) return undefined;
    throw error;
  }
}

const placeIn = (value: unknown): string | undefined =>
  (value === undefined ? undefined : text(value, 'place', limits.pastPlaceCharsMax));
