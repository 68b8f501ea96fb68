/**
 * Says which command runs which test files. The gate runs on each commit, and has all short tests
 * and the long ones that are listed here. The other long tests are the extended set. The quick
 * tests are a part of the gate.
 */
import { fileURLToPath } from 'node:url';
import { globSync } from 'tinyglobby';

/** On two slow cores, these and the short tests take most of the time that CI allows. */
export const LONG_IN_GATE: readonly string[] = [
  // Every seed. The planted bugs test the simulation, and not the product.
  'test/sim/**/!(planted).long.test.ts',
  // Released data, except where whole clusters of processes must start for each release.
  'test/released/{files,group,import,office,peers,rights,schema.postgres,shop.postgres,yard}.long.test.ts',
  // Every kind of server.
  'test/ways/*.long.test.ts',
  'test/mirror/twin.postgres.long.test.ts',
  // The calendar's main path in a browser, and one installation of the packages.
  'test/e2e/calendar.long.test.ts',
  'test/install/creating.postgres.long.test.ts',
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
  'test/frameworks/client.test.ts',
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
  const long = ['{packages,test}/**/*.long.test.ts'];
  switch (set) {
    case 'quick': return find(QUICK, long);
    case 'gate': return [...find(everyTest, long), ...find(LONG_IN_GATE)];
    case 'extended': return find(long, LONG_IN_GATE);
    case 'all': return find(everyTest);
  }
}
