/**
 * What users and operators may expect of every way to run a server. The tests of a way share one
 * installation, because starting it takes longer than most of them. So each test has spaces and
 * users of its own, and finds all nodes running, whatever the test before has done to them.
 */
import { afterAll, afterEach, beforeAll, beforeEach, describe } from 'vitest';
import { isLeftOut } from '../../../scripts/programs.mjs';
import { isAtLength } from '../../chance.js';
import { Site } from './site.js';
import { access } from './topics/access.js';
import { backups } from './topics/backups.js';
import { bytes } from './topics/bytes.js';
import { calls } from './topics/calls.js';
import { compaction } from './topics/compaction.js';
import { constraints } from './topics/constraints.js';
import { damage } from './topics/damage.js';
import { erasure } from './topics/erasure.js';
import { filesInRows } from './topics/files.js';
import { importing } from './topics/import.js';
import { jobs } from './topics/jobs.js';
import { changeFeed } from './topics/feed.js';
import { keep } from './topics/keep.js';
import { listing } from './topics/listing.js';
import { metrics } from './topics/metrics.js';
import { offline } from './topics/offline.js';
import { order } from './topics/order.js';
import { past } from './topics/past.js';
import { peers } from './topics/peers.js';
import { presence } from './topics/presence.js';
import { queries } from './topics/queries.js';
import { quotas } from './topics/quotas.js';
import { readers } from './topics/readers.js';
import { reauthorize } from './topics/reauthorize.js';
import { releases } from './topics/releases.js';
import { reports } from './topics/reports.js';
import { rewind } from './topics/rewind.js';
import { rules } from './topics/rules.js';
import { runaway } from './topics/runaway.js';
import { spaceLog } from './topics/space-log.js';
import { transactions } from './topics/transactions.js';
import type { Way } from './ways.js';

const topics = {
  metrics, order, transactions, rules, quotas, access, listing, reauthorize, past, peers, erasure,
  import: importing, presence, jobs, changeFeed, reports, files: filesInRows, rewind, runaway, keep,
  queries, offline, calls, bytes, compaction, damage, backups, spaceLog, constraints, readers,
  releases,
};
/**
 * These run the same code on every kind of server, once the request has reached the space's leader.
 * So three ways are enough: one without routing, one with partitions, and one on a database.
 */
const ALIKE_EVERYWHERE: readonly unknown[] = [order, rules, quotas, listing, importing, jobs, changeFeed, reports, queries, bytes];
/** A brief run has these. The other features have short tests in their own folders. */
const BRIEF: readonly unknown[] = [metrics, order, transactions, rules, quotas, access, reauthorize, filesInRows, runaway, readers];

function isInRun(topic: unknown, way: Way): boolean {
  if (!isAtLength) return BRIEF.includes(topic);
  return way.hasAllTopics === true || !ALIKE_EVERYWHERE.includes(topic);
}

export function suite(way: Way, set: 'gate' | 'extended' | 'over HTTP' | 'one topic' = 'gate'): void {
  const setOf = (name: string): typeof set => (way.isInGate?.(name) === false ? 'extended' : 'gate');
  const isOverHttp = set === 'over HTTP';
  const isInSet = (name: string, topic: unknown): boolean => {
    if (set === 'one topic') return topic === transactions;
    // The topic `bytes` opens sockets of its own.
    return isOverHttp ? topic !== bytes : setOf(name) === set;
  };
  const chosen = Object.entries(topics).filter(([name, topic]) => isInSet(name, topic) && isInRun(topic, way));
  if (chosen.length === 0) return;
  describe.skipIf(way.database === 'through PgBouncer' && isLeftOut('pgbouncer'))(`${isOverHttp ? 'over HTTP ' : ''}on ${way.name}`, () => {
    const site = new Site(way);
    beforeAll(() => site.install());
    if (isOverHttp) beforeAll(() => site.blockSockets());
    beforeEach(async ({ onTestFailed }) => {
      onTestFailed(() => void process.stderr.write(site.nodes.logs.join('\n')));
      await site.beginTest();
    });
    afterEach(() => site.endTest());
    afterAll(() => site.remove());
    for (const [name, topic] of chosen) describe(name, () => topic(site));
  });
}
