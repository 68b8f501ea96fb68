/** The server lets an edit count on the insert that its author saw, and on no other with its ID. */
import { describe, expect, it } from 'vitest';
import { rowHash } from '../../../packages/sdk/src/model/rows/row-hash.js';
import { keyText } from '../../../packages/sdk/src/model/values/key.js';
import type { EditedRow, Update } from '../../../packages/sdk/src/protocol/index.js';
import { TestGroups } from '../../../packages/server/src/group/testing/test-groups.js';
import { replicaOf, spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { app } from './invoices-app.js';

const KEPT = 16;
const TEAM = spaceOf('team');
const invoice = (id: number): number => rowHash(TEAM, 'invoice', keyText(id));

const INSERT_ID = { replica: replicaOf('laptop'), seq: 1 };
const EDITED: EditedRow = { ...INSERT_ID, at: 100, space: TEAM, row: invoice(1), needsProof: false };
const INSERT = { at: EDITED.at, inserts: [invoice(1)] };
const REISSUED = { formerly: { replica: replicaOf('tab'), seq: 7 } };

function begin(home: string, spaces: readonly (readonly string[])[], editor = 'ann') {
  const groups = new TestGroups(spaces, { keptEntriesMax: KEPT }, { app: { ...app, name: 'test' } });
  const writer = (replica: string, user: string, space = 'team') => {
    const client = groups.of(space).client(replica, user).open(space);
    /** Returns the code of the outcome, or of the refusal. */
    return (name: string, args: unknown, more: Partial<Update> = {}): string | undefined => {
      const update = client.update(name, args, more);
      client.bring(space, update);
      groups.settle(100);
      const { outcome } = client.entries(space).find(({ id }) => id.replica === replica && id.seq === update.id.seq) ?? {};
      return outcome?.kind === 'rejected' ? outcome.code : outcome?.kind ?? client.fails.at(-1);
    };
  };
  const laptop = writer('laptop', 'ann');
  const write = writer('tab', editor, home);
  const edit = (edits: readonly EditedRow[], more: Partial<Update> = {}, id = 1) =>
    (home === 'team' ? write('setSum', { id, sum: 900 }, { edits, ...more })
      : write('setSumThere', { space: 'team', id, sum: 900 }, { edits, ...more }));
  const fillLog = (): void => {
    for (let count = 0; count < 4 * KEPT; count++) laptop('useTag', 'filler');
  };
  return { renamed: writer('renamed', editor), laptop, ben: writer('phone', 'ben'), edit, fillLog };
}

const TOGETHER = [['team', 'home']];
const APART = [['team'], ['home']];

describe.each([
  ['another tab', 'team', TOGETHER], ['another space', 'home', TOGETHER], ['another group', 'home', APART],
])('an edit from %s', (_, home, spaces) => {
  it('is applied after its insert, under whichever ID that has run', () => {
    const { renamed, laptop, edit } = begin(home, spaces);
    laptop('useTag', 'of a copy');
    renamed('add', { to: 'Acme' }, { ...INSERT, formerly: INSERT_ID });

    expect(edit([EDITED])).toBe('applied');
  });

  it('is rejected if its insert has not run', () => {
    const { ben, edit } = begin(home, spaces);
    ben('add', { to: 'Bolt' });

    expect(edit([EDITED])).toBe('row-not-inserted');
  });

  it.each([1, 3])('is rejected if one of %i updates of a copy has the ID of its insert', (count) => {
    const { laptop, ben, edit } = begin(home, spaces);
    for (let made = 0; made < count; made++) laptop('useTag', 'of a copy');
    ben('add', { to: 'Bolt' });

    expect(edit([EDITED])).toBe('row-not-inserted');
  });

  it('is rejected if only an update of a copy has had that ID first', () => {
    const { renamed, ben, edit } = begin(home, spaces);
    renamed('useTag', 'of a copy', { formerly: INSERT_ID });
    ben('add', { to: 'Bolt' });

    expect(edit([EDITED])).toBe('row-not-inserted');
  });

  it('is rejected after a reissue if the server has forgotten which update had that ID', () => {
    const { ben, edit, fillLog } = begin(home, spaces);
    fillLog();
    ben('add', { to: 'Bolt' });

    expect(edit([{ ...EDITED, settled: 'committed' }], REISSUED)).toBe('row-not-inserted');
  });

  it('is applied long after its sender has seen the commit of the insert', () => {
    const { laptop, edit, fillLog } = begin(home, spaces);
    laptop('add', { to: 'Acme' }, INSERT);
    fillLog();

    expect(edit([{ ...EDITED, settled: 'committed' }])).toBe('applied');
  });

  it('does not take the correction of a copy for a proof', () => {
    const { renamed, laptop, edit } = begin(home, spaces);
    laptop('add', { to: 'Acme' }, INSERT);
    renamed('add', { to: 'Apex' }, { ...INSERT, at: 200, formerly: INSERT_ID });

    expect(edit([{ ...EDITED, row: invoice(2), needsProof: true }], {}, 2)).toBe('row-not-inserted');
  });

  it.each([
    ['has got another key', 1, 'row-not-inserted'], ['has kept its key', 0, 'applied'],
  ])('follows an insert that has had the ID of another user, and %s', (_case, bensCount, outcome) => {
    const { renamed, laptop, ben, edit } = begin(home, spaces, 'cleo');
    laptop('useTag', 'of the first user');
    if (bensCount > 0) ben('add', { to: 'Bolt' });
    renamed('add', { to: 'Acme' }, { ...INSERT, formerly: INSERT_ID });

    expect(edit([EDITED])).toBe(outcome);
  });
});

it.each([
  ['space', TOGETHER], ['group', APART],
])('an edit from another %s goes back to a sender who has yet to see a forgotten commit', (_, spaces) => {
  const { ben, edit, fillLog } = begin('home', spaces);
  fillLog();
  ben('add', { to: 'Bolt' });

  expect(edit([EDITED])).toBe('update-waits');
});
