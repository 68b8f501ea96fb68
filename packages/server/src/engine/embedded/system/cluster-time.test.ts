import { expect, test } from 'vitest';
import { decodeClusterMessage, encodeClusterMessage } from '../../../cluster/cluster-message.js';
import { makeMemberId } from '../../../cluster/node-name.js';
import { ClusterTime } from './cluster-time.js';

const BEGIN_MS = 1_700_000_000_000;
const IDS = ['a', 'b', 'c'].map((name) => makeMemberId(name, '0'.repeat(8)));

/** Three nodes in virtual time. Each message takes a millisecond. */
class Trio {
  nowMs = 0;
  /** What the nodes have logged. */
  readonly events: string[] = [];
  readonly nodes = new Map(IDS.map((id) => [id, this.#node(id)]));
  #tasks: { atMs: number; run: () => void }[] = [];

  run(forMs: number): void {
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs; this.nowMs++) {
      const due = this.#tasks.filter(({ atMs }) => atMs <= this.nowMs);
      this.#tasks = this.#tasks.filter(({ atMs }) => atMs > this.nowMs);
      for (const { run } of due) run();
    }
  }

  #node(self: (typeof IDS)[number]): ClusterTime {
    const after = (delayMs: number, run: () => void) => {
      this.#tasks.push({ atMs: this.nowMs + delayMs, run });
      return () => undefined;
    };
    const time = new ClusterTime({
      clock: { now: () => BEGIN_MS + this.nowMs, after, soon: (run) => void after(0, run) },
      monotonicMs: () => this.nowMs, hasSlept: () => false, logger: { log: (_level, event) => this.events.push(event) },
      ceiling: { read: () => undefined, save: (_, done) => void after(5, () => done()) },
    });
    time.connect((to, message) => {
      const text = encodeClusterMessage(message);
      after(1, () => {
        const read = decodeClusterMessage(text);
        if (read?.kind !== 'time-question' && read?.kind !== 'time-answer') throw new Error(text);
        this.nodes.get(to)?.message(self, read);
      });
    });
    return time;
  }
}

test('three nodes learn the time from each other', () => {
  const trio = new Trio();
  for (const [id, node] of trio.nodes) node.configured(id, { number: 0, ids: IDS });
  trio.run(500);
  for (const node of trio.nodes.values()) {
    const { earliest = 0, latest = 0 } = node.interval(node.now()) ?? {};
    expect(earliest).toBeLessThanOrEqual((BEGIN_MS + 500) * 1_000);
    expect(latest).toBeGreaterThanOrEqual((BEGIN_MS + 500) * 1_000);
    expect(latest - earliest).toBeLessThan(3_000);
  }
});

test('a voter may be added at once while no commit has a timestamp, and later only after two seconds', () => {
  const trio = new Trio();
  const [id, ...others] = IDS;
  const [node] = trio.nodes.values();
  if (id === undefined || node === undefined) throw new Error('there are three nodes');
  node.configured(id, { number: 0, ids: [id] });
  expect(node.change()()).toBe(true);
  node.noteTimestamp(BEGIN_MS * 1_000);
  const isAllowed = node.change();
  expect(isAllowed()).toBe(false);
  trio.run(2_001);
  expect([isAllowed(), isAllowed()]).toEqual([false, false]);
  trio.run(1);
  expect(isAllowed()).toBe(true);
  node.configured(id, { number: 1, ids: [id, ...others] });
  expect(node.change()()).toBe(false);
});

test('operators see that the clocks of the other voters cannot be read', () => {
  const trio = new Trio();
  for (const [id, node] of trio.nodes) node.configured(id, { number: 0, ids: IDS });
  trio.run(500);
  const [node] = trio.nodes.values();
  node?.noteTimestamp(BEGIN_MS * 1_000);
  expect(node?.figures()).toMatchObject({ isUnbound: false, clocksOff: [] });
  expect(node?.figures().widthMs).toBeLessThan(3);
  for (const other of [...trio.nodes.values()].slice(1)) other.stop();
  trio.nodes.clear();
  trio.run(5_100);
  expect(node?.figures()).toMatchObject({ isUnbound: true, widthMs: undefined });
  expect(trio.events).toEqual([]);
  trio.run(5_000);
  expect(trio.events).toEqual(['clock-unbound']);
});
