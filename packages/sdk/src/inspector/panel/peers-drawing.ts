/**
 * Draws devices and their links as SVG. The devices stand on a circle in the order of their ids,
 * which is the ring along which they connect. So a device keeps its place while links change.
 */
import type { ReplicaId } from '../../protocol/index.js';
import type { PeerView } from '../data/peers.js';

const [WIDTH, HEIGHT] = [480, 260];
const [RADIUS_X, RADIUS_Y] = [100, 76];
/** More devices than this leave no room for their names. */
const NAMED_MAX = 12;
const NAME_CHARS_MAX = 10;

function svg(
  tag: string, attributes: Readonly<Record<string, string | number>>,
  ...children: readonly (Node | string)[]
): SVGElement {
  const element = document.createElementNS('http://www.w3.org/2000/svg', tag);
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, String(value));
  element.append(...children);
  return element;
}

export function drawPeers(peers: readonly PeerView[]): SVGElement {
  const ring = [...peers].sort((a, b) => (a.replica < b.replica ? -1 : 1));
  const places = new Map(ring.map(({ replica }, i) => {
    // Two devices stand side by side. Of more, the first one is at the top.
    const turn = i / ring.length - (ring.length === 2 ? 0.5 : 0.25);
    const [dx, dy] = ring.length === 1
      ? [0, 0] : [Math.cos(2 * Math.PI * turn), Math.sin(2 * Math.PI * turn)];
    return [replica, { dx, dy, x: WIDTH / 2 + RADIUS_X * dx, y: HEIGHT / 2 + RADIUS_Y * dy }];
  }));
  const missing = new Set(ring.flatMap(({ replica, why }) => (why === undefined ? [] : replica)));
  const lines = new Map<string, SVGElement>();
  const link = (a: ReplicaId, b: ReplicaId): void => {
    const [from, to] = [places.get(a), places.get(b)];
    if (from === undefined || to === undefined) return;
    lines.set([a, b].sort().join(), svg('line', {
      x1: from.x, y1: from.y, x2: to.x, y2: to.y, class: missing.has(b) ? 'missing' : '',
    }));
  };
  for (const { replica, links } of ring) for (const other of links) link(replica, other);
  const devices = ring.flatMap((peer) => {
    const place = places.get(peer.replica);
    return place === undefined ? [] : drawDevice(peer, place, ring.length <= NAMED_MAX);
  });
  return svg('svg', {
    viewBox: `0 0 ${WIDTH} ${HEIGHT}`, role: 'img',
    'aria-label': `Devices: ${ring.length}. Links: ${lines.size}. The table has the details.`,
  }, ...lines.values(), ...devices);
}

function drawDevice(
  { user = 'unknown', isSelf, role, why, csn, only }: PeerView,
  { x, y, dx, dy }: Readonly<Record<'x' | 'y' | 'dx' | 'dy', number>>, isNamed: boolean,
): SVGElement {
  const kinds = [role, isSelf && 'self', why !== undefined && 'missing', only > 0 && 'only'];
  const device = svg(
    'g', { class: kinds.filter(Boolean).join(' '), transform: `translate(${x} ${y})` },
    svg('title', {}, user), svg('circle', { r: isNamed ? 12 : 4 }),
  );
  if (!isNamed) return device;
  const name = user.length > NAME_CHARS_MAX ? `${user.slice(0, NAME_CHARS_MAX - 1)}…` : user;
  const lines = [
    ['name', isSelf ? `${name} (here)` : name], ['has', why === undefined ? `csn ${csn}` : 'missing'],
    ...only > 0 ? [['alone', `${only} only there`]] : [],
  ];
  // The words stand outside of the circle, where no link crosses them.
  const isBeside = Math.abs(dx) > 0.1;
  const at = {
    x: isBeside ? Math.sign(dx) * 18 : 0,
    'text-anchor': isBeside ? (dx > 0 ? 'start' : 'end') : 'middle',
  };
  const top = isBeside ? -2 : dy < 0 ? -4 - 13 * lines.length : 26;
  device.append(
    svg('text', { y: 4, 'text-anchor': 'middle', class: 'mark' }, role?.charAt(0).toUpperCase() ?? ''),
    ...lines.map(([kind = '', text = ''], i) =>
      svg('text', { ...at, y: top + 13 * i, class: kind }, text)),
  );
  return device;
}
