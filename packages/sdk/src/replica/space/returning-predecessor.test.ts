/** An update of another device can leave the log and come back, while own updates build on it. */
import { describe, expect, it } from 'vitest';
import { foreign, OneSpace } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';

type Device = OneSpace<typeof shelfApp>;

const seen = foreign(['bob', 2, 2], ['bump', { id: 'n' }]);
const first = foreign(['bob', 1, 1], ['bump', { id: 'n' }]);

function takeRowsWithRival({ space }: Device): void {
  const rival = { replica: first.id.replica, seq: 1, user: 'bob', lamport: 1, madeAt: first.at + 1 };
  space.receiveBase({ history: 'h', csn: 1, at: 10, lamport: 1, ledger: [rival], pages: [] });
}

function dropAndRestart(one: Device): void {
  one.space.insides.settler.drop(seen.id);
  one.write();
  one.restart();
}

describe('an update that comes back after an own one has built on it', () => {
  it.each([
    ['a snapshot had removed it', takeRowsWithRival],
    ['the device has restarted since it dropped it', dropAndRestart],
  ])('is sent before the own one if %s', (_name, remove) => {
    const one = new OneSpace(shelfApp);
    one.space.receiveUpdates([first, seen]);
    one.space.insides.state.layers.log.noteSigned(seen.id);
    const own = one.mutate('bump', { id: 'n' });
    one.write();
    remove(one);
    expect(one.space.tentative).not.toContainEqual(seen);

    one.space.receiveUpdates([seen]);
    const sent = one.space.tentativeAfter(0, 10).updates.map(({ id }) => id);
    expect(sent.slice(-2)).toEqual([seen.id, own.id]);
  });
});
