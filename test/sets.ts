/**
 * Says which command runs which test files. The extended set is listed here, and every other file
 * belongs to the gate, which runs on each commit. The quick tests are a part of the gate.
 */
import { fileURLToPath } from 'node:url';
import { globSync } from 'tinyglobby';

/** These test the simulation instead of the product, or spend their time in others' tools. */
export const EXTENDED: readonly string[] = [
  'test/sim/planted.long.test.ts',
  // Package managers. The gate installs the packages once, in creating.postgres.long.test.ts.
  'test/install/{creating,demo,installing,tutorial}.long.test.ts',
  // The examples in browsers. The gate has the calendar's main path, in calendar.long.test.ts.
  'test/e2e/calendar-*.long.test.ts',
  'test/e2e/{by-hand,cluster,cluster.postgres,inspections,inspector,network-away.netns,partitions}.long.test.ts',
  // Frameworks, bundlers and the generators of the manual.
  'test/docs/{api-pages,frameworks}.long.test.ts',
  'test/e2e/{dev-loop,recipes,site}.long.test.ts',
  'test/phones/{hermes,libraries}.long.test.ts',
  // The tools of operators.
  'test/deploy/servers.containers.long.test.ts',
  'test/monitoring/servers.prometheus.long.test.ts',
  'test/postgres/failover.patroni.long.test.ts',
];

/** `npm test` runs these briefly, except for long tests. They touch each part of the product. */
export const QUICK: readonly string[] = [
  'packages/sdk/src/**/*.test.ts',
  'packages/server/src/{paxos,log,time,transactions,snapshots,space,cluster,clients,group,files,admin,in-page}/**/*.test.ts',
  'packages/server/src/{app-tests/test-server,backup/backup,cli/cli,resharding/regrouper,store/lmdb/lmdb-store}.test.ts',
  'packages/server/src/host/{create-server,on-database.postgres,partitions/partitioned-node}.test.ts',
  'packages/examples/{calendar/src/app,inspections/src/server/rules}.test.ts',
  'test/{backends/jobs,calls/mutations,files/spaces,groups/groups,import/import,keep/keep,peers/peers}.test.ts',
  'test/{presence/clients,queries/queries,reports/reports,spaces/workspaces,text/plain,text/editors}.test.ts',
  'test/{docs/pages,e2e/storage-laws.browser,install/create-command,released/released,sim/short,ways/ways}.test.ts',
];

export type TestSet = 'quick' | 'gate' | 'extended' | 'all';

const find = (patterns: readonly string[], ignore: readonly string[] = []): string[] => globSync(patterns, {
  cwd: fileURLToPath(new URL('..', import.meta.url)),
  // The starter's own tests run in the app that test/install makes from it.
  ignore: ['**/{node_modules,dist}/**', 'packages/create-oxbow/template/**', ...ignore],
}).sort();

export function filesOf(set: TestSet): string[] {
  const everyTest = ['{packages,test}/**/*.test.ts'];
  switch (set) {
    case 'quick': return find(QUICK, ['**/*.long.test.ts']);
    case 'gate': return find(everyTest, EXTENDED);
    case 'extended': return find(EXTENDED);
    case 'all': return find(everyTest);
  }
}
