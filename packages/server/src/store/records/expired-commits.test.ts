import { Tables, type CommitEntry, type Effect, type ReplicaId } from '@oxbow/sdk/internal';
import { describe, expect, test } from 'vitest';
import { MemoryDisk } from '../../drivers/testing/memory-disk.js';
import { importEffect } from '../../space/store/import-mark.js';
import { FirstIds } from '../../space/ledger/first-ids.js';
import { coverageEffect } from '../../space/ledger/outcomes.js';
import { erasureEntry } from '../../space/store/erasure.js';
import { entry, put, space } from '../../space/testing/store-calls.js';
import { entryKey } from './store-keys.js';
import { decodeKept } from '../../space/store/stored-commits.js';

const TEAM = space('team');
const ALL = { beforeMs: Infinity, uncoveredCharsMin: 1 };

const covering = (csn: number, ...more: Effect[]): CommitEntry =>
  entry(csn, { effects: [...more, coverageEffect({ since: 0, through: csn })] });
const kept = (disk: MemoryDisk) => disk.read(TEAM)?.entries.map((commit) => decodeKept(commit).csn);

function diskWith(...entries: CommitEntry[]): MemoryDisk {
  const disk = new MemoryDisk({ history: 'test' });
  disk.apply(1, [{ space: TEAM, entries }]);
  return disk;
}

describe('the expiry of commits', () => {
  test('keeps the young ones and the newest old one, and leaves the nodes equal', () => {
    const disk = diskWith(entry(1), entry(2), entry(3), entry(4), covering(5));
    const digest = disk.records.sharedDigest();
    expect(disk.expireCommits({ ...ALL, beforeMs: entry(4).at })).toEqual({ commits: 2, uncovered: [] });
    expect(kept(disk)).toEqual([3, 4, 5]);
    expect(disk.records.sharedDigest()).toBe(digest);
  });

  test('keeps those whose outcomes are not in the rows, and names their space if they are many', () => {
    const disk = diskWith(entry(1), covering(2), entry(3), entry(4));
    expect(disk.expireCommits(ALL)).toEqual({ commits: 2, uncovered: [TEAM] });
    expect(disk.expireCommits({ ...ALL, uncoveredCharsMin: 1_000 })).toEqual({ commits: 0, uncovered: [] });
  });

  test('keeps a reissued update until its first id has a row, which older versions did not write', () => {
    const formerly = { replica: 'r0' as ReplicaId, seq: 1 };
    const reissued = { ...entry(1), body: { formerly, name: 'add', version: 1, args: null, at: 5, context: { csn: 0, vector: {} } } };
    const disk = diskWith(reissued, covering(2));
    expect(disk.expireCommits(ALL)).toEqual({ commits: 0, uncovered: [TEAM] });
    const firstIds = new FirstIds(new Tables({ shapes: new Map() }));
    firstIds.note(reissued);
    disk.apply(2, [{ space: TEAM, entries: [covering(3, ...firstIds.take())] }]);
    expect(disk.expireCommits(ALL)).toEqual({ commits: 2, uncovered: [] });
  });

  test('keeps an erasure that the rows do not know, unless an import has followed it', () => {
    const erasure = erasureEntry({ what: 'history', at: 1 }, entry(0), undefined);
    expect(diskWith(erasure, covering(2)).expireCommits(ALL)).toEqual({ commits: 0, uncovered: [TEAM] });
    const imported = covering(2, importEffect({ id: 'a', items: 0, endCsn: 2 }));
    expect(diskWith(erasure, imported).expireCommits(ALL)).toEqual({ commits: 1, uncovered: [] });
  });

  test('goes through a long log in parts', () => {
    const effects = [put('a', { text: 'x'.repeat(600_000) })];
    const disk = diskWith(...[1, 2, 3].map((csn) => entry(csn, { effects })), covering(4));
    expect(disk.expireCommits(ALL)).toEqual({ commits: 2, uncovered: [], next: TEAM });
    expect(disk.expireCommits({ ...ALL, from: TEAM })).toEqual({ commits: 1, uncovered: [] });
    expect(kept(disk)).toEqual([4]);
  });

  test('stops before a damaged commit', () => {
    const disk = diskWith(entry(1), entry(2), entry(3), covering(4));
    disk.records.write([[entryKey(1, 3).toString('latin1'), 'damaged']]);
    expect(disk.expireCommits(ALL).commits).toBe(1);
  });
});
