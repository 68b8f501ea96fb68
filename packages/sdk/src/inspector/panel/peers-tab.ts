/** The tab for peers: a drawing of the devices and their links, and a table of who has what. */
import type { Inspector } from '../data/inspector.js';
import type { PeersView, PeerView } from '../data/peers.js';
import { chip, el, table, type Child } from './dom.js';
import { drawPeers } from './peers-drawing.js';
import type { Tab } from './tab.js';
import { replicaWords } from './words.js';

/** Each snapshot costs every device a write and a signature, so they are this far apart. */
const PAUSE_MS = 2_000;

export function peersTab(inspector: Inspector, changed: () => void): Tab {
  const state = el('p', { class: 'count', role: 'status' }, 'Asking the devices…');
  const content = el('div', { class: 'peers' });
  let wanted = '';
  let shown = '';
  let isPausing = false;
  const look = async (space: string): Promise<void> => {
    try {
      const view = await inspector.peers(space);
      const text = JSON.stringify(view);
      if (space !== wanted || text === shown) return;
      shown = text;
      state.textContent = summaryOf(view);
      content.replaceChildren(drawPeers(view.devices), tableOf(view));
    } catch (error) {
      shown = '';
      state.textContent = error instanceof Error ? error.message : String(error);
      content.replaceChildren();
    }
  };
  return {
    id: 'peers', title: 'Peers', element: el('div', {}, el('div', { class: 'tools' }, state), content),
    show(space) {
      if (space !== wanted) {
        shown = '';
        state.textContent = 'Asking the devices…';
        content.replaceChildren();
      }
      wanted = space;
      if (isPausing) return;
      isPausing = true;
      void look(space).then(() => setTimeout(() => {
        isPausing = false;
        changed();
      }, space === wanted ? PAUSE_MS : 0));
    },
  };
}

function summaryOf({ devices, group }: PeersView): string {
  const missing = devices.filter(({ why }) => why !== undefined).length;
  const holder = (role: 'primary' | 'deputy'): string => {
    const user = group?.[role];
    const isReached = devices.some((device) => device.role === role && device.user === user);
    return user === undefined ? 'none' : `${user}${isReached ? '' : ' (not reached)'}`;
  };
  const reached = `Devices reached: ${devices.length - missing}.${missing > 0 ? ` Missing: ${missing}.` : ''}`;
  return group ? `${reached} Primary: ${holder('primary')}. Deputy: ${holder('deputy')}.` : reached;
}

function tableOf({ devices, group }: PeersView): HTMLElement {
  const names = new Map(devices.map(({ replica, user }) =>
    [replica, user ?? replicaWords(replica)]));
  const rowOf = (peer: PeerView): readonly Child[] => {
    const { replica, role, isSelf, why, csn, isOfOtherHistory, hasServer, isSaved, links } = peer;
    const name = el('span', {}, el('b', {}, peer.user ?? 'unknown'), ` ${replicaWords(replica)} `,
      isSelf && chip('here', 'self'), role && chip(role, 'live'), why && chip(why, 'offline'),
      isSaved === false && chip('not on disk', 'local'));
    if (why !== undefined) return [name, '', '', '', '', ''];
    return [
      name, `${csn ?? ''}${isOfOtherHistory === true ? ' (other history)' : ''}`, String(peer.tentative),
      peer.only > 0 ? el('mark', {}, String(peer.only)) : '0', hasServer === true ? 'yes' : 'no',
      links.map((other) => names.get(other) ?? replicaWords(other)).join(', ') || 'none',
    ];
  };
  const heads = ['Device', 'csn', 'Pending', 'Only there', `Reaches ${group ? 'primary' : 'server'}`, 'Links'];
  return table('Who has what', heads, devices.map(rowOf));
}
