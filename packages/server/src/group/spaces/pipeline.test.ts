import { describe, expect, it } from 'vitest';
import { decodeBatch, encodeEntry, type CommitEntry, type SpaceId } from '@oxbow/sdk/internal';
import { hasParts } from '../../log/log-format.js';
import type { SpaceEntries } from '../../space/store/state-store.js';
import { checkSocketLimits, nodeLimits, resolveNodeLimits, socketLimits } from '../../clients/limits.js';
import type { NodeLimits } from '../../clients/limits.js';
import type { GroupOutputs } from '../parts/outputs.js';
import { Pipeline } from './pipeline.js';
import { replicaOf, spaceOf } from '../testing/test-server.js';

const entryAt = (csn: number, text = ''): CommitEntry => ({
  csn, at: 1, id: { replica: replicaOf('r'), seq: csn }, lamport: csn, user: null,
  outcome: { kind: 'applied' }, effects: [{ table: 't', key: 'k', row: { text } }],
});

function bench(limits: Partial<NodeLimits> = {}, appliedSlot = 0) {
  const proposed: { payload: Uint8Array; tag: number }[] = [];
  const applied: { slot: number; batches: readonly SpaceEntries[] }[] = [];
  const trimmed: number[] = [];
  const outputs: GroupOutputs = {
    send: () => undefined, closeLink: () => undefined, verify: () => undefined,
    loadSpace: () => undefined, loadUnsettled: () => undefined, readPast: () => undefined, wakeAt: () => undefined, endTurnSoon: () => undefined,
    readHeads: () => undefined,
    drained: () => undefined, log: () => undefined, count: () => undefined,
    observe: () => undefined, barrier: () => undefined, erased: () => undefined, sayToSpace: () => undefined,
    propose: (payload, tag) => proposed.push({ payload, tag }),
    apply: (slot, batches) => applied.push({ slot, batches }),
    trim: (slot) => trimmed.push(slot),
  };
  const utf8 = {
    encode: (text: string) => new TextEncoder().encode(text),
    decode: (bytes: Uint8Array) => new TextDecoder().decode(bytes),
  };
  const pipeline = new Pipeline({ limits: { ...nodeLimits, ...limits }, utf8, appliedSlot }, outputs);
  const add = (space: SpaceId, entry: CommitEntry): void =>
    pipeline.add(space, entry, encodeEntry(entry).length, 5);
  const read = (i: number) => decodeBatch(utf8.decode(proposed[i]?.payload ?? new Uint8Array(0)))
    .map(({ space, entries }) => ({ space, csns: entries.map(({ csn }) => csn) }));
  return { pipeline, proposed, applied, trimmed, add, read };
}
const [a, b] = [spaceOf('a'), spaceOf('b')];
const NOTHING = new Uint8Array(0);

describe('commits on their way into the replicated log', () => {
  it('of a borrowed space never share a log entry with those under another fence, or under none', () => {
    const { pipeline, proposed, applied, add } = bench();
    const transaction = { home: a, update: entryAt(1).id, attempt: '1/1' };
    const record = { word: 'committed', transaction, timestamp: 1, parts: {} } as const;
    pipeline.addTogether([], 5, record, [{ space: b, fence: 'f1', commit: undefined }]);
    const commit = { space: b, entry: entryAt(1), chars: 100 };
    pipeline.addTogether([], 5, record, [{ space: b, fence: 'f2', commit }]);
    add(b, entryAt(2));
    pipeline.propose(5);
    for (const [at, { payload, tag }] of proposed.entries()) pipeline.chosen(at + 1, payload, tag);
    const ofB = applied.flatMap(({ batches }) => batches.filter(({ space }) => space === b));
    expect(ofB.map(({ loan, entries }) => [loan, entries.length])).toEqual([['f1', 0], ['f2', 1], [undefined, 1]]);
  });

  it('share one log entry if they were made together, sorted by space and number', () => {
    const { pipeline, proposed, add, read } = bench();
    add(a, entryAt(1));
    add(b, entryAt(1));
    add(a, entryAt(2));
    pipeline.propose(5);
    expect(proposed).toHaveLength(1);
    expect(read(0)).toEqual([{ space: 'a', csns: [1, 2] }, { space: 'b', csns: [1] }]);
    expect(pipeline.entriesInFlight).toBe(3);
  });

  it('come after all earlier commits of other spaces if the pipeline was sealed in between', () => {
    const { pipeline, add, proposed, read } = bench({ payloadBytesMax: 3_000 });
    add(a, entryAt(1));
    for (let csn = 1; csn <= 4; csn++) add(b, entryAt(csn, 'ü'.repeat(150)));
    pipeline.seal();
    add(a, entryAt(2));
    pipeline.propose(5);
    expect(read(proposed.length - 1)).toEqual([{ space: 'a', csns: [2] }]);
  });

  it('are distributed over several log entries if they are too many for one, and keep their order', () => {
    const { pipeline, add, proposed, read } = bench({ payloadBytesMax: 3_000 });
    for (let csn = 1; csn <= 4; csn++) add(a, entryAt(csn, 'ü'.repeat(150)));
    add(b, entryAt(1, 'x'.repeat(300)));
    pipeline.propose(5);
    const slots = proposed.map((_, i) => read(i));
    const csnsOf = (name: string) =>
      slots.flat().filter(({ space }) => space === name).flatMap(({ csns }) => csns);
    expect(proposed.every(({ payload }) => payload.length <= 3_000)).toBe(true);
    expect(slots.length).toBeGreaterThan(1);
    expect([csnsOf('a'), csnsOf('b')]).toEqual([[1, 2, 3, 4], [1]]);
  });

  it('are never distributed over several log entries if one update has made them in several spaces', () => {
    const { pipeline, add, proposed, applied } = bench({ payloadBytesMax: 6_000 });
    const c = spaceOf('c');
    const joined = [a, b, c].map((space) => {
      const entry = entryAt(space === a ? 4 : 1, 'x'.repeat(100));
      return { space, entry, chars: encodeEntry(entry).length };
    });
    // After these commits, some parts of the update would fit into the same slot, but not all.
    for (let csn = 1; csn <= 3; csn++) add(a, entryAt(csn, 'x'.repeat(100)));
    pipeline.addTogether(joined, 5);
    add(a, entryAt(5, 'x'.repeat(900)));
    pipeline.propose(5);
    proposed.forEach(({ payload }, i) => pipeline.chosen(i + 1, payload, undefined));
    const spaces = applied.map(({ batches }) => batches.map(({ space, entries }) =>
      `${space} ${entries.map(({ csn }) => csn).join()}`));
    expect(spaces).toEqual([['a 1,2,3'], ['a 4', 'b 1', 'c 1'], ['a 5']]);
  });

  it('get the mark for parts if they belong to an update that was made in another group', () => {
    const { pipeline, add, proposed } = bench();
    add(a, entryAt(1));
    add(a, { ...entryAt(2), of: { space: b, csn: 7, id: { replica: replicaOf('r'), seq: 1 } } });
    pipeline.propose(5);
    expect(proposed.map(({ payload }) => hasParts(payload))).toEqual([true]);
  });

  it('wait if too many log entries are unconfirmed, and are proposed when one of them is confirmed', () => {
    const { pipeline, proposed, add, read } = bench({ slotsInFlightMax: 1 });
    add(a, entryAt(1));
    pipeline.propose(5);
    add(a, entryAt(2));
    add(a, entryAt(3));
    pipeline.propose(5);
    expect(proposed).toHaveLength(1);
    expect(pipeline.chosen(1, NOTHING, proposed[0]?.tag)).toMatchObject({ sinceMs: 5 });
    pipeline.propose(5);
    expect(read(1)).toEqual([{ space: 'a', csns: [2, 3] }]);
  });

  describe('under load', () => {
    /** One commit is in flight, and two wait. */
    function loaded() {
      const made = bench({ batchingEntriesMin: 3, batchingMsMax: 10 });
      made.add(a, entryAt(1));
      made.pipeline.propose(5);
      made.add(a, entryAt(2));
      made.add(b, entryAt(1));
      expect(made.pipeline.propose(5)).toBe(0);
      return made;
    }

    it('wait for the log entry in flight, and then share one', () => {
      const { pipeline, proposed, read } = loaded();
      pipeline.chosen(1, NOTHING, proposed[0]?.tag);
      expect(pipeline.propose(6)).toBe(1);
      expect(read(1)).toEqual([{ space: 'a', csns: [2] }, { space: 'b', csns: [1] }]);
      expect(pipeline.dueMs).toBe(Infinity);
    });

    it.each([15, -100])('do not wait for distant members: the clock shows %i', (now) => {
      const { pipeline } = loaded();
      expect([pipeline.propose(14), pipeline.dueMs]).toEqual([0, 15]);
      expect(pipeline.propose(now)).toBe(1);
    });

    it('do not hold up a transaction', () => {
      const { pipeline } = loaded();
      const transaction = { home: a, update: entryAt(1).id, attempt: '1/1' };
      pipeline.addTogether([], 5, { word: 'committed', transaction, timestamp: 1, parts: {} });
      expect(pipeline.propose(5)).toBe(1);
    });

    it('do not hold up an erasure', () => {
      const { pipeline } = loaded();
      pipeline.erase({ space: b, what: 'space', at: 5 });
      expect(pipeline.propose(5)).toBe(2);
    });
  });

  it('never wait for each other if they are few', () => {
    const { pipeline, add } = bench();
    for (let csn = 1; csn < nodeLimits.batchingEntriesMin; csn++) {
      add(a, entryAt(csn));
      expect(pipeline.propose(5)).toBe(1);
    }
  });

  it('are read from the log again after a restart', () => {
    const first = bench();
    first.add(a, entryAt(1, 'ü'));
    first.pipeline.propose(5);
    const { pipeline, applied } = bench({}, 6);
    const payload = first.proposed[0]?.payload ?? NOTHING;
    expect(pipeline.chosen(7, payload, undefined)).toMatchObject({ sinceMs: undefined });
    expect(applied).toMatchObject([{ slot: 7, batches: [{ space: 'a', entries: [{ csn: 1 }] }] }]);
    expect(() => pipeline.chosen(9, payload, undefined)).toThrow(/without gaps/);
    expect(() => pipeline.chosen(8, new Uint8Array([91]), undefined)).toThrow(/Cannot read batch/);
  });

  it('may be deleted from the log when the database on disk includes them', () => {
    const { pipeline, proposed, trimmed, add } = bench();
    for (const [i, space] of [a, b, a].entries()) {
      add(space, entryAt(i === 2 ? 2 : 1));
      pipeline.propose(5);
      pipeline.chosen(i + 1, NOTHING, proposed[i]?.tag);
    }
    expect(pipeline.slotsUnapplied).toBe(3);
    pipeline.applied(2);
    expect([pipeline.slotsUnapplied, pipeline.isIdle]).toEqual([1, false]);
    pipeline.applied(3);
    expect([pipeline.slotsUnapplied, pipeline.isIdle]).toEqual([0, true]);
    expect(trimmed).toEqual([2, 3]);
  });
});

describe('limits of a server', () => {
  const refusals: readonly [given: Partial<NodeLimits>, why: RegExp][] = [
    [{ payloadBytesMax: 1_000 }, /'payloadBytesMax': a slot must hold the largest entry: at least/],
    [{ payloadBytesMax: 13 * 2 ** 20 }, /'payloadBytesMax': the log must have room for every/],
    [{ bytesInFlightMax: 12 * 2 ** 20 - 1 }, /'bytesInFlightMax': there must be room for the largest slot/],
    [{ bytesInFlightMax: 2 ** 40 }, /'bytesInFlightMax': the log must have room/],
    [{ slotsInFlightMax: 1e6 }, /'slotsInFlightMax': the log must have room/],
    [{ entriesInFlightMax: 10_000 }, /'entriesInFlightMax': clients cannot read the names/],
    [{ tickMs: 60_000 }, /'tickMs': acks must be sent in time: at most 500/],
    [{ silentMs: 20_000 }, /'silentMs': clients ping only so often/],
    [{ waitingCharsPerLinkMax: 10 }, /'waitingCharsPerLinkMax': a client that keeps to flow control/],
    [{ waitingCharsMax: 10 }, /'waitingCharsMax': one link alone must have room/],
    [{ linksMax: 24_000 }, /'linksMax': new clients need room/],
    [{ keptCharsInAllMax: 10 }, /'keptCharsInAllMax': one space must have room for its log/],
    [{ linksMax: 0 }, /'linksMax': it must be a whole number of at least 1, not 0/],
    [{ helloMs: NaN }, /'helloMs': it must be a whole number/],
    [{ retryMs: 0.5 }, /'retryMs': it must be a whole number/],
    [{ keptEntriesMax: Infinity }, /'keptEntriesMax': it must be a whole number/],
    // reason: an operator's file can contain values of the wrong type.
    [{ spacesMax: '9' as unknown as number }, /'spacesMax': it must be a whole number of at least 1, not 9/],
    [{ linkMax: 5 } as Partial<NodeLimits>, /no option `linkMax`.* is `linksMax`/],
  ];
  it.each(refusals)('that an operator has set are refused if they contradict others: %o', (given, why) => {
    expect(() => resolveNodeLimits(given)).toThrow(expect.objectContaining({
      code: 'config-invalid', message: expect.stringMatching(why),
    }));
  });

  it('that an operator has set replace the defaults', () => {
    expect(resolveNodeLimits({ linksMax: 5, spacesMax: 1 }))
      .toEqual({ ...nodeLimits, linksMax: 5, spacesMax: 1 });
    expect(resolveNodeLimits()).toEqual(nodeLimits);
  });

  it('allow at least as much unread data as a client may have according to the protocol', () => {
    expect(() => checkSocketLimits({ ...socketLimits, unreadBytesMax: 2 ** 20 })).toThrow(/no slow reader/);
    expect(() => checkSocketLimits({ ...socketLimits, drainMs: 100 })).toThrow(/time to close/);
  });
});
