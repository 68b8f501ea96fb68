/** The links of a replica: their state, round-trip times and unacknowledged data. */
import type { Inspection } from '../../api/inspection.js';
import {
  leaderTabView, type ConnectionView, type LeaderTabView,
} from '../../features/tabs/leader-tab-view.js';
import type { LinkHealth } from '../../replica/links/session.js';

/**
 * The links of this tab. If another tab has the disk and the network, also the links of that tab:
 * `seen` is its own description of them, which is undefined until it has answered.
 */
export function connectionsOf(
  inspection: Inspection, seen: LeaderTabView | undefined,
): readonly ConnectionView[] {
  const { machine } = inspection.host;
  const own = leaderTabView(inspection).connections;
  if (isLeaderTab(inspection)) return own;
  const used = own.filter(({ state }) => state !== 'offline');
  const far = machine.links.map(leaderTabsLink);
  const told = seen?.connections.map((link) => ({ ...link, isOfKeeper: true }));
  return [...used, ...told ?? far];
}

/** Whether this tab has the disk and the network. */
export const isLeaderTab = ({ host: { machine } }: Inspection): boolean =>
  [...machine.spaces.values()].every(({ replica }) => replica.insides.state.isLeaderTab);

const leaderTabsLink = (health: LinkHealth): ConnectionView => ({
  ...health, isOfKeeper: true, replica: undefined, roundTripMs: undefined, version: undefined,
  liveSince: undefined, flow: undefined, spaces: [],
});

