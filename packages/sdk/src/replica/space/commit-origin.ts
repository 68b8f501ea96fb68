/**
 * Says whose update a commit is. Its ID alone cannot tell, because an update gets a new ID after a
 * restore or an import, and a copy of this store may have used an ID for a different update.
 */
import type { AppDefinition } from '../../model/index.js';
import { isCorrection } from '../../model/run/inserted-rows.js';
import type {
  CommitEntry, Outcome, Row, Update, UpdateBody, UpdateId,
} from '../../protocol/index.js';
import { withheld } from '../../protocol/data/withheld.js';
import type { LogEntry } from '../log/log.js';
import { missedRowsOf } from '../log/missed-rows.js';
import { isEntryOf } from '../log/recent-log.js';
import { takenOver } from './reception.js';
import type { SpaceState } from './state.js';

/** Only a commit that settles a pending own update has `own`. */
export type CommitOrigin = {
  /** The pending update under the commit's ID, which may be a different update. */
  readonly held: LogEntry | undefined;
  /** The pending updates that leave the log. */
  readonly settles: readonly LogEntry[];
  /** The call, as the recent log keeps it. */
  readonly body: UpdateBody | undefined;
  /** The first ID under which the user may have been told that the update was rolled back. */
  readonly lostAs?: UpdateId | undefined;
} & (
  | { readonly kind: 'own' | 'own-under-another-id'; readonly own: LogEntry }
  | { readonly kind: 'imported' | 'own-not-pending' | 'foreign'; readonly own?: undefined }
);

export function originOf<A extends AppDefinition>(
  state: SpaceState<A>, entry: CommitEntry,
): CommitOrigin {
  const { id, user } = entry;
  const held = state.layers.log.get(id);
  const isHeld = held !== undefined && isEntryOf(entry, held.update, state.authorOf(held));
  // If the server committed another update under the ID of an own one, the own update stays and
  // gets a new ID.
  const settles = isHeld || held?.own === false ? [held] : [];
  const own = takenOver(state, entry);
  const known = isHeld ? bodyToKeep(held, correctionIn(entry, held)) : receivedBody(entry, own);
  // The arguments that a peer or a bundle has brought were needed only until the commit.
  const isAnothers = isHeld && !held.own && !held.update.rescued && user !== state.user;
  const body = known && isAnothers ? withheld(known) : known;
  // A lost update from a file comes back under a new ID, from its author or a second import.
  const firstId = user === state.user ? body?.formerly : undefined;
  const lostAs = firstId && !state.ids.wasOurs(firstId.replica) ? firstId : undefined;

  if (own) return { kind: 'own-under-another-id', held, settles: [...settles, own], body, lostAs, own };
  if (isHeld && held.own) return { kind: 'own', held, settles, body, lostAs, own: held };
  if (lostAs) return { kind: 'imported', held, settles, body, lostAs };
  // A peer may bring an update under its first ID, after a split has lost it under a later one.
  if (state.ids.wasOurs(id.replica)) return { kind: 'own-not-pending', held, settles, body, lostAs: id };
  return { kind: 'foreign', held, settles, body };
}

function receivedBody({ body }: CommitEntry, own: LogEntry | undefined): UpdateBody | undefined {
  // The server leaves out the arguments of some updates. Ours are needed if it loses the commit.
  const told = own && body ? { ...body, version: own.update.version, args: own.update.args } : body;
  // An imported update cannot be repeated without them, so it must not count as ours here.
  return told?.rescued && told.args === null ? { ...told, rescued: false } : told;
}

/**
 * The outcome of an own update whose commit is the next one. A peer or a bundle brings a rejection
 * without its detail, but the author finds that by running the update on the rows that the server
 * had. Those of other spaces may have changed since.
 */
export function outcomeWithDetail<A extends AppDefinition>(
  { runner, layers }: SpaceState<A>, { outcome, body }: CommitEntry, own: LogEntry,
): Outcome {
  if (!body || outcome.kind !== 'rejected' || outcome.detail !== undefined) return outcome;
  if (runner.app.definitions.get(body.name)?.spaces) return outcome;
  // Its last run didn't know the commits that have arrived together with this one.
  const { update, user, parsed, repeats } = own;
  const missed = missedRowsOf(layers, own);
  const call = { update, user, parsed, missed, refusal: repeats?.outcome };
  const again = runner.run(call, layers.base).outcome;
  return again.kind === 'rejected' && again.code === outcome.code ? again : outcome;
}

const correctionIn = ({ effects }: CommitEntry, { update }: LogEntry): Row | null | undefined =>
  update.inserts && effects.findLast(isCorrection)?.row;

/** `correction` is the row that the server has written if the update has inserted other rows. */
export function bodyToKeep(
  { update: given, parsed }: LogEntry, correction: Row | null | undefined,
): UpdateBody {
  const shorten = parsed?.kind === 'ready' ? parsed.definition.argsToKeep : undefined;
  const update = shorten === undefined ? given : { ...given, args: shorten(given.args) };
  const { made } = correction ?? {};
  const inserted = Array.isArray(made) ? made.map(Number) : update.inserts;
  return bodyOf(update, inserted?.length ? { ...update.context, inserted } : update.context);
}

const bodyOf = (update: Update, context: Update['context']): UpdateBody => {
  const { name, version, args, at, formerly, needs, app, rescued } = update;
  return {
    context, name, version, args, at,
    ...(formerly && { formerly }), ...(needs && { needs }), ...(app && { app }),
    ...(rescued && { rescued }),
  };
};
