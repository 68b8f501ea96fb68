import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { groupOfRecord } from '../../paxos/codec/record-codec.js';
import type { MemberId } from '../../paxos/data/ballot.js';
import { paxosLimits } from '../../paxos/data/limits.js';
import { LogShare } from './log-share.js';
import { PaxosLog } from '../paxos-log.js';
import { SegmentLog } from './segment-log.js';
import { listen, stateAt } from '../testing/commit-log-laws.js';
import type { Heard } from '../testing/commit-log-laws.js';
import { foundAlone } from '../testing/founding.js';
import { MemorySegments } from '../testing/memory-segments.js';
import { appendText, listenWal, writeAheadLogLaws } from '../testing/write-ahead-log-laws.js';
import type { WalHeard } from '../testing/write-ahead-log-laws.js';
import type { WriteAheadLog } from './write-ahead-log.js';

const small = { segmentBytes: 640, payloadBytesMax: 200, inFlightBytesMax: 8_000 };
const settle = (disk: MemorySegments): void => {
  while (disk.run());
};

writeAheadLogLaws('a group\'s view of a shared log', () => {
  const disk = new MemorySegments();
  return {
    log: () => new LogShare({ wal: new SegmentLog(disk, small), groupOf: () => 7 }).view(7),
    settle: () => Promise.resolve(settle(disk)),
    crash: () => disk.crash(() => false),
  };
});

/** Starts groups on a disk. Their records are texts that begin with the number of the group. */
function open(disk: MemorySegments, groups: readonly number[]): {
  readonly share: LogShare;
  readonly logs: readonly WriteAheadLog[];
  readonly heard: readonly WalHeard[];
} {
  const groupOf = (payload: Uint8Array): number => parseInt(new TextDecoder().decode(payload), 10);
  const share = new LogShare({ wal: new SegmentLog(disk, small), groupOf });
  const logs = groups.map((group) => share.view(group));
  const heard = logs.map(listenWal);
  settle(disk);
  return { share, logs, heard };
}

const textsOf = (heard: WalHeard | undefined): string[] => [...(heard?.recovered?.values() ?? [])];

describe('a shared log', () => {
  it('gives each group its own records, even if the numbers of the groups differ only in their upper bytes', () => {
    const disk = new MemorySegments();
    const { logs } = open(disk, [1, 257, 65_537]);
    for (const [at, group] of [1, 257, 65_537].entries()) {
      const log = logs[at];
      if (log === undefined) throw new Error('no log');
      appendText(log, `${group} a`);
      log.flushed(() => undefined);
    }
    settle(disk);
    disk.crash(() => false);
    const { heard } = open(disk, [65_537, 1, 257]);
    expect(heard.map(textsOf)).toEqual([['65537 a'], ['1 a'], ['257 a']]);
  });

  it('keeps the records that a group needs, whatever other groups trim', async () => {
    const group = fc.nat(3);
    const step = fc.oneof(
      { weight: 6, arbitrary: fc.record({ kind: fc.constant('append'), group, part: fc.nat(100) }) },
      { weight: 3, arbitrary: fc.record({ kind: fc.constant('trim'), group, part: fc.nat(100) }) },
      { weight: 1, arbitrary: fc.record({ kind: fc.constant('restart'), group, part: fc.nat(100) }) },
    );
    let deleted = 0;
    await fc.assert(fc.property(fc.array(step, { minLength: 60, maxLength: 200 }), (steps) => {
      const disk = new MemorySegments();
      let { logs } = open(disk, [0, 1, 2, 3]);
      /** The records that each group needs, by index. */
      const needed = [0, 1, 2, 3].map(() => new Map<number, string>());
      for (const { kind, group, part } of steps) {
        const [log, own] = [logs[group], needed[group]];
        if (log === undefined || own === undefined) throw new Error('no group');
        if (kind === 'append') {
          const text = `${group} ${'x'.repeat(part)}`;
          own.set(appendText(log, text), text);
          log.flushed(() => undefined);
        } else if (kind === 'trim' && own.size > 0) {
          const from = [...own.keys()][Math.floor(own.size * part / 101)] ?? 0;
          for (const index of own.keys()) if (index < from) own.delete(index);
          log.trim(from);
        } else if (kind === 'restart') {
          disk.crash(() => false);
          const again = open(disk, [3, 2, 1, 0]);
          logs = again.logs.toReversed();
          for (const [at, records] of needed.entries()) {
            const found = again.heard.toReversed()[at]?.recovered;
            for (const [index, text] of records) expect(found?.get(index)).toBe(text);
          }
        }
        settle(disk);
      }
      if (!disk.files.has('log-0000000001')) deleted += 1;
    }), { numRuns: runs(200) });
    expect(deleted).toBeGreaterThan(runs(20));
  });

  it('keeps the records of a group that has not started', () => {
    const disk = new MemorySegments();
    const first = open(disk, [1, 2]);
    for (const [at, log] of first.logs.entries()) appendText(log, `${at + 1} first`);
    settle(disk);
    first.share.stop(() => undefined);
    settle(disk);
    const { share, logs: [busy] } = open(disk, [2]);
    expect(share.groups).toEqual([1, 2]);
    if (busy === undefined) throw new Error('no log');
    for (let i = 0; i < 50; i++) {
      busy.trim(appendText(busy, `2 record ${i}`));
      busy.flushed(() => undefined);
      settle(disk);
    }
    const late = listenWal(share.view(1));
    expect(textsOf(late)).toEqual(['1 first']);
    disk.crash(() => false);
    expect(textsOf(open(disk, [1]).heard[0])).toEqual(['1 first']);
  });

  it('deletes the records of a group that this node has left', () => {
    const disk = new MemorySegments();
    const { share, logs: [left, busy] } = open(disk, [1, 2]);
    if (left === undefined || busy === undefined) throw new Error('no log');
    appendText(left, '1 first');
    left.stop(() => undefined);
    share.drop(1, () => undefined);
    settle(disk);
    for (let i = 0; i < 50; i++) {
      busy.trim(appendText(busy, `2 record ${i}`));
      busy.flushed(() => undefined);
      settle(disk);
    }
    expect(disk.files.has('log-0000000001')).toBe(false);
    disk.crash(() => false);
    expect(open(disk, [2]).share.groups).toEqual([2]);
  });

  it('gives a group no old records when this node joins it again, even if they are still on disk', () => {
    const disk = new MemorySegments();
    const { share, logs: [left] } = open(disk, [1, 2]);
    if (left === undefined) throw new Error('no log');
    appendText(left, '1 first');
    left.stop(() => undefined);
    settle(disk);
    let isLeft = false;
    share.drop(1, () => (isLeft = true));
    expect(isLeft).toBe(false);
    settle(disk);
    expect(isLeft).toBe(true);
    disk.crash(() => false);

    const after = open(disk, [1, 2]);
    expect(after.heard.map(textsOf)).toEqual([[], []]);
    const [again] = after.logs;
    if (again === undefined) throw new Error('no log');
    appendText(again, '1 second');
    again.flushed(() => undefined);
    settle(disk);
    disk.crash(() => false);
    expect(textsOf(open(disk, [2, 1]).heard[1])).toEqual(['1 second']);
  });

  it('keeps the records of a group if the node was killed before it had left the group', () => {
    const disk = new MemorySegments();
    const { share, logs: [left] } = open(disk, [1, 2]);
    if (left === undefined) throw new Error('no log');
    appendText(left, '1 first');
    left.flushed(() => undefined);
    settle(disk);
    left.stop(() => undefined);
    share.drop(1, () => undefined);
    disk.crash(() => false);
    expect(open(disk, [2]).share.groups).toEqual([1]);
  });

  it('lets the other groups go on writing when one has stopped', () => {
    const disk = new MemorySegments();
    const { logs: [one, other] } = open(disk, [1, 2]);
    if (one === undefined || other === undefined) throw new Error('no log');
    appendText(one, '1 last words');
    let isStopped = false;
    one.stop(() => (isStopped = true));
    settle(disk);
    appendText(other, '2 and on');
    other.flushed(() => undefined);
    settle(disk);
    disk.crash(() => false);
    expect([isStopped, ...open(disk, [1, 2]).heard.map(textsOf)])
      .toEqual([true, ['1 last words'], ['2 and on']]);
  });

  it('does not ask groups again and again if what they repeat is more than a file', () => {
    const disk = new MemorySegments();
    const share = new LogShare({
      wal: new SegmentLog(disk, small), rewriteBytes: 640, groupOf: (payload) => payload[0] ?? 0,
    });
    let repeats = 0;
    const write = (log: WriteAheadLog): number => log.append(150, (target, offset) => target.fill(1, offset, offset + 150));
    const logs = [1, 2, 3].map((group) => {
      const log = share.view(group);
      const writeAll = (): void => {
        const [first = 0] = Array.from({ length: 6 }, () => write(log));
        log.trim(first);
        log.flushed(() => undefined);
      };
      log.start({
        onRecovered: () => undefined,
        onFatal: (error) => { throw error; },
        onRewrite: () => {
          repeats += 1;
          if (repeats > 100) throw new Error('There is no end.');
          writeAll();
        },
      });
      return { log, writeAll };
    });
    const run = (): void => {
      for (let i = 0; i < 500 && disk.run(); i++);
    };
    run();
    for (const { writeAll } of logs) {
      writeAll();
      run();
    }
    expect(repeats).toBeLessThan(10);
    const before = repeats;
    const [busy] = logs;
    for (let i = 0; i < 20; i++) {
      if (busy !== undefined) busy.log.trim(write(busy.log));
      busy?.log.flushed(() => undefined);
      run();
    }
    expect(repeats).toBeGreaterThan(before);
    expect(repeats).toBeLessThan(before + 20);
    expect(disk.files.has('log-0000000001')).toBe(false);
  });

  it('tells all groups that the disk has failed, also those that start or stop later', () => {
    const disk = new MemorySegments();
    const { share, logs: [one, other], heard } = open(disk, [1, 2]);
    if (one === undefined || other === undefined) throw new Error('no log');
    disk.failSync = new Error('I/O error');
    appendText(one, '1 lost');
    let isStopped = false;
    one.stop(() => (isStopped = true));
    settle(disk);
    expect([isStopped, heard[1]?.fatal?.code]).toEqual([true, 'log-failed']);
    expect(listenWal(share.view(3)).fatal?.code).toBe('log-failed');
  });
});

/** Groups with one member each, which share a disk. */
class Shared {
  readonly disk = new MemorySegments();
  readonly slots = new Map<number, number>();
  logs = new Map<number, PaxosLog>();
  heard = new Map<number, Heard>();
  nowMs = 1_000;
  #timers: { readonly atMs: number; readonly task: () => void }[] = [];

  start(groups: readonly number[]): void {
    this.#timers = [];
    const wal = new SegmentLog(this.disk, {
      segmentBytes: 8_192, payloadBytesMax: 4_000, inFlightBytesMax: 1_000_000,
    });
    const share = new LogShare({ wal, groupOf: groupOfRecord, rewriteBytes: 8_192 });
    for (const group of groups) {
      const log = new PaxosLog({
        group, wal: share.view(group), random: () => 0.5,
        clock: { monotonicMs: () => this.nowMs, after: (ms, task) => this.#after(ms, task) },
        form: (slot, done) => {
          // reason: any text can be a member id here.
          const self = { id: `a.${group}` as MemberId, name: 'a', peerAddress: '', clientUrl: '' };
          done(foundAlone({ cluster: `group ${group}`, self, slot }));
        },
        limits: { ...paxosLimits, keptAloneBytesMax: 2_000 },
        checkpointBytes: 1_000,
      });
      const slot = this.slots.get(group) ?? 0;
      this.logs.set(group, log);
      this.heard.set(group, listen(log, stateAt(slot, slot > 0 ? `group ${group}` : undefined)));
    }
    this.pass(100);
  }

  /** Writes a value and applies it to the group's state. */
  write(group: number, text: string): void {
    const log = this.logs.get(group);
    log?.propose(new TextEncoder().encode(text), 1);
    settle(this.disk);
    const slot = this.heard.get(group)?.slots.at(-1) ?? 0;
    this.slots.set(group, slot);
    log?.trim(slot);
    settle(this.disk);
  }

  pass(ms: number): void {
    for (const end = this.nowMs + ms; this.nowMs < end; this.nowMs += 10) {
      const due = this.#timers.filter(({ atMs }) => atMs <= this.nowMs);
      this.#timers = this.#timers.filter(({ atMs }) => atMs > this.nowMs);
      for (const { task } of due) task();
      settle(this.disk);
    }
  }

  #after(delayMs: number, task: () => void): () => void {
    const timer = { atMs: this.nowMs + delayMs, task };
    this.#timers.push(timer);
    return () => (this.#timers = this.#timers.filter((other) => other !== timer));
  }
}

describe('groups that share a log', () => {
  it('keep their ids and values while another group writes much, and the log needs only a few files', () => {
    const node = new Shared();
    node.start([1, 2, 300]);
    node.write(1, 'kept');
    for (let i = 0; i < 400; i++) node.write(2, `${i}`.padEnd(300, '.'));
    expect(node.disk.files.size).toBeLessThan(8);
    expect(node.disk.files.has('log-0000000001')).toBe(false);
    node.disk.crash(() => false);
    node.start([1, 2, 300]);
    for (const group of [1, 2, 300]) expect(node.heard.get(group)?.fatal).toBeUndefined();
    expect(node.logs.get(300)?.member?.configuration.voters.map(({ id }) => id)).toEqual(['a.300']);
    node.write(1, 'goes on');
    expect(node.heard.get(1)?.slots.at(-1)).toBeGreaterThan(1);
  });
});
