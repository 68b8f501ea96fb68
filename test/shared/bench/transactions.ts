/**
 * Measures how long an author waits for an update over several spaces, which are in different
 * partitions of a cluster. It is compared with an update of one space, and with PostgreSQL, which
 * changes the databases of two servers with `PREPARE TRANSACTION`.
 *
 * One author waits for each answer before the next update. The kinds of updates take turns several
 * times a second, so that other work on the machine slows all of them.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isSpaceId, type SpaceId } from '@oxbow/sdk/internal';
import { planTable } from '../../../packages/server/src/cluster/placement/plan.js';
import { partitionOf } from '../../../packages/server/src/cluster/placement/space-hash.js';
import { nameOf, Nodes } from '../../servers/cluster/nodes.js';
import { Author } from './author.js';
import { bundle } from './bundle.js';
import { MISSING } from './postgres.js';
import { PostgresPair } from './postgres-pair.js';
import { spread } from './server-metrics.js';
import { quantile } from './statistics.js';
import { takeTurns, type Commit } from './turns.js';

const scratch = fileURLToPath(new URL('../../../.tmp/bench', import.meta.url));
const PARTITIONS = 256;
/** Each update uses other spaces than the last ones, as the updates of different users do. */
const SPACES = 30;
const MEASURE_MS = 20_000;

export async function measureTransactions(): Promise<Record<string, number>> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'transactions-'));
  const ends: (() => unknown)[] = [() => rmSync(folder, { recursive: true, force: true })];
  const startPair = async (isCopied: boolean): Promise<PostgresPair | undefined> => {
    const pair = await PostgresPair.start(scratch, isCopied);
    ends.push(() => pair?.stop());
    return pair;
  };
  try {
    const alone = await startPair(false);
    const copied = await startPair(true);
    if (alone === undefined) console.error(MISSING);
    const nodes = await Nodes.start({
      folder, app: await bundle('several-spaces-app.ts', scratch), flags: ['--partitions'],
      execArgv: ['--max-semi-space-size=128'], env: { NODE_ENV: 'production' },
    });
    ends.push(() => nodes.stop());
    await spread(nodes);
    return figuresOf(await takeTurns(MEASURE_MS, {
      ...await oxbowCommits(nodes),
      ...(alone && { 'postgres.two_databases': () => alone.commit() }),
      ...(copied && { 'postgres.two_copied_databases': () => copied.commit() }),
    }));
  } finally {
    for (const end of ends.reverse()) await end();
  }
}

async function oxbowCommits(nodes: Nodes): Promise<Readonly<Record<string, Commit>>> {
  const spaces = spacesOn(nodes);
  const author = await Author.connect(nodes.url(0), spaces);
  const over = (count: number, mutation: 'put' | 'change'): Commit => () => {
    // The next update takes the others first.
    const used = spaces.splice(0, count);
    spaces.push(...used);
    return author.commit(used, mutation);
  };
  return {
    'oxbow.one_space': over(1, 'put'), 'oxbow.two_spaces': over(2, 'put'),
    'oxbow.two_spaces_with_reads': over(2, 'change'), 'oxbow.five_spaces': over(5, 'put'),
  };
}

/** Returns spaces of different partitions. Each one is led by another node than the one before. */
function spacesOn(nodes: Nodes): SpaceId[] {
  const names = nodes.numbers.map(nameOf);
  const table = planTable({
    nodes: names.map((name) => ({ name })), partitions: PARTITIONS, copies: names.length,
  });
  const spaces: SpaceId[] = [];
  const partitions = new Set<number>();
  for (let number = 0; spaces.length < SPACES; number++) {
    const space = `bench-${number}`;
    if (!isSpaceId(space)) continue;
    const partition = partitionOf(space, PARTITIONS);
    const [leader] = table[partition] ?? [];
    if (partitions.has(partition) || leader !== names[spaces.length % names.length]) continue;
    partitions.add(partition);
    spaces.push(space);
  }
  return spaces;
}

function figuresOf(latencies: ReadonlyMap<string, readonly number[]>): Record<string, number> {
  const figures: Record<string, number> = {};
  for (const [kind, ms] of latencies) {
    figures[`${kind}_p50_ms`] = quantile(ms, 0.5);
    figures[`${kind}_p99_ms`] = quantile(ms, 0.99);
  }
  const p50 = (kind: string): number => figures[`${kind}_p50_ms`] ?? Number.NaN;
  const ratios = {
    'two_spaces_to_one': p50('oxbow.two_spaces') / p50('oxbow.one_space'),
    'two_spaces_with_reads_to_one': p50('oxbow.two_spaces_with_reads') / p50('oxbow.one_space'),
    'five_spaces_to_one': p50('oxbow.five_spaces') / p50('oxbow.one_space'),
    'oxbow_to_postgres': p50('oxbow.two_spaces') / p50('postgres.two_databases'),
    'oxbow_to_copied_postgres': p50('oxbow.two_spaces') / p50('postgres.two_copied_databases'),
  };
  for (const [name, ratio] of Object.entries(ratios)) {
    if (!Number.isNaN(ratio)) figures[`ratio.${name}`] = ratio;
  }
  return figures;
}
