/**
 * Says which command runs which test files. The gate runs on each commit, and has all short tests
 * and the long ones that are listed here. The other long tests are the extended set, which has
 * three parts. The quick tests are a part of the gate.
 */
import { fileURLToPath } from 'node:url';
import { globSync } from 'tinyglobby';

/** On two slow cores, these and the short tests take most of the time that CI allows. */
export const LONG_IN_GATE: readonly string[] = [
  // Every seed.
  'test/sim/**/*.long.test.ts',
  // Released data, except where whole clusters of processes must start for each release.
  'test/released/{cafe.postgres,files,group,import,office,peers,rights,schema.postgres,shop.postgres,yard}.long.test.ts',
  // Every kind of server.
  'test/ways/{ways,ways.s3}.long.test.ts',
  // Servers that are killed, and programs that pretend to be nodes.
  'test/{spaces/killed,cluster/faults,groups/primary}.long.test.ts',
  'packages/server/src/{cli/kill,drivers/node-links/node-links}.long.test.ts',
  // Restarts with a small heap.
  'test/cluster/old-spaces.postgres.long.test.ts',
  // A PostgreSQL that crashes or fails over.
  'test/postgres/{faults.postgres,take-over.postgres,failover.patroni}.long.test.ts',
  // The user's own database and files.
  'test/mirror/{faults,harm,releases,twin}.postgres.long.test.ts',
  'test/{files/device,peers/photos}.long.test.ts',
  'packages/server/src/cli/files/{files,files.s3}.long.test.ts',
  // Restores and updates.
  'test/spaces/forgetting.long.test.ts',
  'test/{set-back/set-back,cluster/upgrade}.long.test.ts',
  'packages/server/src/engine/postgres/backup/moving.postgres.long.test.ts',
  // Tabs, full disks and uploaded scripts in real browsers.
  'test/e2e/{tabs.browser,phone.browser,durability,served-files.browser}.long.test.ts',
  // The calendar's main path in a browser.
  'test/e2e/calendar.long.test.ts',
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
  'test/{docs/pages,docs/examples,e2e/storage-laws.browser,install/create-command,released/released,sim/short,ways/ways}.test.ts',
];

/**
 * The fuzzers of parsers and data structures. The gate runs them briefly, because it would only
 * repeat the same inputs. The part `tools` runs them at length, with a new seed each time.
 */
export const FUZZERS: readonly string[] = [
  'packages/sdk/src/model/{rows/ordered-map,rows/tables,rows/transaction,values/key}.test.ts',
  'packages/sdk/src/protocol/{exchange/bundle,wire/codec,wire/fuzz}.test.ts',
  'packages/sdk/src/replica/disk/{paged-table,text-page}.test.ts',
  'packages/server/src/{group/fuzz,log/wal/scan,paxos/codec/codec,snapshots/state-transfer}.test.ts',
  'packages/examples/calendar/src/ics/{read,series,write}.test.ts',
  'test/fuzz/socket.test.ts',
];

/** The long tests that spend their time in other people's tools. */
export const TOOLS: readonly string[] = [
  'test/{calls,check,deploy,dev,frameworks,monitoring,phones,platforms}/*.long.test.ts',
  'test/install/{creating,installing,monorepo}.long.test.ts',
  'test/e2e/{dev-loop,site}.long.test.ts',
];

/** The long tests of the example apps, the starter and the manual. */
export const EXAMPLES: readonly string[] = [
  'test/e2e/{by-hand,calendar-*,cluster-demo,fast-changes.browser,forms.browser,framework-examples,inspections,inspector,recipes}.long.test.ts',
  'test/install/{creating.postgres,demo,quick-start,releases,tutorial}.long.test.ts',
  'test/docs/*.long.test.ts',
];

/** `faults` has all long tests that no list names, so a new file cannot be forgotten. */
export const PARTS = ['faults', 'tools', 'examples'] as const;

/** The GitHub workflow runs these parts of the gate side by side. */
export const GATE_PARTS = ['simulation', 'ways', 'long', 'short'] as const;

export type TestSet = 'quick' | 'gate' | typeof GATE_PARTS[number] | typeof PARTS[number] | 'extended' | 'all';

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
    case 'simulation': return find(['test/sim/**/*.test.ts']);
    case 'ways': return filesOf('gate').filter((file) => file.startsWith('test/ways/'));
    case 'long': return find(LONG_IN_GATE, ['test/{sim,ways}/**']);
    case 'short': return find(everyTest, [...long, 'test/{sim,ways}/**']);
    case 'faults': return find(long, [...LONG_IN_GATE, ...TOOLS, ...EXAMPLES]);
    case 'tools': return find([...TOOLS, ...FUZZERS]);
    case 'examples': return find(EXAMPLES);
    case 'extended': return PARTS.flatMap(filesOf);
    case 'all': return find(everyTest);
  }
}
