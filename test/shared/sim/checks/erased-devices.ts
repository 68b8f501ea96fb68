/**
 * Checks that an erasure reaches the disks of devices, in open and in closed spaces. A device looks
 * at its closed spaces when it starts, so call this after a restart.
 */
import { truthOf, type Setting } from '../setting.js';
import { rowsAfter, Violation, type Truth } from './checkers.js';
import type { Device } from './devices.js';

const RESTED_MS = 60_000;
const LOOK_EVERY_MS = 1_000;
/** The keys of these tables are random, so no other text contains them. */
const MARKED_TABLES: ReadonlySet<string> = new Set(['booking', 'pin']);

export function checkErasedDevices(setting: Setting, devices: readonly Pick<Device, 'name' | 'user' | 'disk'>[]): void {
  const { world, rights, swarm: { spaces } } = setting;
  const deadline = world.now + RESTED_MS;
  const marks = spaces.map((space) => [space, marksOf(truthOf(setting, space))] as const);
  for (;;) {
    world.run(world.now + LOOK_EVERY_MS);
    const [fault] = marks.flatMap(([space, keys]) => devices.flatMap(({ name, user, disk }) => {
      // A server tells nothing to a token without the right to read.
      if (!['r', 'all'].includes(rights.of(user, space))) return [];
      // An author keeps the arguments of its own rejected updates.
      const lines = [...disk.records('pages', space), ...disk.records('entries', space)]
        .flatMap(([, text]) => text.split('\n')).filter((line) => !line.includes('"kind":"rejected"'));
      return keys.flatMap((key) => lines.filter((line) => line.includes(key))
        .map((line) => `${name} has ${key} of ${space} in ${line}`));
    }));
    if (fault === undefined) return;
    if (world.now >= deadline) throw new Violation('no device keeps erased data', fault);
  }
}

/** The keys that only erased commits name. */
function marksOf({ entries, erasedEntries, deletions }: Truth): readonly string[] {
  const { length } = erasedEntries;
  const wasDeleted = deletions.some(({ csn }) => csn > length);
  // Some commits decode their fields in getters, which `JSON.stringify` would leave out.
  const later = entries.slice(length + Number(wasDeleted)).map(({ effects, body, outcome }) => [effects, body, outcome]);
  const left = JSON.stringify([wasDeleted ? {} : rowsAfter(erasedEntries), later]);
  return erasedEntries.flatMap(({ effects }) => effects)
    .filter(({ table, key }) => MARKED_TABLES.has(table) && !left.includes(key))
    .map(({ key }) => key);
}
