import { describe, expect, it } from 'vitest';
import type { LastCommits } from '@oxbow/sdk/internal';
import { firstHistory, mayReplace } from '../../space/ledger/history-ids.js';
import { membersApp } from '../testing/members-app.js';
import { spaceOf, TestServer } from '../testing/test-server.js';

const SITE = '{a}';

/** Ann has made ten commits, a second apart. `claim` returns the refusals that a device gets. */
function site(keptEntriesMax = 100) {
  const server = new TestServer({ app: membersApp, limits: { keptEntriesMax } }).start();
  const ann = server.client('ann-1', 'ann').open(SITE);
  for (let count = 0; count < 10; count++) {
    server.now += 1_000;
    ann.bring(SITE, ann.update('note', { id: `${count}`, text: '' }));
    server.settle();
  }
  function claim(csn: number, last: LastCommits, user = 'bob', right: 'rw' | 'ask' = 'rw') {
    const client = server.client(`device-${server.tokens.size}`, user, { spaces: { '*': right } });
    const summary = { history: 'history-1', csn, vector: {} };
    const open = { kind: 'open', space: spaceOf(SITE), round: 1, wants: 'all' } as const;
    client.say({ ...open, summary, settledSeq: 0, last });
    server.settle();
    return client;
  }
  const at = ann.entries(SITE)[1]?.at ?? 0;
  return { server, ann, claim, at, seqs: (seq: number) => ({ [ann.replica]: seq }) };
}

describe('a device with fewer commits than the server', () => {
  it.each([100, 4])('is served if they are the same, and %i commits are kept', (kept) => {
    const { claim, at, seqs } = site(kept);
    expect(claim(2, { at, seqs: seqs(2) }).fails).toEqual([]);
  });

  it('gets nothing if its last one is another commit, and stalls nobody else', () => {
    const { server, ann, claim, at } = site();
    expect(claim(2, { at: at - 1, seqs: {} }).heard)
      .toMatchObject([{ kind: 'welcome' }, { code: 'history-ahead' }]);
    ann.bring(SITE, ann.update('note', { id: 'more', text: '' }));
    server.settle();
    expect([ann.fails, ann.entries(SITE).length]).toEqual([[], 11]);
  });

  it('is refused for an update that the ledger lacks, although the log was trimmed', () => {
    const { claim, at, seqs } = site(4);
    expect(claim(2, { at, seqs: seqs(11) }).fails).toEqual(['history-ahead']);
  });
});

it('a leader that cannot prove that it still leads raises no alarm', () => {
  const { server, claim, at } = site();
  server.holdsBarriers = true;
  const bob = claim(11, { at, seqs: {} });
  for (const tag of server.barriers) server.machine.barrierDone(tag, undefined, server.now);
  server.settle();
  expect(bob.fails).toEqual(['server-busy']);
  expect(server.logged.map(({ event }) => event)).not.toContain('history-ahead');
});

describe('a user without a right', () => {
  it('keeps the rows only if the server lacks their updates', () => {
    const { claim, at, seqs } = site();
    expect(claim(10, { at, seqs: seqs(10) }, 'ann', 'ask').fails).toEqual(['access-ended']);
    expect(claim(11, { at, seqs: seqs(11) }, 'ann', 'ask').fails).toEqual(['history-ahead']);
  });

  it.each([5, 50])('does not learn whether others have made %i commits', (count) => {
    const { claim, at, seqs } = site();
    expect(claim(count, { at, seqs: seqs(count) }, 'bob', 'ask').fails).toEqual(['access-ended']);
  });
});

it('a history replaces another unless it began empty, or earlier by a plausible clock', () => {
  const begun = (ms: number): string => `00000000-000${ms}-7000-8000-000000000000`;
  expect([begun(1), 'undated', begun(3), begun(9)].map((theirs) => mayReplace(begun(2), theirs, 5)))
    .toEqual([true, true, false, true]);
  expect(mayReplace(firstHistory(begun(2)), begun(1), 5)).toBe(false);
});
