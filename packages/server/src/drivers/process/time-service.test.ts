import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { endianness, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { SEED } from '../../../../../test/chance.js';
import { seeded } from '../../paxos/testing/random-cluster.js';
import { Chrony, errorInTracking } from './chrony.js';
import { clockBoundError, errorInClockBound } from './clock-bound.js';
import { systemClock } from './host-clock.js';
import { TimeService } from './time-service.js';

const folder = mkdtempSync(join(tmpdir(), 'oxbow-time-'));
afterAll(() => rmSync(folder, { recursive: true }));

const TRACKING = 'A29FC801,162.159.200.1,4,1797890992.839337701,-0.000123000,0.000004301,0.000021744,-11.281,0.002,0.043,0.004000000,0.000500000,64.5,Normal';
const monotonicMs = (): number => performance.now();

/** Puts random characters into a text, and removes others. */
function spoiled(text: string, random: () => number): string {
  const signs = ',.-+0123456789eNaIx \0\u00ff';
  const at = (end: number): number => Math.floor(random() * end);
  let result = text;
  for (let left = 1 + at(4); left > 0; left--) {
    const from = at(result.length);
    result = result.slice(0, from) + (signs[at(signs.length)] ?? '').repeat(at(4)) + result.slice(from + at(6));
  }
  return result;
}

describe('an answer of chronyc', () => {
  it('tells how exact the clock is', () => {
    expect(errorInTracking(TRACKING)).toBeCloseTo(123 + 500 + 2_000);
    expect(errorInTracking(TRACKING.replace('Normal', 'Insert second'))).toBeCloseTo(2_623);
  });

  it('tells nothing if chrony follows no time server, does not run, or gives impossible figures', () => {
    const useless = [
      '', '506 Cannot talk to daemon', TRACKING.replace('Normal', 'Not synchronised'), `${TRACKING},`,
      TRACKING.replace('A29FC801', '7F7F0101'), TRACKING.replace('0.004000000', '-0.004000000'),
      TRACKING.replace('0.000500000', 'nan'), TRACKING.replace('0.000500000', ''),
      TRACKING.replace('-0.000123000', '1e400'),
    ];
    for (const line of useless) expect(errorInTracking(line), line).toBeUndefined();
  });

  it('never gives anything but a duration, whatever the line contains', () => {
    const random = seeded(SEED);
    let read = 0;
    for (let i = 0; i < 5_000; i++) {
      const line = spoiled(TRACKING, random);
      const errorUs = errorInTracking(line);
      if (errorUs === undefined) continue;
      read += 1;
      expect(Number.isFinite(errorUs) && errorUs >= 0, line).toBe(true);
    }
    expect(read).toBeGreaterThan(100);
  });
});

describe('chronyc', () => {
  const program = (name: string, script: string): string => {
    const path = join(folder, name);
    writeFileSync(path, script, { mode: 0o755 });
    return path;
  };
  const asked = (chrony: Chrony): Promise<number | undefined> =>
    new Promise((done) => chrony.ask(done));

  it('is started once and answers each question', async () => {
    const path = program('good', `#!/bin/sh\nwhile read -r word; do echo "${TRACKING}"; done\n`);
    const chrony = new Chrony({ clock: systemClock, monotonicMs, program: path });
    for (let i = 0; i < 3; i++) expect(await asked(chrony)).toBeCloseTo(2_623);
    chrony.stop();
    expect(await asked(chrony)).toBeUndefined();
  });

  it('is given up for a while if it is missing, broken, silent, or does not stop to speak', async () => {
    const broken = {
      missing: join(folder, 'nothing'),
      ended: program('ended', '#!/bin/sh\nexit 1\n'),
      binary: program('binary', '\x7fELF\0\0'),
      silent: program('silent', '#!/bin/sh\nwhile read -r word; do :; done\n'),
      endless: program('endless', '#!/bin/sh\nwhile :; do printf 0123456789; done\n'),
    };
    for (const [what, path] of Object.entries(broken)) {
      const chrony = new Chrony({ clock: systemClock, monotonicMs, program: path, answerMs: 300 });
      expect(await asked(chrony), what).toBeUndefined();
      expect(await asked(chrony), what).toBeUndefined();
      chrony.stop();
    }
  });
});

describe('the file of ClockBound', () => {
  const S = 1_000_000_000n;
  const isLittle = endianness() === 'LE';
  function file(now: bigint, state = 1): Uint8Array {
    const bytes = new Uint8Array(80);
    const view = new DataView(bytes.buffer);
    for (const [at, value] of [[0, 0x414d_5a4e], [4, 0x4342_0200], [8, 80], [64, 1_000], [68, state]] as const) {
      view.setUint32(at, value, isLittle);
    }
    view.setUint16(12, 2, isLittle);
    view.setUint16(14, 8, isLittle);
    const [asOf, end] = [now - 2n * S, now + 1_000n * S];
    for (const [at, value] of [[16, asOf / S], [24, asOf % S], [32, end / S], [40, end % S], [48, 45_000n]] as const) {
      view.setBigInt64(at, value, isLittle);
    }
    return bytes;
  }

  it('tells how exact the clock is, also some seconds later', () => {
    expect(errorInClockBound(file(500n * S), 500e9)).toBeCloseTo(45 + 2);
    expect(errorInClockBound(file(500n * S), 510e9)).toBeCloseTo(45 + 12);
  });

  it('tells nothing if it is old, incomplete, or says that the clock is not known', () => {
    expect(errorInClockBound(file(500n * S), 1_600e9)).toBeUndefined();
    for (const state of [0, 3]) expect(errorInClockBound(file(500n * S, state), 500e9)).toBeUndefined();
    for (let length = 0; length < 72; length++) {
      expect(errorInClockBound(file(500n * S).subarray(0, length), 500e9)).toBeUndefined();
    }
  });

  it('never gives anything but a duration, whatever the file contains', () => {
    const random = seeded(SEED);
    for (let i = 0; i < 5_000; i++) {
      const bytes = file(500n * S);
      for (let left = 3; left > 0; left--) bytes[Math.floor(random() * 80)] = Math.floor(random() * 256);
      const errorUs = errorInClockBound(bytes, 500e9) ?? 0;
      expect(Number.isFinite(errorUs) && errorUs >= 0).toBe(true);
    }
  });

  it('is preferred to chronyc', async () => {
    const path = join(folder, 'shm0');
    expect(await clockBoundError(path)).toBeUndefined();
    writeFileSync(path, file(process.hrtime.bigint()));
    const service = new TimeService({
      clock: systemClock, monotonicMs, clockBoundFile: path, program: join(folder, 'nothing'),
    });
    expect(service.errorUs()).toBeUndefined();
    service.start();
    await expect.poll(() => service.errorUs()).toBeGreaterThan(45);
    service.stop();
  });
});
