/** What `replica.peers.snapshot()` loads on demand. */
import type { SnapshotOptions } from '../../replica/links/peer-snapshot.js';
import { promised } from '../../host/promised.js';
import type { SpaceId } from '../../protocol/index.js';
import { takeSnapshot } from './machine/snapshot/taking.js';
import type { PeerLinks } from './peer-links.js';

export { checked, withLateUpdates } from './machine/snapshot/taking.js';

/**
 * For the tab with the connections. Returns the snapshot as JSON. Errors: `replica-closed`,
 * `keys-unavailable`, and those of opening a space.
 */
export async function snapshotText(links: PeerLinks, options: SnapshotOptions): Promise<string> {
  const { machine, owner } = links.host;
  // After a start, the spaces with waiting updates are opened one by one. None may be overlooked.
  if (owner.unshared.unsynced > machine.unshared.unsynced) {
    const spaces = await new Promise<readonly SpaceId[]>((done) => owner.spacesWithUpdates(done));
    await Promise.all(spaces.map((space) => promised((done) => owner.want(space, done))));
  }
  return links.signing((done) => {
    takeSnapshot(links.machine, options, links.now, (snapshot) => done(JSON.stringify(snapshot)));
  });
}
