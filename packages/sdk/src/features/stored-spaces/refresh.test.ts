import { describe, expect, it } from 'vitest';
import type { ReplicaHost } from '../../host/replica-host.js';
import { StoredSpaces, tendStoredSpaces } from './stored-spaces.js';
import { id, world, type app } from './testing/world.js';

/** Returns a list that gets the outcome of each refresh: the stored csn, or a code. */
function refresh(host: ReplicaHost<typeof app>, names: readonly string[]): unknown[] {
  const outcomes: unknown[] = [];
  for (const name of names) {
    StoredSpaces.of(host).refreshes.ask({ space: id(name) }, (result) =>
      outcomes.push(result.ok ? result.value.rows?.csn : result.error.code));
  }
  return outcomes;
}

describe('the refresh of closed spaces', () => {
  it('waits while a space that another tab shows is loading', async () => {
    const { device, fill, server, pass } = world();
    await fill('shown', 'closed');
    const { tab } = device();
    const [first, second] = [await tab(), await tab()];
    server.space('shown').isTelling = false;
    await second.open('shown');
    const outcomes = refresh(first.host, ['closed']);
    await pass(2_000);
    expect([outcomes, first.host.machine.spaceIds]).toEqual([[], ['shown']]);
    server.space('shown').isTelling = true;
    server.commit('shown');
    await pass(500);
    expect(outcomes).toEqual([1]);
  });

  it('holds at most eight spaces, and gives up those whose rows do not arrive', async () => {
    const { device, fill, server, pass } = world();
    const names = Array.from({ length: 10 }, (_, n) => `page/${n}`);
    await fill(...names);
    for (const name of names.slice(0, 8)) server.space(name).isTelling = false;
    const one = await device().tab();
    const outcomes = refresh(one.host, names);
    await pass(1_000);
    expect(one.host.machine.spaceIds).toEqual(names.slice(0, 8));
    await pass(32_000);
    expect(outcomes).toEqual([...Array<string>(8).fill('no-progress'), 1, 1]);
    expect(one.host.machine.spaceIds).toEqual([]);
  });

  it('leaves the last of the quota to the work of the user', async () => {
    const { device, fill, pass } = world();
    await fill('closed');
    const one = await device().tab();
    let usageBytes = 960e6;
    one.host.beside((store) => Object.assign(store ?? {}, {
      condition: (done: (result: unknown) => void) =>
        done({ ok: true, value: { usageBytes, quotaBytes: 1e9 } }),
    }));
    const whenFull = refresh(one.host, ['closed']);
    await pass(1_500);
    usageBytes = 900e6;
    const withRoom = refresh(one.host, ['closed']);
    await pass(500);
    expect([whenFull, withRoom]).toEqual([['store-full'], [1]]);
  });

  it('deletes the rows of a lost space even if the disk is nearly full', async () => {
    const { device, fill, server, pass } = world();
    await fill('lost');
    const { tab } = device();
    const before = await tab();
    await before.open('lost');
    await before.end();
    server.deny('lost');
    const one = await tab();
    one.host.beside((store) => Object.assign(store ?? {}, {
      condition: (done: (result: unknown) => void) =>
        done({ ok: true, value: { usageBytes: 999e6, quotaBytes: 1e9 } }),
    }));
    expect(await one.stored()).toEqual(['lost']);
    tendStoredSpaces(one.host);
    await pass(4_000);
    expect(await one.stored()).toEqual([]);
  });
});
