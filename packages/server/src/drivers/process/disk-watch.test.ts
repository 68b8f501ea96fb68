import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { roomOf } from '../../admin/cluster-doctor.js';
import { diskLevel, type DiskLevel } from './disk-room.js';
import type { DiskUse } from './disk-use.js';
import { DiskWatch } from './disk-watch.js';
import { createMetrics } from './metrics.js';

const [MI, GI] = [2 ** 20, 2 ** 30];
const use = (freeBytes: number, totalBytes: number): DiskUse => ({ freeBytes, totalBytes, logBytes: 0, stateBytes: 0 });

const GAUGES = {
  links: 0, spaces: 0, slotsInFlight: 0, entriesInFlight: 0, slotsUnapplied: 0,
  linksWaiting: 0, spacesStuck: 0, logBytesInFlight: 0, ready: true,
  spacesBytes: 0, spacesBytesMax: 0, spaceFullest: 0, userQuotaUsed: 0,
};

const { statfs } = fs.promises;
let data = '';
/** The free space of a simulated disk of 100 GiB. */
let freeBytes = 0;
beforeEach(() => {
  data = fs.mkdtempSync(join(tmpdir(), 'oxbow-disk-'));
  // reason: the product reads only these fields, as numbers.
  fs.promises.statfs = (() => Promise.resolve({ bavail: freeBytes, blocks: 100 * GI, bsize: 1 })) as unknown as typeof statfs;
  syncBuiltinESMExports();
});
afterEach(() => {
  fs.promises.statfs = statfs;
  syncBuiltinESMExports();
  fs.rmSync(data, { recursive: true });
});

test.each<[free: number, total: number, level: DiskLevel]>([
  [300 * MI, 1 * GI, 'roomy'], [200 * MI, 1 * GI, 'low'], [60 * MI, 1 * GI, 'almost-full'],
  [3 * GI, 20 * GI, 'roomy'], [1 * GI, 20 * GI, 'low'], [400 * MI, 20 * GI, 'almost-full'],
  [50 * GI, 4096 * GI, 'roomy'], [9 * GI, 4096 * GI, 'low'], [2 * GI, 4096 * GI, 'almost-full'],
])('a disk with %d free bytes of %d is: %s', (free, total, level) => {
  expect(diskLevel(use(free, total), 'roomy')).toBe(level);
});

test('the log says once that the disk fills up, once that it is almost full, and once that it has room again', async () => {
  const events: string[] = [];
  freeBytes = 50 * GI;
  const watch = new DiskWatch(data, { log: (level, event) => events.push(`${level} ${event}`) });
  try {
    for (const free of [50, 9, 8, 10.5, 9, 2, 1, 2.6, 30, 50]) {
      freeBytes = free * GI;
      await watch.look();
    }
    expect(events).toEqual(['warn disk-low', 'error disk-almost-full', 'info disk-roomy']);
  } finally {
    watch.stop();
  }
});

test('the log, the metrics and `oxbow cluster doctor` say how full the disk is, and what to do', async () => {
  for (const [name, size] of [['log', 3 * MI], ['state', 2 * MI]] as const) {
    fs.mkdirSync(join(data, name));
    fs.writeFileSync(join(data, name, 'file'), Buffer.alloc(size));
  }
  freeBytes = 5 * GI;
  const said: unknown[] = [];
  const watch = new DiskWatch(data, { log: (_level, _event, fields) => said.push(fields) });
  try {
    const room = await watch.look();
    expect(said).toEqual([expect.objectContaining({
      freeBytes, logBytes: 3 * MI, stateBytes: 2 * MI,
      message: expect.stringMatching(/5.0 GiB of 100.0 GiB are free; the log takes 3 MiB, the state 2 MiB\. .*old backups/) as string,
    })]);
    const figures = () => ({ node: GAUGES, disk: watch.use });
    const { text } = await createMetrics({ engine: 'embedded', version: '1', figures }).render();
    expect(text).toContain(`oxbow_disk_free_bytes ${freeBytes}`);
    expect(text).toContain(`oxbow_log_size_bytes ${3 * MI}`);
    expect(roomOf({ room })).toMatchObject([{ level: 'warning', code: 'disk-low' }]);
  } finally {
    watch.stop();
  }
});
