/** Writes docs/reference/benchmarks.md and its chart from the results of one run. */
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { median } from '../statistics.js';
import { chartOf } from './chart.js';
import { wrapped } from '../../../product/docs/wrapped.js';
import { PAGE, writePage } from '../headlines.js';
import { versionOf } from './fetched-peers.js';
import { figureText } from './figure-text.js';
import type { ClientRun } from './measure.js';
import { absences, metricFacts, peerFacts, type MetricName, type PeerName } from './metrics.js';
import { STEADY_S } from './scenarios.js';

const docs = new URL('../../../../docs/reference/', import.meta.url);

export function writeClientDocs(run: ClientRun): void {
  writeFileSync(fileURLToPath(new URL('benchmarks.svg', docs)), chartOf(run));
  writePage(withClientSection(readFileSync(PAGE, 'utf8'), run));
}

const FIRST_LINE = '## In the browser';

export function withClientSection(page: string, run: ClientRun): string {
  const from = page.indexOf(FIRST_LINE);
  const to = page.indexOf('\n## ', from);
  if (from < 0 || to < 0) throw new Error(`docs/reference/benchmarks.md lacks '${FIRST_LINE}', or a section after it`);
  return page.slice(0, from) + pageOf(run) + page.slice(to + 1);
}

/** Returns the text of docs/reference/benchmarks.md about libraries in the browser. */
export function pageOf(run: ClientRun): string {
  const { peers, metrics } = run.options;
  const table = [
    row(['', ...peers.map((peer) => peerFacts[peer].title)]),
    row(['---', ...peers.map(() => '---:')]),
    ...metrics.map((metric) => row([metricFacts[metric].title, ...cellsOf(run, metric)])),
  ].join('\n');
  return `${FIRST_LINE}

\`npm run bench -- client --write-docs\` writes this section, so don't edit it by hand.
${howOften(run)}
The best value in each row is bold. *IndexedDB alone* is not a competitor, but shows what a plain store with one
record per row needs.
${warning(run)}
![Each row's figures as multiples of the best](benchmarks.svg)

${table}

### What is measured

| row | better | what is measured |
| --- | --- | --- |
${metrics.map((metric) => row([`${metricFacts[metric].title} (\`${metric}\`)`, metricFacts[metric].better, metricFacts[metric].meaning])).join('\n')}

The data are calendar events of 325 bytes as JSON (\`test/shared/bench/client/document.ts\`): 50 a day, with random
IDs and an index on their start.

### Missing figures

${missing(run)}

### Machine and versions

- ${run.date}, ${run.machine}.
- ${run.chromium}, headless, with cross-origin isolated pages (a
  clock of 5 µs) and a server on the same machine.
${wrapped(`- ${versionsOf(peers)}.`, '  ')}
- "Cold" means a new browser process, with a copy of a profile in which the library has stored the events. The
  libraries take turns within a round.

### How to read the figures

${NOTES}

`;
}

/**
 * If other programs use more processor cores than this, they change the measured times too much.
 */
const QUIET_CORES = 0.25;
const RUNS_MIN = 3;

const NOTES = `- **Durable** means what each library does by default, which is to wait until its IndexedDB transaction is complete.
  Chromium has then handed the data to the operating system without an fsync, so the data survives a crash of the
  browser, but not always a power failure.
- **Applied** means that reads see the write. Dexie, RxDB, PouchDB and IndexedDB write to disk first, so for them
  applied and durable are the same work. The others write to memory first and to disk in the background.
- **First load.** Oxbow and Replicache sync from a server within the page. Oxbow reads text frames, whose creation is
  not measured, while Replicache receives objects.
- **TinyBase** writes to disk when it is told to save, and then saves a whole table. That is slow for single writes and
  fast for many. Its pipelined figure is one save after all the writes.
- **Yjs** has no queries, so its live figure is a callback that looks only at the changed map.
- **Rebase.** Replicache and Oxbow run 1,000 pending edits again on top of what arrives. RxDB and PouchDB resolve
  conflicts between revisions and Yjs merges a CRDT, so those three can't reject an edit. Yjs receives only the changed
  titles in a binary format. Oxbow receives whole rows and their updates as JSON, and spends a quarter of its time
  parsing and checking them. The rest is spread over many small steps, which the JavaScript engine has not yet compiled
  after a restart.
- **One day of 50,000.** Because Oxbow's queries are synchronous, it reads all rows of a space when the space opens,
  whereas Dexie reads only those of the day. Most of that time is spent in the browser's own reading. With
  [a space for each month](benchmarks/features.md#queries-over-many-spaces), Oxbow reads only that month.
- **Weight** includes sync for RxDB, Oxbow and Replicache. Oxbow's is that of the README's example, with tabs.
  [What a page carries](../decisions/what-a-page-carries.md) explains what Oxbow loads when, and why it isn't less.
  [Sync servers](#sync-servers) has the weight of Zero.
- **Memory.** Libraries that read from disk keep nothing in memory, while those that answer at once keep all rows.
- **Noise.** Three runs are enough to show differences of about 30 % or more.`;

function cellsOf(run: ClientRun, metric: MetricName): string[] {
  const best = bestOf(run, metric);
  return run.options.peers.map((peer) => {
    const values = run.samples[`${peer}.${metric}`];
    if (values === undefined) return '–';
    const text = figureText(median(values));
    const spread = values.length === 1 ? ''
      : ` (${figureText(Math.min(...values))}–${figureText(Math.max(...values))})`;
    return `${peer === best ? `**${text}**` : text}${spread}`;
  });
}

/**
 * Returns the best library of a row. Plain IndexedDB is left out. It only shows how long the
 * database takes that all these libraries use.
 */
export function bestOf(run: ClientRun, metric: MetricName): PeerName | undefined {
  const sign = metricFacts[metric].better === 'more' ? -1 : 1;
  const ranked = run.options.peers.filter((peer) => peer !== 'indexeddb')
    .flatMap((peer) => {
      const values = run.samples[`${peer}.${metric}`];
      return values === undefined ? [] : [{ peer, value: sign * median(values) }];
    })
    .sort((a, b) => a.value - b.value);
  return ranked[0]?.peer;
}

const howOften = ({ options: { runs } }: ClientRun): string => runs === 1
  ? 'Each figure was measured once.'
  : `Each figure is the median of ${runs} runs, with the lowest and the highest in parentheses.
Sizes are measured once, and so is a rate whose writes took more than ${STEADY_S} s.`;

/**
 * Returns the warning at the top of the page if the results are unreliable. People who quote a
 * number do not read how it was measured.
 */
function warning({ options: { runs }, foreignCores }: ClientRun): string {
  const isBusy = foreignCores.length === 0 || median(foreignCores) > QUIET_CORES;
  if (runs >= RUNS_MIN && !isBusy) return '';
  const why = isBusy ? 'other programs kept the machine busy' : 'there were few runs';
  return `\n**Compare within a row only, and quote no figure of this page: ${why}.**\n`;
}

function missing(run: ClientRun): string {
  const lines = run.options.metrics.flatMap((metric) => run.options.peers.flatMap((peer) => {
    if (run.samples[`${peer}.${metric}`] !== undefined) return [];
    const why = absences[peer]?.[metric] ?? `failed: ${run.failures[`${peer}.${metric}`] ?? 'unknown'}`;
    return [row([peerFacts[peer].title, `\`${metric}\``, why])];
  }));
  if (lines.length === 0) return 'None.';
  return [row(['library', 'figure', 'reason']), row(['---', '---', '---']), ...lines].join('\n');
}

function versionsOf(peers: readonly PeerName[]): string {
  const packages = peers.flatMap((peer) => peerFacts[peer].packages);
  return packages.map((name) => `${name} ${versionOf(name)}`).join(', ');
}

const row = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
