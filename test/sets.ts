/**
 * Says which command runs which test files. The gate runs on each commit, and has all short tests
 * and the long ones that are listed here. The other long tests are the extended set, whose
 * parts are divided into pieces. The quick tests are a part of the gate.
 */
import { globSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

/** On two slow cores, these and the short tests take most of the time that CI allows. */
export const LONG_IN_GATE: readonly string[] = [
  // Every seed.
  'test/shared/sim/**/*.long.test.ts',
  // The data of every release.
  'test/product/released/{accounts,cafe.postgres,group,office,schema.postgres,shop.postgres}.long.test.ts',
  // Nodes of the last release, and what is too old.
  'test/product/released/{rights,rolling.postgres,too-old.postgres,yard}.long.test.ts',
  // Every kind of server.
  'test/servers/ways/{ways,ways.s3}.long.test.ts',
  // Servers that are killed, and programs that pretend to be nodes.
  'test/*/{spaces/killed,cluster/faults,groups/primary}.long.test.ts',
  'packages/server/src/{cli/kill,drivers/node-links/node-links}.long.test.ts',
  // A PostgreSQL that crashes, and nodes that take over from each other.
  'test/servers/postgres/{faults,take-over}.postgres.long.test.ts',
  // The user's own database and files.
  'test/features/mirror/{faults,harm,twin}.postgres.long.test.ts',
  'test/features/{files/device,peers/photos}.long.test.ts',
  'packages/server/src/cli/files/{files,files.s3}.long.test.ts',
  // Restores and updates.
  'test/features/spaces/forgetting.long.test.ts',
  'test/servers/{set-back/set-back,cluster/upgrade}.long.test.ts',
  'packages/server/src/engine/postgres/backup/moving.postgres.long.test.ts',
  // Tabs, full disks and uploaded scripts in real browsers.
  'test/product/e2e/{tabs.browser,phone.browser,durability,served-files.browser}.long.test.ts',
  // The calendar's main path in a browser.
  'test/product/e2e/calendar.long.test.ts',
];

/** `npm test` runs these briefly, except for long tests. They touch each part of the product. */
export const QUICK: readonly string[] = [
  // The machines.
  'packages/sdk/src/{model,protocol,replica,features/*/machine}/**/*.test.ts',
  'packages/server/src/{paxos,log,time,transactions,snapshots,space,cluster,clients,group,files}/**/*.test.ts',
  // The SDK's host and drivers, and each feature.
  'packages/sdk/src/{open-replica,drivers/storage/storage-file,react/hooks}.test.ts',
  'test/*/{backends/jobs,calls/mutations,files/spaces,groups/groups,import/import,keep/keep,peers/peers}.test.ts',
  'test/features/{presence/clients,queries/queries,reports/reports,spaces/workspaces,text/plain}.test.ts',
  // Each way to run a server.
  'packages/server/src/{app-tests/test-server,cli/cli,host/create-server,host/on-database.postgres}.test.ts',
  'test/servers/ways/ways.test.ts',
  // A few seeds, the data of a release, the calendar in Chromium, and the links of the manual.
  'test/*/{sim/short,released/released,e2e/first-booking,docs/pages,house/sharing}.test.ts',
];

/** The files that sharing-processes.txt lists. */
export const SHARING: readonly string[] = readFileSync(new URL('sharing-processes.txt', import.meta.url), 'utf8')
  .split('\n').filter((line) => line !== '' && !line.startsWith('#'));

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
  'test/servers/fuzz/socket.test.ts',
];

/** The long tests that spend their time in other people's tools. */
export const TOOLS: readonly string[] = [
  'test/*/{calls,check,deploy,dev,frameworks,monitoring,phones,platforms}/*.long.test.ts',
  'test/product/install/{creating,installing,monorepo}.long.test.ts',
  'test/**/*.nginx.long.test.ts',
  'test/product/e2e/{dev-loop,site}.long.test.ts',
];

/** The long tests of the example apps, the starter and the manual. */
export const EXAMPLES: readonly string[] = [
  'test/product/e2e/{by-hand,calendar-*,cluster-demo,fast-changes.browser,forms.browser,framework-examples,inspections,inspector,recipes}.long.test.ts',
  'test/product/install/{creating.postgres,demo,quick-start,releases,tutorial}.long.test.ts',
  'test/product/docs/*.long.test.ts',
];

/** `faults` has all long tests that no list names, so a new file cannot be forgotten. */
export const PARTS = ['faults', 'tools', 'examples', 'planted'] as const;

const PLANTED = ['test/shared/planted/*.long.test.ts'];
const PLANTED_PIECES = Array.from({ length: 12 }, (_, index) => `planted/${index + 1}`);

/**
 * Each piece is meant to take at most 20 minutes on two cores. A file belongs to the first piece of
 * its part that matches it, and the last piece of a part takes what is left.
 */
const PATTERNS_OF_PIECES: Readonly<Record<string, readonly string[]>> = {
  'faults/releases': ['test/product/released/**', 'test/servers/cluster/released.*'],
  'faults/ways': ['test/servers/ways/rest.*'],
  'faults/http-postgres': ['test/servers/ways/over-http.s3.*'],
  'faults/http-cluster': ['test/servers/ways/over-http-cluster.*'],
  'faults/http': ['test/*/{ways,network}/**'],
  'faults/mirror': ['test/features/mirror/**'],
  'faults/engines': ['test/product/e2e/{compression,files,late-parts,left-pages,restart,text}.browser.*'],
  'faults/browsers': ['test/product/e2e/*.browser.*'],
  'faults/pages': ['test/product/e2e/**'],
  'faults/postgres': ['**/*.postgres.*'],
  'faults/partitions': ['packages/server/src/{host,resharding}/**'],
  'faults/cluster': ['test/servers/{cluster,keep}/**'],
  'faults/disks': ['packages/**'],
  'faults/peers': ['test/features/{groups,peers,files}/**'],
  'faults/other': ['**'],
  'tools/fuzzers': FUZZERS,
  'tools/packages': ['test/product/install/**'],
  'tools/systemd': ['test/servers/deploy/*.systemd.*'],
  'tools/deploy': ['test/servers/{deploy,monitoring}/**'],
  'tools/platforms': ['test/product/{phones,platforms}/**'],
  'tools/other': ['**'],
  'examples/calendar-sync': ['test/product/e2e/calendar-{demo,engines,group,installed,nearby,office,restored}.*'],
  'examples/calendar-board': ['test/product/e2e/calendar-{board,drag,month,series}.*'],
  'examples/calendar': ['test/product/e2e/calendar-*'],
  'examples/frameworks': ['test/product/{e2e/framework-examples,docs/frameworks}.*'],
  'examples/starter': ['test/product/install/**'],
  'examples/manual': ['test/product/docs/**'],
  'examples/other': ['**'],
};

export const PIECES: readonly string[] = [...Object.keys(PATTERNS_OF_PIECES), ...PLANTED_PIECES];

/** The GitHub workflow runs these parts of the gate side by side. */
export const GATE_PARTS = ['simulation', 'ways', 'long', 'short'] as const;

export const isOfGate = (set: string): boolean => ['gate', ...GATE_PARTS].includes(set);

/** The bugs are dealt out like cards, because neighbours in the list take about equally long. */
export function plantedBugsOf<T>(set: string, bugs: readonly T[]): readonly T[] {
  if (!PLANTED_PIECES.includes(set)) return bugs;
  return bugs.filter((_, index) => PLANTED_PIECES[index % PLANTED_PIECES.length] === set);
}

const find = (patterns: readonly string[], ignore: readonly string[] = []): string[] => globSync(patterns, {
  cwd: fileURLToPath(new URL('..', import.meta.url)),
  // The starter's own tests run in the app that test/product/install makes from it.
  exclude: ['**/{node_modules,dist}', 'packages/create-oxbow/template', ...ignore],
}).sort();

/** The set is `quick`, `gate`, `extended` or `all`, or the name of a part or a piece. */
export function filesOf(set: string): string[] {
  const everyTest = ['{packages,test}/**/*.test.ts'];
  const long = ['{packages,test}/**/*.long.test.ts'];
  switch (set) {
    case 'quick': return find(QUICK, long);
    case 'gate': return [...find(everyTest, long), ...find(LONG_IN_GATE)];
    case 'simulation': return find(['test/shared/sim/**/*.test.ts']);
    case 'ways': return filesOf('gate').filter((file) => file.startsWith('test/servers/ways/'));
    case 'long': return find(LONG_IN_GATE, ['test/*/{sim,ways}/**']);
    case 'short': return find(everyTest, [...long, 'test/*/{sim,ways}/**']);
    case 'faults': return find(long, [...LONG_IN_GATE, ...TOOLS, ...EXAMPLES, ...PLANTED]);
    case 'tools': return find([...TOOLS, ...FUZZERS]);
    case 'examples': return find(EXAMPLES);
    case 'planted': return find(PLANTED);
    case 'extended': return PARTS.flatMap(filesOf);
    case 'all': return find(everyTest);
    default: return filesOfPiece(set);
  }
}

function filesOfPiece(piece: string): string[] {
  if (PLANTED_PIECES.includes(piece)) return filesOf('planted');
  const patterns = PATTERNS_OF_PIECES[piece];
  if (patterns === undefined) throw new Error(`There is no set of tests called ${piece}. test/sets.ts lists them.`);
  const part = piece.slice(0, piece.indexOf('/'));
  const earlier = PIECES.slice(0, PIECES.indexOf(piece)).filter((name) => name.startsWith(`${part}/`));
  const matching = new Set(find(patterns, earlier.flatMap((name) => PATTERNS_OF_PIECES[name] ?? [])));
  return filesOf(part).filter((file) => matching.has(file));
}
