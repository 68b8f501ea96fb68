/**
 * `npm run bench -- NAME [--json]` runs one benchmark, together with the other products with which
 * it compares Oxbow. The last line of the output is a JSON object. `--help` lists the benchmarks.
 */
import { parseArgs } from 'node:util';
import { measureAccess } from './access.js';
import { partsOfBackends } from './backends.js';
import { measureBytes } from './bytes.js';
import { measureCalls } from './calls.js';
import { measureCheckouts } from './checkouts.js';
import { measureClient, type ClientFlags } from './client.js';
import { measureCluster } from './cluster.js';
import { measureCommand } from './command.js';
import { measureCore } from './core.js';
import { measureCosts } from './costs.js';
import { measureEndToEnd } from './end-to-end.js';
import { measureEngines } from './engines.js';
import { measureFallback } from './fallback.js';
import { measureFanOut } from './fan-out.js';
import { measureFastChanges } from './fast-changes.js';
import { measureFiles } from './files.js';
import { measureFirstLoad } from './first-load.js';
import { measureGrowth } from './growth.js';
import { measureImport } from './import.js';
import { measureLarge } from './large.js';
import { measureLists } from './lists.js';
import { measureMirror } from './mirror.js';
import { measureNeighbours } from './neighbours.js';
import { measurePeerWrites } from './peer-writes.js';
import { measureGroup, measurePeers } from './peers.js';
import { measurePhone } from './phone.js';
import { measureSignatures } from './signatures.js';
import { measureProcesses } from './processes.js';
import { partsOfSearch } from './search.js';
import { measureQueries } from './queries.js';
import { measureQueue } from './queue.js';
import { documented } from './server-docs.js';
import { measureStart } from './start.js';
import { measureStorm } from './storm.js';
import { measureTeammate } from './teammate.js';
import { measureText } from './text.js';
import { measureTransactions } from './transactions.js';
import { measureTransfers } from './transfers.js';
import { measureTypes } from './type-checking.js';
import { measureVisits } from './visits.js';

interface Flags extends ClientFlags {
  readonly before?: string | undefined;
  readonly firefox?: boolean | undefined;
  readonly profile?: string | undefined;
  readonly quick?: boolean | undefined;
  readonly trace?: string | undefined;
}

type Bench = (flags: Flags) => Promise<Record<string, number>>;

const partsOfCommit: Readonly<Record<string, Bench>> = {
  cluster: documented('cluster', measureCluster),
  growth: documented('growth', measureGrowth),
  engines: documented('engines', measureEngines),
  'fan-out': documented('fan-out', measureFanOut),
};

const inTurn = (parts: Readonly<Record<string, Bench>>): Bench => async (flags) => {
  const figures = {};
  for (const part of Object.values(parts)) Object.assign(figures, await part(flags));
  return figures;
};

const benches: Readonly<Record<string, Bench>> = {
  core: measureCore,
  'end-to-end': (flags) =>
    documented('end-to-end', (options) => measureEndToEnd({ ...flags, ...options }))(flags),
  bytes: documented('bytes', measureBytes),
  fallback: documented('fallback', measureFallback),
  'first-load': documented('first-load', measureFirstLoad),
  commit: inTurn(partsOfCommit),
  ...partsOfCommit,
  backends: inTurn(partsOfBackends),
  ...partsOfBackends,
  files: documented('files', measureFiles),
  import: (flags) => documented('import', (options) => measureImport({ ...flags, ...options }))(flags),
  mirror: documented('mirror', measureMirror),
  neighbours: documented('neighbours', measureNeighbours),
  queries: documented('queries', measureQueries),
  access: documented('access', measureAccess),
  calls: documented('calls', measureCalls),
  command: (flags) => documented('command', (options) => measureCommand({ ...flags, ...options }))(flags),
  processes: documented('processes', measureProcesses),
  transactions: documented('transactions', measureTransactions),
  storm: (flags) => documented('storm', (options) => measureStorm({ ...flags, ...options }))(flags),
  transfers: measureTransfers,
  types: documented('types', measureTypes),
  visits: measureVisits,
  search: inTurn(partsOfSearch),
  ...partsOfSearch,
  'fast-changes': documented('fast-changes', measureFastChanges),
  queue: documented('queue', measureQueue),
  lists: documented('lists', measureLists),
  text: (flags) => documented('text', (options) => measureText({ ...options, trace: flags.trace }))(flags),
  checkouts: measureCheckouts,
  client: measureClient,
  large: (flags) => documented('large', (options) => measureLarge({ ...flags, ...options }))(flags),
  start: (flags) => documented('start', (options) => measureStart({ ...flags, ...options }))(flags),
  'split-start': documented('split-start', (options) => measureStart({ ...options, isSplit: true })),
  costs: (flags) => documented('costs', (options) => measureCosts({ ...flags, ...options }))(flags),
  teammate: documented('teammate', measureTeammate),
  peers: (flags) => documented('peers', () => measurePeers(flags))(flags),
  'peer-writes': measurePeerWrites,
  phone: measurePhone,
  signatures: measureSignatures,
  group: documented('group', measureGroup),
};

const { values, positionals } = parseArgs({
  options: {
    json: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
    peers: { type: 'string' },
    metrics: { type: 'string' },
    before: { type: 'string' },
    firefox: { type: 'boolean' },
    profile: { type: 'string' },
    runs: { type: 'string' },
    trace: { type: 'string' },
    quiet: { type: 'string' },
    quick: { type: 'boolean' },
    'write-docs': { type: 'boolean' },
  },
  allowPositionals: true,
});
const name = positionals[0] ?? '';
const bench = benches[name];
if (bench === undefined || values.help || (values.firefox && values['write-docs'])) {
  console.error(`usage: npm run bench -- NAME [--json]
names: ${Object.keys(benches).join(', ')}
commit runs ${Object.keys(partsOfCommit).join(', ')}. These, access, bytes, peers, processes, transactions and types also take:
  --write-docs     write their tables in the manual from this run
backends runs ${Object.keys(partsOfBackends).join(', ')}. These, calls, command, fallback, fast-changes, files, first-load, mirror, neighbours, queries, queue, group, lists, search, split-start, teammate and text take --write-docs, too, and:
  --quick          a short run, which only shows that the benchmark works
search runs ${Object.keys(partsOfSearch).join(', ')}.
end-to-end takes both, too, and:
  --peers a,b      some of oxbow, oxbow_postgres, zero and hocuspocus
  --profile DIR    write a CPU profile of Oxbow's server during the measured writes
large and start take both, too, and:
  --peers a,b      some of oxbow, dexie and replicache
  --before COMMIT  also measure the SDK of this commit
start also takes:
  --firefox        run in Firefox, without --write-docs
costs takes both, too, and:
  --before COMMIT  also measure the SDK and the server of this commit
import takes both, too, and:
  --metrics a,b    some of single, partitions and postgres
storm takes both, too, and:
  --metrics a,b    some of young, old, cluster, postgres, users, busy, loads and loads_before
  --before PATH    also measure the first loads with another checkout, which is built
text also takes:
  --trace FILE     recorded typing, in the format of josephg/editing-traces
client and peers also take:
  --runs 3
checkouts, command and phone also take:
  --before PATH    another checkout of this repository, which is built
client also takes:
  --peers a,b      --metrics x,y
  --quiet 60       seconds to wait for a quiet machine before each figure
  --write-docs     write docs/reference/benchmarks.md and its chart from this run`);
  process.exit(values.help ? 0 : 2);
}
const metrics = await bench(values);
const rounded = Object.fromEntries(
  Object.entries(metrics).map(([metric, value]) => [metric, Number(value.toPrecision(4))]),
);
if (!values.json) console.table(rounded);
console.log(JSON.stringify({ name, metrics: rounded }));
process.exit(0);
