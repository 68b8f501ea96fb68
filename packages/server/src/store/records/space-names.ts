/** Finds names or heads of spaces in a snapshot of the state store, without reading rows. */
import type { SpaceId } from '@oxbow/sdk/internal';
import {
  headsFound, namesFound, type NamesAsk, type NamesFound,
} from '../../space/store/state-store.js';
import { spaceKey, spaceOf, spanOf } from './store-keys.js';
import { readSpaceRecord, type RecordView } from './store-records.js';

/** Errors: `store-damaged`. */
export function readNames(view: RecordView, ask: NamesAsk): NamesFound {
  const { ranges, max, wantsHeads = false } = ask;
  const found = wantsHeads ? headsFound : namesFound;
  const spaces: { space: SpaceId; isPresent: boolean; csn: number; at: number }[] = [];
  for (const { from, to } of ranges) {
    // reason: a bound sorts like a name, even if it is none.
    for (const { key, value } of view.range(spaceKey(from as SpaceId), spaceKey(to as SpaceId))) {
      const { number, csn, at, deleted, isMoved } = readSpaceRecord(key, value);
      const isPresent = isMoved !== true && (deleted === undefined || hasRows(view, number));
      // reason: `spaceKey` has made the key.
      const space = spaceOf(key) as SpaceId;
      spaces.push({ space, isPresent, csn: isMoved === true ? 0 : csn, at });
      if (spaces.length > max) return found(spaces, max);
    }
  }
  return found(spaces, max);
}

/** The server's own tables begin with a dot, and do not count. A slash is the next character. */
function hasRows(view: RecordView, spaceNumber: number): boolean {
  const { start, end } = spanOf('row', spaceNumber);
  const at = (table: string): Buffer => Buffer.concat([start, Buffer.from(table)]);
  const hasAny = (from: Buffer, to: Buffer): boolean => {
    const [first] = view.range(from, to);
    return first !== undefined;
  };
  return hasAny(at('/'), end) || hasAny(start, at('.'));
}
