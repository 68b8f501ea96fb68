import { expect, it, onTestFinished } from 'vitest';
import { OxbowError } from '../../protocol/index.js';
import { PeerTabs, type PeerCommand, type SharedPeers } from './peer-tabs.js';

const STATE: SharedPeers = { list: [], isCertified: true, isPrepared: false };

/** `state`: set for the tab that has the connections. */
function tab(name: string, state?: SharedPeers) {
  const told: SharedPeers[] = [];
  const tabs = new PeerTabs(name, {
    state,
    hasStore: () => state !== undefined,
    told: (next) => told.push(next),
    run: (command: PeerCommand, text) => (command === 'invite'
      ? Promise.resolve(`an invitation${text}`)
      : Promise.reject(new OxbowError('not-invited', 'Invite first.'))),
  });
  onTestFinished(() => tabs.close());
  return { tabs, told };
}

it('a new tab learns to whom the browser is connected, and asks the tab that has the connections', async () => {
  tab('one store', STATE);
  const other = tab('another store');
  const late = tab('one store');
  await expect.poll(() => late.told).toEqual([STATE]);
  await expect(late.tabs.ask('invite', '')).resolves.toBe('an invitation');
  await expect(late.tabs.ask('connect', 'x')).rejects.toMatchObject({ code: 'not-invited' });
  expect(other.told).toEqual([]);
});
