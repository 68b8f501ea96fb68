/**
 * Deletes the commits that have expired (host/commit-expiry.ts). Age alone is not enough, because a
 * commit may be the only record of an outcome or of a first id, so it stays until the rows have
 * those. The newest expired change of a space stays, too. Devices that were up to date continue
 * from it, and a backup of a past moment ends with it.
 */
import {
  decodeStoredRows, storedEntry, type CommitEntry, type KeyText, type SpaceId,
} from '@oxbow/sdk/internal';
import { importMarkOf } from '../../space/store/import-mark.js';
import { isCovered, OUTCOMES } from '../../space/ledger/outcomes.js';
import type { Expired, ExpiryAsk } from '../../space/store/state-store.js';
import { ifReadable } from '../../space/store/stored-commits.js';
import { entryKey, rowKey, spaceKey, spaceOf, SPACES } from './store-keys.js';
import {
  matches, readSpaceRecord, sealBytes, SEAL_CHARS, type PutRecord, type RecordView,
  type SpaceRecord,
} from './store-records.js';

/** One call reads about this much, because the store writes no commits meanwhile. */
const READ_CHARS_MAX = 1024 * 1024;
/** Looking at a space takes about as long as reading this much. */
const SPACE_CHARS = 1024;

interface OldCommit {
  readonly entry: CommitEntry;
  readonly chars: number;
}

/** Nothing else may write to the records meanwhile. Errors: `store-damaged`. */
export function* expireCommits(
  view: RecordView, { beforeMs, uncoveredCharsMin, from }: ExpiryAsk, put: PutRecord,
): Generator<undefined, Expired> {
  const uncovered: SpaceId[] = [];
  let [commits, readChars] = [0, 0];
  for (const { key, value } of view.range(from ? spaceKey(from) : SPACES.start, SPACES.end)) {
    // reason: `spaceKey` has made the key.
    const space = spaceOf(key) as SpaceId;
    if (readChars >= READ_CHARS_MAX) return { commits, uncovered, next: space };
    const record = readSpaceRecord(key, value);
    const expired = yield* oldestExpired(view, record, beforeMs);
    const rows = rowsOf(view, record);
    // The leader never sees the commits before the end of an import, so it cannot cover them.
    const seenCsn = importMarkOf(rows)?.endCsn ?? 0;
    let { first, chars } = record;
    for (const commit of expired) {
      if (first >= seenCsn && !isCovered(rows, commit.entry)) break;
      put(entryKey(record.number, first), null);
      first += 1;
      chars -= commit.chars;
      yield;
    }
    const deleted = first - record.first;
    if (deleted > 0) {
      const recordKey = spaceKey(space);
      put(recordKey, sealBytes(recordKey, JSON.stringify({ ...record, first, chars })));
    }
    commits += deleted;
    readChars += SPACE_CHARS + charsOf(expired);
    const mayHaveMore = charsOf(expired) >= READ_CHARS_MAX;
    if (mayHaveMore && deleted > 0) return { commits, uncovered, next: space };
    if (charsOf(expired.slice(deleted)) >= uncoveredCharsMin) uncovered.push(space);
    yield;
  }
  return { commits, uncovered };
}

/** Returns a batch of expired commits. It leaves out the newest expired change, which stays. */
function* oldestExpired(
  view: RecordView, record: SpaceRecord, beforeMs: number,
): Generator<undefined, OldCommit[]> {
  const old: OldCommit[] = [];
  let [count, chars] = [0, 0];
  for (let csn = record.first; csn <= record.csn; csn++) {
    const text = soundText(view, entryKey(record.number, csn));
    if (text === undefined) break;
    const entry = ifReadable(() => storedEntry(text));
    if (entry === undefined || entry.at >= beforeMs) break;
    if (entry.body?.name !== OUTCOMES) {
      count = old.length;
      if (chars >= READ_CHARS_MAX) break;
    }
    old.push({ entry, chars: text.length });
    chars += text.length;
    yield;
  }
  return old.slice(0, count);
}

const rowsOf = (view: RecordView, { number }: SpaceRecord) => ({
  row(table: string, key: KeyText) {
    const text = soundText(view, rowKey(number, table, key));
    return text === undefined ? undefined : decodeStoredRows(`[${text}]`)[0]?.[1];
  },
});

/** A damaged record only keeps the commits of its own space. The scrub reports it. */
function soundText(view: RecordView, key: Buffer): string | undefined {
  const value = view.get(key);
  return value !== undefined && matches(key, value) ? value.slice(SEAL_CHARS) : undefined;
}

const charsOf = (commits: readonly OldCommit[]): number =>
  commits.reduce((sum, { chars }) => sum + chars, 0);
