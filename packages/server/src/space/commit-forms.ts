/** What a commit may contain, and how large it may be. */
import {
  copyCommit, encodeEffects, encodeEntry, invariant, limits as protocolLimits, MadeEntry, TOO_LARGE,
  TRANSACT, withoutArgsHash, type AppDefinition, type CommitEntry, type Parts, type Update,
} from '@oxbow/sdk/internal';
import { BATCH_HEAD_CHARS } from '../log/limits.js';
import { withKeyTime } from './ledger/call-keys.js';
import type { Corrections } from './ledger/corrections.js';
import { NO_EFFECTS, type Decision, type PartsElsewhere } from './decision.js';
import { birthEffects } from './running/migrate.js';

/** A commit that is prepared and has not changed any table yet. */
export interface Draft {
  readonly entry: CommitEntry;
  readonly update: Update;
}

/**
 * What surrounds the rows of an update in the log of another group: the names of the spaces, the
 * update and the transaction.
 */
const ELSEWHERE_HEAD_CHARS = 2 * 1024;

/** Room for the rows with which another group stores an id of `transact`, and deletes old ones. */
const ID_ROWS_CHARS = 8 * 1024;

const NO_FIT = new Error('too large');

/** What an update does in other spaces, and what must be written if it is rejected instead. */
interface Around {
  readonly parts: readonly Draft[];
  readonly elsewhere: PartsElsewhere | undefined;
  readonly corrections: Corrections;
}

/**
 * Returns the commit, or a rejection in its place if the commit is too large for a message or
 * cannot be encoded. An update that writes to several spaces is also rejected if its commits are
 * together too large for a log entry.
 */
export function fitting(
  { entry, update }: Draft, app: AppDefinition, { parts, elsewhere, corrections }: Around,
): { readonly entry: CommitEntry; readonly chars: number; readonly isWhole: boolean } {
  try {
    const { length } = encodeEntry(entry);
    let chars = length;
    for (const part of parts) chars += encodeEntry(part.entry).length + 1 + BATCH_HEAD_CHARS;
    for (const { effects } of elsewhere?.values() ?? []) {
      chars += encodeEffects(effects).length + ELSEWHERE_HEAD_CHARS;
      if (update.name === TRANSACT) chars += ID_ROWS_CHARS;
    }
    if (chars > protocolLimits.entryCharsMax) throw NO_FIT;
    return { entry, chars: length, isWhole: true };
  } catch {
    const rejection: Pick<CommitEntry, 'outcome' | 'effects'> = {
      outcome: TOO_LARGE,
      effects: entry.csn === 1 ? birthEffects(app) : NO_EFFECTS,
    };
    const corrected = corrections.addTo(rejection, update, entry.user);
    const small = copyCommit(withoutArgs(entry, update), corrected);
    return { entry: small, chars: encodeEntry(small).length, isWhole: false };
  }
}

/** The commit with the timestamp of its transaction. */
export function stamped(entry: CommitEntry, decidedUs: number, parts?: Parts): CommitEntry {
  const { body } = entry;
  invariant(body !== undefined, 'a commit that is being made has its update');
  // Without clocks, the groups only count. That is no timestamp.
  const timestampUs = entry.timestampUs === undefined ? undefined : decidedUs;
  const effects = withKeyTime(entry.effects, timestampUs);
  return new MadeEntry(copyCommit(entry, { timestampUs, effects, body, parts }));
}

/** The length of the rows that an update writes to spaces of other groups. */
export function charsWrittenIn(elsewhere: PartsElsewhere): number {
  let chars = 0;
  for (const { effects } of elsewhere.values()) {
    if (effects.length > 0) chars += encodeEffects(effects).length;
  }
  return chars;
}

/**
 * The update as the log has it. If it uses other spaces, its arguments may contain their rows, and
 * deleting such a space could not erase them here. An unknown mutation may be of this kind, and
 * `transact` is. An author without the right to write gets no arguments into the space either.
 */
export function toldOf(
  update: Update, app: AppDefinition, { isUnentitled }: Decision<unknown>,
): Update {
  const { name, context } = update;
  const { csn, vector, aheadMs, spaces, dates, awaited, seen, lost, isUnsure, was } = context;
  const isPlain = (aheadMs ?? spaces ?? dates ?? awaited ?? lost ?? isUnsure ?? was) === undefined
    && (seen ?? context.histories ?? context.isExpendable ?? context.sawFailedRow) === undefined
    && (context.replaced ?? context.overwrites ?? context.inserted ?? context.lostResult)
      === undefined;
  const mutation = app.definitions.get(name);
  const hasArgs = mutation !== undefined && mutation.spaces === undefined && isUnentitled !== true;
  if (hasArgs && isPlain) return update;
  const told = { ...update, context: { csn, vector } };
  return hasArgs ? told : { ...told, needs: withoutArgsHash(update.needs), args: null };
}

export const withoutArgs = (entry: CommitEntry, update: Update): CommitEntry => {
  const { name, version, at: madeAt } = update;
  const context = { csn: update.context.csn, vector: update.context.vector };
  const body = { context, name, version, at: madeAt, args: null };
  return copyCommit(entry, { body, parts: undefined, of: undefined });
};
