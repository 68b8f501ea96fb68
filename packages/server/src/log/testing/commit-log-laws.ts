/**
 * The rules for every `CommitLog`. Each implementation must pass this suite.
 *
 * An entry of the log has a number, its slot. The server applies the entries to its state, and
 * tells the log at each start which slot the state has reached.
 */
import { describe, expect, it } from 'vitest';
import type { OxbowError } from '@oxbow/sdk/internal';
import type { AppliedState, CommitLog } from '../commit-log.js';

/** A log on a disk that survives crashes. */
export interface LogBench {
  /** Creates a log on the same disk, as a restarted process does. */
  log(): CommitLog;
  /** Lets the disk finish its work, and runs all callbacks. */
  settle(): void;
  /** Ends the process. Anything that was not synced may be lost. */
  crash(): void;
}

/** What a log has reported since its start. */
export interface Heard {
  /** The names of all events, in order. */
  readonly order: string[];
  readonly cluster: string[];
  /** All slots that were reported as chosen. */
  readonly slots: number[];
  /** The payloads of the slots that change something. */
  readonly texts: string[];
  readonly tags: (number | undefined)[];
  /** The slot of each payload in `texts`. */
  readonly places: number[];
  leads: boolean | undefined;
  /** The names of this log's leaderships. */
  readonly terms: string[];
  /** The name of the leader, if this log follows another one. */
  leader: string | undefined;
  lost: OxbowError | undefined;
  fatal: OxbowError | undefined;
}

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const codeOf = (task: () => void): unknown => {
  try {
    task();
  } catch (error) {
    return error instanceof Error && 'code' in error ? error.code : error;
  }
  return undefined;
};

export const stateAt = (slot: number, cluster?: string): AppliedState =>
  ({ slot, cluster, base: undefined });

/** Starts a log on a server with this state, and records what the log reports. */
export function listen(log: CommitLog, state: AppliedState): Heard {
  const heard: Heard = {
    order: [], cluster: [], slots: [], texts: [], tags: [], places: [], terms: [],
    leads: undefined, leader: undefined, lost: undefined, fatal: undefined,
  };
  log.start(state, {
    onJoined: (cluster) => {
      heard.order.push('joined');
      heard.cluster.push(cluster);
    },
    onChosen: (slot, payload, tag) => {
      heard.order.push('chosen');
      heard.slots.push(slot);
      if (payload === undefined) return;
      heard.texts.push(new TextDecoder().decode(payload));
      heard.tags.push(tag);
      heard.places.push(slot);
    },
    onLeadership: (leadership) => {
      heard.order.push(leadership.kind);
      heard.leads = leadership.kind === 'leading';
      if (leadership.kind === 'leading') heard.terms.push(leadership.term);
      heard.leader = leadership.kind === 'leading' ? undefined : leadership.leader?.name;
    },
    onConfigured: () => heard.order.push('configured'),
    onStateNeeded: () => heard.order.push('state needed'),
    onStateReplaced: () => heard.order.push('state replaced'),
    onLost: (error) => {
      heard.order.push('lost');
      heard.lost = error;
    },
    onFatal: (error) => {
      heard.order.push('fatal');
      heard.fatal = error;
    },
  });
  return heard;
}

/**
 * These rules hold for a log that can become the leader without other nodes. Without
 * `hasOwnRecords`, it writes each entry straight into the state, and has none to report again.
 */
export function commitLogLaws(name: string, bench: () => LogBench, hasOwnRecords = true): void {
  const started = (disk: LogBench, slot = 0, cluster?: string) => {
    const log = disk.log();
    const heard = listen(log, stateAt(slot, cluster));
    disk.settle();
    return { log, heard };
  };

  describe(`the rules of a commit log: ${name}`, () => {
    it('refuses proposals before it leads', () => {
      const log = bench().log();
      expect(codeOf(() => log.propose(bytes('a'), 1))).toBe('not-leader');
      listen(log, stateAt(0));
      expect(codeOf(() => log.propose(bytes('a'), 1))).toBe('not-leader');
    });

    it('reports first to which cluster it belongs, and reports the same one after a restart', () => {
      const disk = bench();
      const first = started(disk);
      expect(first.heard.order[0]).toBe('joined');
      disk.crash();
      const second = started(disk);
      expect(second.heard.order[0]).toBe('joined');
      expect(second.heard.cluster).toEqual(first.heard.cluster);
    });

    it('reports payloads in the order in which they were proposed, with their tags', () => {
      const disk = bench();
      const { log, heard } = started(disk);
      ['a', 'b', 'c'].forEach((text, i) => log.propose(bytes(text), i + 10));
      expect(heard.texts).toEqual([]);
      disk.settle();
      expect(heard).toMatchObject({ texts: ['a', 'b', 'c'], tags: [10, 11, 12] });
      expect(heard.slots).toEqual(heard.slots.map((_, i) => i + 1));
      expect(log.inFlightBytes).toBe(0);
    });

    it('counts the bytes that are proposed but not chosen yet', () => {
      const disk = bench();
      const { log } = started(disk);
      expect(log.inFlightBytes).toBe(0);
      log.propose(bytes('abc'), 1);
      const one = log.inFlightBytes;
      expect(one).toBeGreaterThanOrEqual(3);
      log.propose(bytes('de'), 2);
      expect(log.inFlightBytes).toBeGreaterThanOrEqual(one + 2);
      disk.settle();
      expect(log.inFlightBytes).toBe(0);
    });

    it('refuses proposals beyond its limit, and accepts them again after onChosen', () => {
      const disk = bench();
      const { log, heard } = started(disk);
      let taken = 0;
      const fill = (): void => {
        for (; taken < 100_000; taken++) log.propose(bytes('x'.repeat(100)), taken);
      };
      expect(codeOf(fill)).toBe('log-full');
      disk.settle();
      log.propose(bytes('more'), taken);
      disk.settle();
      expect(heard.texts).toHaveLength(taken + 1);
    });

    it('refuses a payload that is too large', () => {
      const { log } = started(bench());
      const large = new Uint8Array(20 * 1024 * 1024);
      expect(codeOf(() => log.propose(large, 1))).toBe('payload-too-large');
    });

    it('goes on with the next slot after a crash', () => {
      const disk = bench();
      const first = started(disk);
      first.log.propose(bytes('a'), 1);
      disk.settle();
      disk.crash();
      const applied = first.heard.slots.at(-1) ?? 0;
      const { log, heard } = started(disk, applied, first.heard.cluster[0]);
      log.propose(bytes('b'), 2);
      disk.settle();
      expect(heard).toMatchObject({ texts: ['b'], tags: [2] });
      expect(heard.slots[0]).toBe(applied + 1);
      expect(heard.slots).toEqual(heard.slots.map((_, i) => applied + 1 + i));
    });

    it('answers `barrier` with a slot up to which everything is that was acknowledged before', () => {
      const disk = bench();
      const { log, heard } = started(disk);
      log.propose(bytes('a'), 1);
      disk.settle();
      const answers: (number | undefined)[] = [];
      log.barrier((slot) => answers.push(slot));
      disk.settle();
      expect(answers).toHaveLength(1);
      expect(answers[0]).toBeGreaterThanOrEqual(heard.places[0] ?? Infinity);
    });

    it('answers `barrier` with undefined if it does not lead', () => {
      const disk = bench();
      const log = disk.log();
      const answers: (number | undefined)[] = [];
      log.barrier((slot) => answers.push(slot));
      listen(log, stateAt(0));
      disk.settle();
      log.stop(() => undefined);
      disk.settle();
      log.barrier((slot) => answers.push(slot));
      expect(answers).toEqual([undefined, undefined]);
    });

    it('finishes open proposals before it stops, and accepts no new ones', () => {
      const disk = bench();
      const { log, heard } = started(disk);
      log.propose(bytes('a'), 1);
      let isStopped = false;
      log.stop(() => (isStopped = true));
      expect(codeOf(() => log.propose(bytes('b'), 2))).toBe('not-leader');
      disk.settle();
      expect(isStopped).toBe(true);
      expect(heard).toMatchObject({ texts: ['a'], leads: false });
      const again = started(disk).heard;
      if (hasOwnRecords) expect(again.texts).toEqual(['a']);
    });
  });

  if (!hasOwnRecords) return;
  describe(`the rules of a commit log with records of its own: ${name}`, () => {
    it('reports the entries that the state lacks again after a restart, without their tags', () => {
      const disk = bench();
      const { log, heard: before } = started(disk);
      ['a', 'b', 'c'].forEach((text) => log.propose(bytes(text), 1));
      disk.settle();
      disk.crash();
      const { heard } = started(disk, before.places[0], before.cluster[0]);
      expect(heard).toMatchObject({ texts: ['b', 'c'], leads: true, tags: [undefined, undefined] });
      expect(heard.places).toEqual(before.places.slice(1));
      expect(heard.slots[0]).toBe(before.places[1]);
    });

    it('leads only after it has reported the old entries', () => {
      const disk = bench();
      const { log } = started(disk);
      log.propose(bytes('a'), 1);
      disk.settle();
      disk.crash();
      const { heard } = started(disk);
      expect(heard.order.at(-1)).toBe('leading');
      expect(heard.texts).toEqual(['a']);
    });

    it('calls `flushed` back when every reported slot is on its own disk', () => {
      const disk = bench();
      const { log, heard } = started(disk);
      log.propose(bytes('a'), 1);
      disk.settle();
      let isFlushed = false;
      log.flushed(() => (isFlushed = true));
      disk.settle();
      expect(isFlushed).toBe(true);
      disk.crash();
      expect(started(disk).heard.texts).toEqual(heard.texts);
    });

    it('deletes only what was trimmed', () => {
      const disk = bench();
      const { log, heard: before } = started(disk);
      for (let i = 1; i <= 40; i++) {
        log.propose(bytes(`payload ${i}`), i);
        disk.settle();
      }
      const applied = before.places[29] ?? 0;
      log.trim(applied);
      disk.settle();
      disk.crash();
      const { heard } = started(disk, applied, before.cluster[0]);
      expect(heard.fatal).toBeUndefined();
      expect(heard.texts).toEqual(Array.from({ length: 10 }, (_, i) => `payload ${31 + i}`));
    });
  });
}
