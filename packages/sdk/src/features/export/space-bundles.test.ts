/** Updates that a replica has from a bundle, and that are never committed under their ids. */
import { describe, expect, it } from 'vitest';
import { OUTCOME_TABLE, reissuedKey } from '../../model/index.js';
import { writeBundle } from '../../protocol/exchange/bundle.js';
import type { ReceivedBase, SpaceId, Update } from '../../protocol/index.js';
import { holderOf } from '../../replica/space/unsynced.js';
import { committed, foreign, OneSpace, replicaId } from '../../replica/testing/one-space.js';
import { shelfApp } from '../../replica/testing/shelf-app.js';
import { importBundle } from './space-bundles.js';

type Reader = OneSpace<typeof shelfApp>;

// reason: test data may use any text as an id.
const id = 'shelves' as SpaceId;
const put = (replica: string, seq: number): Update =>
  foreign([replica, seq, seq], ['put', { id: `${replica}${seq}`, shelf: replica, rank: seq }]);
const bundle = new TextEncoder().encode(writeBundle(id, holderOf([put('bob', 1), put('bob', 2), put('cid', 1)])));
const read = ({ space }: Reader): unknown => importBundle({ id, replica: space }, bundle);
const shown = ({ space }: Reader): string[] => space.query((tx) => tx.item.all().map((item) => item.id));

const base = (more: Partial<ReceivedBase>): ReceivedBase =>
  ({ history: 'h', csn: 9, at: 9, lamport: 9, ledger: [], pages: [], ...more });
const REISSUED = base({
  pages: [{ table: OUTCOME_TABLE, hash: 'x', rows: [[reissuedKey(replicaId('bob')), { seq: 2 }]] }],
});
const again = [1, 2].map((seq) => committed(seq, { ...put('bob-again', seq), formerly: put('bob', seq).id }));

describe.each(['before', 'after'])('an update from a bundle that is read %s the news', (when) => {
  it.each<[string, (reader: Reader) => unknown, string[]]>([
    ['goes if the rows say that it was reissued', ({ space }) => space.receiveBase(REISSUED), ['cid1']],
    ['goes if a commit has its id as the first one', (reader) => reader.commit(...again), ['cid1']],
    ['goes if the space was deleted since', ({ space }) => space.receiveBase(base({ deletedCsn: 9 })), []],
    ['stays if the rows say nothing about it', ({ space }) => space.receiveBase(base({})), ['bob1', 'bob2', 'cid1']],
  ])('%s', (_, hear, left) => {
    const reader = new OneSpace(shelfApp);
    for (const step of when === 'before' ? [read, hear] : [hear, read]) step(reader);
    reader.write();
    expect(shown(reader)).toEqual(left);
    reader.restart();
    expect(shown(reader)).toEqual(left);
  });
});
