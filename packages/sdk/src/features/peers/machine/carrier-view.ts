/** A space as a server sees it that settles signed updates, whoever brings them. */
import type { Holder, Sending, SpaceId, Update } from '../../../protocol/index.js';
import { DelayedUpdates } from '../../../protocol/exchange/delayed-updates.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import type { SignedSpace } from './space/signed-space.js';

export interface CarrierFacts {
  /** It is asked each time, because a link may take a space up before its signatures are read. */
  readonly signed: (space: SpaceId) => SignedSpace | undefined;
  readonly now: () => number;
  /** The server has proofs of all ids that we have used. */
  readonly hasProved: () => boolean;
}

/**
 * One peer may bring commits that the server has lost, and another one the server's later commits.
 * Then the last commit looks right, and only the authors before it show the loss.
 */
const AUTHORS_NAMED = 16;

export const carrierView = (
  { space, replica }: OpenSpace, { signed, now, hasProved }: CarrierFacts,
): Holder => ({
  summary: () => replica.summary(),
  lastCommits: () => replica.lastCommits(AUTHORS_NAMED),
  contradicts: ({ csn, at }) => {
    const ours = replica.entriesAfter(csn - 1, 1);
    return ours !== 'trimmed' && ours.some((entry) => entry.at !== at);
  },
  settledSeq: (of) => replica.settledSeq(of),
  newestOf: (of) => replica.newestOf(of),
  heldSeq: (of) => replica.heldSeq(of),
  entriesAfter: (csn, max) => replica.entriesAfter(csn, max),
  tentativeAfter: (cursor, max) => replica.tentativeAfter(cursor, max),
  isToBring: (update) =>
    replica.isToBring(update) || signed(space)?.updates.isBringable(update.id) === true,
  delays: (plain) => {
    const link: Sending = {
      ...plain, carries: (home, id) => signed(home)?.updates.isBringable(id) === true,
    };
    const mustWait = (update: Update): boolean =>
      !hasProved() || signed(space)?.updates.mustWait(update, now()) === true;
    const { delays, layers: { neighbours } } = replica.insides.state;
    return delays?.(link, mustWait) ?? neighbours?.delays(link, mustWait)
      ?? new DelayedUpdates(mustWait);
  },
  snapshot: () => replica.snapshot(),
  receiveUpdates: (updates) => replica.receiveUpdates(updates),
  receiveAgain: (update) => replica.receiveAgain(update),
  receiveCommits: (history, entries) => replica.receiveCommits(history, entries),
  havePages: () => replica.havePages(),
  pageByHash: (hash) => replica.pageByHash(hash),
  pageArrived: (pages) => replica.pageArrived(pages),
  receiveBase: (base) => replica.receiveBase(base),
  learned: (told) => replica.learned(told),
});
