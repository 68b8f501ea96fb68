/**
 * Checks what devices hold while rights are missing and nobody writes: members have all rows of a
 * space, and former members have none, in memory or on disk.
 */
import { LEDGER_TABLE } from '@oxbow/sdk/internal';
import type { Collection } from '../../../../packages/sdk/src/drivers/storage/storage.js';
import { readPage } from '../../../../packages/sdk/src/replica/disk/pages.js';
import type { Records } from '../../../../packages/sdk/src/replica/disk/store-keys.js';
import { truthOf, type Setting } from '../setting.js';
import { spaceId } from '../clients/open-space.js';
import { mayRead, type AccessChecks } from './access.js';
import { canonical, rowsAfter, Violation, type RowsByTable } from './checkers.js';
import { committedRows } from './oracle.js';
import type { Customer } from './service.js';

const RESTED_MS = 120_000;
const LOOK_EVERY_MS = 1_000;

/** A program or a tab. */
export interface Device extends Pick<Customer, 'name' | 'host'> {
  readonly user: string;
  readonly disk: { records(collection: Collection, space: string): Records };
  openRest(): void;
}

/** A server tells a device about the spaces that it opens, so all devices open all of them. */
export function checkDevices(
  setting: Setting, access: AccessChecks, devices: readonly Device[],
): void {
  const { world, swarm: { spaces } } = setting;
  const deadline = world.now + RESTED_MS;
  for (const device of devices) device.openRest();
  for (;;) {
    world.run(world.now + LOOK_EVERY_MS);
    const [fault] = devices.flatMap((device) => spaces.flatMap((space) =>
      faultOf(setting, device, space, mayRead(access.rightOf(device.user, space))) ?? []));
    if (fault === undefined) return;
    if (world.now >= deadline) throw fault;
  }
}

function faultOf(
  setting: Setting, { name, host, disk }: Device, space: string, isMember: boolean,
): Violation | undefined {
  const replica = host?.machine.space(spaceId(space));
  if (replica === undefined) return new Violation('a space can be opened', `${space} at ${name}`);
  const count = (tables: RowsByTable): number => Object.values(tables).flat().length;
  const held = count(committedRows(replica));
  if (isMember) {
    const { entries } = truthOf(setting, space);
    return replica.csn === entries.length && held === count(rowsAfter(entries)) ? undefined
      : new Violation('a member has all rows', `${name} has ${held} of ${space}`);
  }
  const others = replica.pending().filter(({ own }) => !own).length;
  // The ledger keeps the numbers of the device's own updates.
  const pages = disk.records('pages', space)
    .filter(([, record]) => readPage(0, record)?.slot.table !== LEDGER_TABLE);
  const stored = pages.length + disk.records('entries', space).length;
  return held + others + stored === 0 ? undefined : new Violation(
    'a former member has no rows', `${name}, ${space}: ${canonical({ held, others, stored })}`);
}
