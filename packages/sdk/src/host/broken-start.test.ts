/** The platform throws while a replica starts or a space opens, as if a built-in were broken. */
import { expect, it, vi } from 'vitest';
import { MemoryTabs } from '../drivers/testing/memory-tabs.js';
import { ReplicaMachine } from '../replica/machine.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import { ReplicaHost } from './replica-host.js';
import { TabHost } from '../features/tabs/tab-host.js';
import { ManualClock, seededEntropy } from './testing/manual-clock.js';
import { ManualStorage } from './testing/manual-storage.js';
import { world } from './testing/world.js';

const cause = new TypeError('crypto.getRandomValues is not a function');
const broken = (): never => { throw cause; };
const FAILED = { ok: false, error: { code: 'invariant', cause } };

it.each(['alone', 'with tabs'])('a start that throws is answered, and leaves the store free (%s)', (way) => {
  const clock = new ManualClock();
  const storage = new ManualStorage(clock);
  const config = { app, storage, clock, dev: true, transports: [], entropy: { ...seededEntropy(1), seed: broken } };
  const shared = { kind: 'manual', sharedName: 'a', open: storage.open.bind(storage), share: storage.open.bind(storage) };
  const host = way === 'alone'
    ? new ReplicaHost(config)
    : new TabHost(config, new MemoryTabs().tab((task) => void clock.after(0, task)), shared);
  const started = vi.fn();
  host.start(started);
  expect(() => clock.settle()).toThrow(cause);
  clock.settle();
  expect(started.mock.calls).toMatchObject([[FAILED]]);
  const again = vi.fn();
  storage.open(again);
  clock.settle();
  expect(again.mock.calls).toMatchObject([[{ ok: true }]]);
});

it('a space whose opening throws is answered, and can be opened later', () => {
  const { clock, start, open } = world();
  const { host } = start();
  vi.spyOn(ReplicaMachine.prototype, 'openSpace').mockImplementationOnce(broken);
  const opened = vi.fn();
  host.open('room', opened);
  expect(() => clock.settle()).toThrow(cause);
  expect(opened.mock.calls).toMatchObject([[FAILED]]);
  expect(open(host).pending()).toEqual([]);
});
