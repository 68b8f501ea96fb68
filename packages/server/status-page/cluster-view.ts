/** Draws the status of a server or cluster on the embedded engine. */
import type { MovesStatus } from '../src/cluster/placement/moves.js';
import type { ClusterStatus, NodeStatus } from '../src/cluster/status/cluster-status.js';
import { chart, colorAt, commitCharts, spreadChart } from './charts.js';
import { groupSummary, partitionsSummary, timeSummary } from './cluster-summaries.js';
import { card, find, formatCount, formatMs, lane, legend, make, showSummary } from './elements.js';
import { leaders, samples, SAMPLES_MAX } from './samples.js';

export function drawCluster(status: ClusterStatus): void {
  const { nodes, leader, partitions, time, cluster } = status;
  document.title = `Oxbow: ${leader === undefined ? 'no leader' : `${leader} leads`}`;
  find('cluster').textContent = cluster === undefined ? 'no cluster yet' : `cluster ${cluster}`;
  showSummary('summary', groupSummary(status));
  showSummary('partitions', partitions && partitionsSummary(partitions));
  showSummary('time', time && timeSummary(time));

  const moves = partitions?.moves;
  find('spread').hidden = moves === undefined;
  if (moves !== undefined) find('shares').replaceChildren(...partitionLanes(moves));
  find('nodes').replaceChildren(...nodes.map((node) => nodeCard(node, moves)));
  find('lanes').replaceChildren(...logLanes(nodes));

  const names = nodes.map(({ name }) => name);
  const colored = names.map((name, index) => ({ name, color: colorAt(index) }));
  find('leaders').replaceChildren(leaderStrip(names), legend(colored));
  find('charts').replaceChildren(
    chart('Slots chosen', '/s', [
      { name: 'slots', color: colorAt(0), values: samples.map((sample) => sample.slotRate) },
    ]),
    ...commitCharts(),
    spreadChart('Sync of the log', (sample) => sample.write),
    chart('Slots behind', '', colored.map(({ name, color }) =>
      ({ name, color, values: samples.map((sample) => sample.lags.get(name)) }))),
  );
}

const formatOffset = (ms: number | undefined): string =>
  (ms === undefined ? '–' : `${ms >= 0 ? '+' : '−'}${Math.abs(ms).toFixed(0)} ms`);

const formatSlots = (slots: number | undefined): string =>
  (slots === undefined ? '–' : `${formatCount(slots)} ${slots === 1 ? 'slot' : 'slots'}`);

function nodeCard(node: NodeStatus, moves: MovesStatus | undefined): HTMLElement {
  const share = moves?.nodes.find(({ name }) => name === node.name);
  const badges = [make('span', `badge ${node.role}`, node.role)];
  if (share?.isDrained === true) {
    badges.push(make('span', 'badge drained', share.copies > 0 ? 'being emptied' : 'empty'));
  }
  return card({
    ...node, badges, subtitle: node.id ?? 'not seen',
    facts: [
      ['chosen', formatCount(node.chosenSlot)],
      ['applied', formatCount(node.appliedSlot)],
      ['behind', formatSlots(node.lagSlots)],
      ['last sync', formatMs(node.fsyncMs)],
      ['round trip', node.isSelf ? '–' : formatMs(node.roundTripMs)],
      ['loop late', formatMs(node.loopLagMs)],
      ['clock', node.isSelf ? '–' : formatOffset(node.clockOffsetMs)],
      ['version', node.version],
      ['app version', node.appVersion],
      ...(share === undefined ? [] : [['partitions', `${share.copies}, leads ${share.leads}`] as const]),
    ],
  });
}

/** Shows how the partitions are spread over the nodes. The bars change while partitions move. */
function partitionLanes({ nodes }: MovesStatus): HTMLElement[] {
  const most = Math.max(1, ...nodes.map(({ copies }) => copies));
  return nodes.map(({ name, copies, leads }) =>
    lane(name, { pale: 100 * copies / most, strong: 100 * leads / most }, `leads ${leads} of ${copies}`));
}

/** The bars cover only the newest slots, because a lag would be invisible beside the whole log. */
function logLanes(nodes: readonly NodeStatus[]): HTMLElement[] {
  const known = nodes.filter(({ chosenSlot }) => chosenSlot !== undefined);
  const last = Math.max(1, ...known.map(({ chosenSlot = 0 }) => chosenSlot));
  const reach = Math.max(100, ...known.map(({ lagSlots = 0 }) => 1.25 * lagSlots));
  const percentOf = (slot = 0): number =>
    Math.max(0, Math.min(100, 100 * (1 - (last - slot) / reach)));
  return known.map(({ name, chosenSlot, appliedSlot }) => lane(
    name, { pale: percentOf(chosenSlot), strong: percentOf(appliedSlot) },
    `${formatCount(appliedSlot)} of ${formatCount(chosenSlot)}`));
}

/** One piece for each sample, in the colour of the node that led at that time. */
function leaderStrip(names: readonly string[]): HTMLElement {
  const strip = make('div', 'strip');
  for (let index = leaders.length - SAMPLES_MAX; index < leaders.length; index++) {
    const leader = leaders[index];
    const piece = make('i');
    piece.style.background = leader === undefined ? 'transparent' : colorAt(Math.max(0, names.indexOf(leader)));
    strip.append(piece);
  }
  return strip;
}
