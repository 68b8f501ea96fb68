/** Draws the status of a server or cluster on the embedded engine. */
import type { MovesStatus } from '../src/cluster/placement/moves.js';
import type { ClusterStatus, NodeStatus } from '../src/cluster/status/cluster-status.js';
import { chart, colorAt, commitCharts, spreadChart } from './charts.js';
import { groupSummary, partitionsSummary, timeSummary } from './cluster-summaries.js';
import { card, find, formatCount, formatMs, lane, legend, make, showSummary } from './elements.js';
import { logTotals, type LogTotals } from '../src/cluster/status/log-totals.js';
import { leaders, samples, SAMPLES_MAX } from './samples.js';

export function drawCluster(status: ClusterStatus): void {
  const { nodes, partitions, time, cluster } = status;
  document.title = `Oxbow: ${nodes.filter(({ isUp }) => isUp).length} of ${nodes.length} running`;
  find('cluster').textContent = cluster === undefined ? 'no cluster yet' : `cluster ${cluster}`;
  showSummary('summary', groupSummary(status));
  showSummary('partitions', partitions && partitionsSummary(partitions, nodes));
  showSummary('time', time && timeSummary(time));

  const moves = partitions?.moves;
  find('spread').hidden = moves === undefined;
  if (moves !== undefined) find('shares').replaceChildren(...partitionLanes(moves));
  const totals = logTotals(status);
  find('nodes').replaceChildren(...nodes.map((node) =>
    nodeCard(node, totals.get(node.name), moves)));
  find('lanes').replaceChildren(...logLanes(totals));

  const names = nodes.map(({ name }) => name);
  const colored = names.map((name, index) => ({ name, color: colorAt(index) }));
  find('leaders').replaceChildren(leaderStrip(names), legend(colored));
  find('charts').replaceChildren(
    chart('Log entries committed', '/s', [
      { name: 'entries', color: colorAt(0), values: samples.map((sample) => sample.slotRate) },
    ]),
    ...commitCharts(),
    spreadChart('Disk sync time', (sample) => sample.write),
    chart('Log entries not yet applied', '', colored.map(({ name, color }) =>
      ({ name, color, values: samples.map((sample) => sample.lags.get(name)) }))),
  );
}

const formatOffset = (ms: number | undefined): string =>
  (ms === undefined ? '–' : `${ms > -0.5 ? '+' : '−'}${Math.abs(ms).toFixed(0)} ms`);

const formatSlots = (slots: number | undefined): string =>
  (slots === undefined ? '–' : `${formatCount(slots)} ${slots === 1 ? 'entry' : 'entries'}`);

function nodeCard(
  node: NodeStatus, totals: LogTotals | undefined, moves: MovesStatus | undefined,
): HTMLElement {
  const share = moves?.nodes.find(({ name }) => name === node.name);
  const role = node.role === 'leader' && moves !== undefined ? 'system leader' : node.role;
  const badges = [make('span', `badge ${node.role}`, role)];
  if (share?.isDrained === true) {
    badges.push(make('span', 'badge drained', share.copies > 0 ? 'being emptied' : 'empty'));
  }
  return card({
    ...node, badges, subtitle: node.id ?? 'never connected',
    facts: [
      ['entries committed', formatCount(totals?.chosen)],
      ['entries applied', formatCount(totals?.applied)],
      ['behind by', formatSlots(totals?.behind)],
      ['last disk sync', formatMs(node.fsyncMs)],
      ['round trip', node.isSelf ? '–' : formatMs(node.roundTripMs)],
      ['event loop delay', formatMs(node.loopLagMs)],
      ['clock offset', node.isSelf ? '–' : formatOffset(node.clockOffsetMs)],
      ['version', node.version],
      ['app version', node.appVersion],
      ...(share === undefined ? [] : [['partitions', `leads ${share.leads} of ${share.copies}`] as const]),
    ],
  });
}

/** Shows how the partitions are spread over the nodes. The bars change while partitions move. */
function partitionLanes({ nodes }: MovesStatus): HTMLElement[] {
  const most = Math.max(1, ...nodes.map(({ copies }) => copies));
  return nodes.map(({ name, copies, leads }) =>
    lane(name, { pale: 100 * copies / most, strong: 100 * leads / most }, `leads ${leads} of ${copies}`));
}

/** The bars cover only the newest entries, because a lag would be invisible beside a whole log. */
function logLanes(totals: ReadonlyMap<string, LogTotals>): HTMLElement[] {
  const reach = Math.max(100, ...[...totals.values()].map(({ behind }) => 1.25 * behind));
  const percentOf = (missing: number): number => Math.min(100, 100 * (1 - missing / reach));
  return [...totals].map(([name, { chosen, applied, behind }]) => lane(
    name, { pale: percentOf(behind - (chosen - applied)), strong: percentOf(behind) },
    `${formatCount(applied)} of ${formatCount(chosen)}`));
}

/** One column for each sample, which the leaders of that time share by their partitions. */
function leaderStrip(names: readonly string[]): HTMLElement {
  const strip = make('div', 'strip');
  for (let index = leaders.length - SAMPLES_MAX; index < leaders.length; index++) {
    const column = make('span');
    for (const { name, share } of leaders[index] ?? []) {
      const piece = make('i');
      piece.style.height = `${100 * share}%`;
      piece.style.background = colorAt(Math.max(0, names.indexOf(name)));
      column.append(piece);
    }
    strip.append(column);
  }
  return strip;
}
