/**
 * Writes the tables of docs/reference/benchmarks.md and of its folder. Each benchmark but
 * `client` has a place there, between `<!-- bench NAME -->` and `<!-- end -->`. The text around
 * these places is written by hand, and holds no results.
 */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { figureText } from './client/figure-text.js';
import { MachineLoad } from './client/machine-load.js';
import { PAGE, writePage } from './headlines.js';

type Figures = Record<string, number>;
/** A figure by its name, or the ratio of two. */
type Cell = string | readonly [string, string];
/** The titles of the columns, and then the rows, each with its title. */
type Table = readonly [readonly string[], ...(readonly [string, ...Cell[]])[]];

const WRITERS = [1, 64, 512];
const writers = (count: number): string => (count === 1 ? '1 writer' : `${count} writers`);

const beside = (peer: string, title: string, figure: string): [string, ...Cell[]] =>
  [title, `oxbow.${figure}`, `${peer}.${figure}`, [`oxbow.${figure}`, `${peer}.${figure}`]];

const ofLocks = (title: string, figure: string): [string, ...Cell[]] =>
  [title, `shared.${figure}`, `etcd.${figure}`, [`shared.${figure}`, `etcd.${figure}`], `oxbow.${figure}`];

const toLeader = (name: string): Cell[] =>
  ['', '_min', '_max'].map((end) => `${name}.main_to_plain${end}`);

const ofCluster = (title: string, name: string): [string, ...Cell[]] => [
  title, `${name}.main_us`, ...toLeader(name),
  `${name}.process_us`, `${name}.commits_per_s`, `${name}.interrupted`,
];

const ofProcesses = (title: string, figure: string): [string, ...Cell[]] =>
  [title, `one.${figure}`, `two.${figure}`, [`two.${figure}`, `one.${figure}`]];

const waited = (title: string, kind: string): [string, ...Cell[]] =>
  [title, `${kind}_p50_ms`, [`${kind}_p50_ms`, 'oxbow.one_space_p50_ms']];

const ofReport = (title: string, kind: string): [string, ...Cell[]] =>
  [title, `oxbow.${kind}_cpu_ms`, 'postgres.cpu_ms', [`oxbow.${kind}_cpu_ms`, 'postgres.cpu_ms']];

const ofGroup = (title: string, figure: string): [string, ...Cell[]] =>
  [title, figure, 'y_webrtc.one_update_ms', [figure, 'y_webrtc.one_update_ms']];

const meanwhile = (title: string, work: string): [string, ...Cell[]] =>
  [title, `${work}.p99_ms`, `${work}.p99_to_idle`, `${work}.max_ms`];

const ofList = (title: string, way: string): [string, ...Cell[]] =>
  [title, ...['first_ms', 'shown_ms', 'enters_ms', 'other_ms', 'mib'].map((figure) => `${way}.${figure}`)];

const ofTotals = (title: string, way: string): [string, ...Cell[]] =>
  [title, ...['first_ms', 'change_ms'].map((figure) => `totals.${way}.${figure}`)];

const ofText = (title: string, oxbow: string, yjs = ''): [string, ...Cell[]] =>
  [title, `oxbow.${oxbow}`, `yjs.${yjs}`, [`oxbow.${oxbow}`, `yjs.${yjs}`]];

const ofAll = (title: string, figure: string): [string, ...Cell[]] =>
  [title, ...['oxbow', 'oxbow_postgres', 'zero', 'hocuspocus'].map((name) => `${name}.${figure}`)];

function ofBytes(title: string, way: string, figure: string): [string, ...Cell[]] {
  const both = [`${way}.oxbow.${figure}`, `${way}.plain.${figure}`] as const;
  return [title, ...both, both];
}

const ofSearch = (title: string, figure: string): [string, ...Cell[]] => [
  title, ...['oxbow', 'minisearch', 'flexsearch'].map((name) => `${name}.${figure}`), [`oxbow.${figure}`, `minisearch.${figure}`],
];

const ofLarge = (title: string, figure: string): [string, ...Cell[]] =>
  [title, ...['oxbow', 'dexie', 'replicache'].map((name) => `${name}.${figure}`)];

const ofStorm = (title: string, scene: string): [string, ...Cell[]] =>
  [title, ...['all_s', 'cpu_ms', 'health_ms', 'heap_mb'].map((figure) => `${scene}.${figure}`)];

const LARGE_STEPS = [
  ['first load', 'load'], ['cold open', 'open'], ['then the newest 50 issues', 'list'],
  ['opening five issues', 'issues'], ['counting the comments of 50 issues', 'lookups'], ['opening a second tab', 'tab'],
] as const;

export const TABLES = {
  large: [[
    ['longest task, ms', 'Oxbow', 'Dexie', 'Replicache'],
    ...LARGE_STEPS.map(([title, step]) => ofLarge(title, `${step}_longest_ms`)),
  ], [
    ['elapsed time, ms', 'Oxbow', 'Dexie', 'Replicache'],
    ...LARGE_STEPS.map(([title, step]) => ofLarge(title, `${step}_ms`)),
    ofLarge('counting them again later', 'repeated_ms'),
    ofLarge('a cold open, 5,000 commits after the first load', 'aged_open_ms'),
    ofLarge('then the same 50 issues', 'aged_list_ms'),
  ], [
    ['elapsed time when throttled like a phone, ms', 'Oxbow', 'Dexie', 'Replicache'],
    ...LARGE_STEPS.slice(1).map(([title, step]) => ofLarge(title, `phone_${step}_ms`)),
  ], [
    ['size, MB', 'Oxbow', 'Dexie', 'Replicache'],
    ofLarge('memory of the page after the first load', 'loaded_mb'),
    ofLarge('the same after the cold open and the queries', 'used_mb'),
    ofLarge('download of the first load', 'load_mb'),
    ofLarge('download of 5,000 missed commits', 'catch_up_mb'),
    ofLarge('written to disk for them', 'catch_up_written_mb'),
  ]],
  start: [[
    ['until the first screen, ms', 'Oxbow', 'Dexie', 'Replicache'],
    ofLarge('a cold start', 'start_ms'),
    ofLarge('the same when throttled like a phone', 'phone_ms'),
    ofLarge('a second tab', 'tab_ms'),
    ofLarge('a cold start, 3,500 commits after the first load', 'aged_ms'),
  ]],
  'split-start': [[
    ['until the first screen, ms', 'one space', 'two spaces', 'ratio'],
    ...([['a cold start', 'start_ms'], ['the same when throttled like a phone', 'phone_ms'], ['a second tab', 'tab_ms']] as const)
      .map(([title, figure]): [string, ...Cell[]] =>
        [title, `oxbow.${figure}`, `split.${figure}`, [`split.${figure}`, `oxbow.${figure}`]]),
  ]],
  costs: [[
    ['processor time of the main thread', 'Oxbow'],
    ['a check that scans 5,000 nested rows, ms', 'oxbow.scan_ms'],
    ['editing all rows of a grid with 200 rows, ms', 'oxbow.grid_200_ms'],
    ['the same with 2,000 rows, ms', 'oxbow.grid_2000_ms'],
    ['a write under a live list, µs', 'oxbow.write_us'],
    ['a keystroke with an update of its own, µs', 'oxbow.key_us'],
    ['1,000 commits make 1,000 pending updates run again, ms', 'oxbow.rebase_ms'],
    ['the server commits an `insert`, µs', 'oxbow.insert_us'],
    ['the same for an `update`, µs', 'oxbow.update_us'],
    ['the same for a `put`, µs', 'oxbow.put_us'],
  ]],
  teammate: [[
    ['100 clients and 5 writes a second', 'Oxbow', 'Hocuspocus', 'Hocuspocus with a sync'],
    ['until a teammate sees a write, median, ms', ...['oxbow', 'hocuspocus', 'synced'].map((name) => `${name}.delay_p50_ms`)],
  ]],
  'end-to-end': [[
    ['1,000 clients in teams of ten', 'Oxbow', 'Oxbow on PostgreSQL', 'Zero', 'Hocuspocus'],
    ofAll('from a write until a teammate sees it, median, ms', 'delay_p50_ms'),
    ofAll('the same, p99, ms', 'delay_p99_ms'),
    ofAll('the median with only 100 clients and 5 writes a second, ms', 'calm.delay_p50_ms'),
    ofAll('processor time of server and database per write, ms', 'cpu_ms_per_write'),
    ofAll('the same with only 100 clients and 5 writes a second, ms', 'calm.cpu_ms_per_write'),
    ofAll('their memory, MiB', 'memory_mib'),
    ofAll('cores that they keep busy', 'server_cores'),
    ofAll('the same while nobody writes', 'idle_cores'),
    ofAll('cores that the clients keep busy', 'clients_cores'),
    ofAll('first load of 10,000 rows, kB', 'first_load_kb'),
    ofAll('the same with WebSocket compression, kB', 'first_load_deflate_kb'),
    ofAll('catch-up of 1,000 commits, kB', 'catch_up_kb'),
    ofAll('the same with WebSocket compression, kB', 'catch_up_deflate_kb'),
    ofAll('weight of the client on a first page, KiB gzip', 'gzip_kib'),
  ]],
  bytes: ([['first load of 10,000 rows', 'first_load_kb'], ['catch-up of 1,000 commits', 'catch_up_kb']] as const)
    .map(([title, figure]): Table => [
      [title, 'kB', 'without both, kB', 'ratio'],
      ofBytes('one server', 'single', figure),
      ofBytes('behind the router of a cluster with partitions', 'routed', figure),
      ofBytes('on PostgreSQL', 'postgres', figure),
    ]),
  fallback: [[
    ['one write with one reader', 'HTTP', 'WebSocket', 'ratio'],
    ...([
      ['until the author has the commit, ms', 'commit_ms'], ['until the reader shows it, ms', 'reader_ms'],
      ["the server's main thread, µs", 'main_us'],
    ] as const).map(([title, figure]): [string, ...Cell[]] =>
      [title, `http.${figure}`, `websocket.${figure}`, [`http.${figure}`, `websocket.${figure}`]]),
  ]],
  'first-load': [[
    ['a good network', 'time, s', 'polls', 'received, kB'],
    ...([['WebSocket', 'websocket'], ['HTTP', 'http'], ['HTTP, if batches stayed at 32 KiB', 'small']] as const)
      .map(([title, way]): [string, ...Cell[]] => [title, `${way}.s`, `${way}.polls`, `${way}.kb`]),
  ], [
    ['a weak network that allows WebSockets', 'time, s', 'without the fallback, s', 'ratio'],
    ...([
      ['round trips of 0.6 s, cut every 10 s', 'breaking'], ['round trips of 2 s', 'late'], ['round trips of 2 s, cut every 20 s', 'both'],
    ] as const).map(([title, network]): [string, ...Cell[]] =>
      [title, `${network}.fallback.s`, `${network}.socket.s`, [`${network}.fallback.s`, `${network}.socket.s`]]),
  ]],
  storm: [[
    ['devices that arrive at once', 'until all are in sync, s', 'processor time for each, ms', 'health check, ms', 'heap, MB'],
    ofStorm('1,000 return to 100 teams with 30 commits each', 'young'),
    ofStorm('the same with 3,000 commits each', 'old'),
    ofStorm('3,000 commits, at the new leader of a cluster', 'cluster'),
    ofStorm('3,000 commits, on PostgreSQL', 'postgres'),
    ofStorm('1,000 return to a space with 50 writes a second', 'busy'),
    ofStorm('100 load the same 20,000 rows', 'loads'),
  ], [
    ['1,000 connected users', 'heap for each, kB'],
    ['a private space, a team of ten and a space for all, with five rows each', 'users.kb'],
  ]],
  lists: [[
    ['processor time, ms', 'first result', 'a shown row changes', 'a row enters', 'another row changes', 'more memory, MiB'],
    ['Oxbow, only the write', '', 'write.shown_ms', '', '', ''],
    ofList('Oxbow, an index fits', 'index'),
    ofList('Oxbow, an index for the order, and 1 % pass the filter', 'filter'),
    ofList('Oxbow, no index', 'scan'),
    ofList('TanStack DB alone', 'tanstack'),
    ofList('TanStack DB on `spaceCollection` with `table`', 'table'),
    ofList('TanStack DB on `spaceCollection` with `query`', 'query'),
  ], [
    ['totals by project, processor time, ms', 'first result', 'one change'],
    ofTotals('Oxbow, `groups`, `count` and `sum`', 'index'),
    ofTotals('TanStack DB alone', 'tanstack'),
    ofTotals('Oxbow, rendered by React', 'index_react'),
    ofTotals('TanStack DB alone, rendered by React', 'tanstack_react'),
    ofTotals('Oxbow, a loop over all rows', 'loop'),
    ofTotals('TanStack DB on `spaceCollection` with `table`', 'table'),
  ]],
  'fast-changes': [[
    ['reconnecting', 'few', 'many', 'ratio'],
    ...([['pending moves of 50 shapes', 'moves'], ['processor time of the device, ms', 'device_ms'], ['processor time of the server, ms', 'server_ms']] as const)
      .map(([title, figure]): [string, ...Cell[]] => [title, `few.${figure}`, `many.${figure}`, [`many.${figure}`, `few.${figure}`]]),
  ], [
    ['drawing offline', 'minutes', 'pending updates', 'more heap, MB'],
    ['an update for each frame', 'frames.minutes', 'frames.updates', 'frames.heap_mb'],
    ['the recipe', 'paced.minutes', 'paced.updates', 'paced.heap_mb'],
  ], [
    ['a streamed answer', 'tokens', 'download of each reader, kB'],
    ['one row that grows with each token', 'tokens', 'row.kb'],
    ['the recipe', 'tokens', 'stream.kb'],
  ]],
  command: [[
    ['', 'Oxbow', 'bare Node', 'PouchDB', 'ratio to PouchDB'],
    ['processor time, ms', 'oxbow.cpu_ms', 'node.cpu_ms', 'pouchdb.cpu_ms', ['oxbow.cpu_ms', 'pouchdb.cpu_ms']],
  ]],
  queue: [[
    ['processor time of the device for a commit', '5,000 pending, µs', '200,000 pending, µs', 'ratio'],
    ...([['an ordinary app', 'plain'], ['an app with mutations over several spaces', 'joint']] as const)
      .map(([title, app]): [string, ...Cell[]] =>
        [title, `${app}.short_us`, `${app}.long_us`, [`${app}.long_us`, `${app}.short_us`]]),
  ]],
  'search-index': [[
    ['', 'Oxbow', 'MiniSearch', 'FlexSearch', 'ratio to MiniSearch'],
    ['number of pages', 'pages', 'pages', 'pages', ''],
    ofSearch('build their index, ms', 'pages_build_ms'),
    ofSearch('its memory, MiB', 'pages_mib'),
    ofSearch('search for one word, ms', 'one_word_ms'),
    ofSearch('for two common words, ms', 'common_words_ms'),
    ofSearch('for two words without a hit, ms', 'no_hit_ms'),
    ofSearch('for two letters, ms', 'two_letters_ms'),
    ofSearch('quality with two words of the title', 'title_quality'),
    ofSearch('quality with three words of the text', 'body_quality'),
    ['number of titles', 'titles', 'titles', 'titles', ''],
    ofSearch('build their index, ms', 'titles_build_ms'),
    ofSearch('its memory, MiB', 'titles_mib'),
  ]],
  'search-page': [[
    ['`prepareSearch` and a search in Chromium', 'longest task, ms', 'most processor time of a task, ms', 'all tasks, processor time, ms'],
    ...([['the pages were just opened from IndexedDB', 'stored'], ['all pages are unsent', 'unsent']] as const)
      .map(([title, name]): [string, ...Cell[]] => [title, `${name}.longest_ms`, `${name}.longest_cpu_ms`, `${name}.cpu_ms`]),
  ]],
  text: [[
    ['', 'Oxbow', 'Yjs', 'ratio'],
    ofText('a keystroke in the call, five in an update, µs', 'collected_us', 'key_us'),
    ofText('the same with an update for each', 'key_us', 'key_us'),
    ofText('that with saving in memory, sending and the commit: device, µs', 'device_us'),
    ofText('the same: server, µs', 'server_us'),
    ofText('bytes of a keystroke to the server', 'up_1_bytes', 'key_bytes'),
    ofText('bytes of a keystroke to each reader', 'down_1_bytes', 'key_bytes'),
    ofText('the same with two in an update', 'down_2_bytes', 'key_bytes'),
    ofText('the final text, kB', 'text_kb', 'text_kb'),
    ofText('open it, ms (Oxbow from its store)', 'open_ms', 'open_ms'),
    ofText('5,000 offline keystrokes meet 5,000 others, five in an update: ms', 'meet_5_ms', 'meet_ms'),
    ofText('the longest pause of that', 'meet_5_pause_ms', 'meet_ms'),
    ofText('its traffic, MB', 'meet_5_mb', 'meet_mb'),
    ofText('the same with an update for each keystroke: ms', 'meet_1_ms', 'meet_ms'),
  ], [
    ['a `file()` store after the typing, kB', 'rows', 'all other records', 'its files'],
    ...['author', 'reader'].map((who): [string, ...Cell[]] =>
      [`of the ${who}`, `${who}.rows_kb`, `${who}.records_kb`, `${who}.file_kb`]),
  ], [
    ['a keystroke with an update, offline', 'in 10,000 characters', 'in 100,000', 'ratio'],
    ['time in the call, µs', 'at_10000.us', 'at_100000.us', ['at_100000.us', 'at_10000.us']],
    ['memory until its commit, bytes', 'at_10000.bytes', 'at_100000.bytes', ['at_100000.bytes', 'at_10000.bytes']],
  ]],
  cluster: [[
    ['three nodes', 'Oxbow', 'etcd', 'ratio'],
    ...WRITERS.map((count) => beside('etcd', `${writers(count)}: commits per second`, `commits_per_s_${count}`)),
    ...WRITERS.map((count) => beside('etcd', `${writers(count)}: processor time of the servers per commit, µs`, `cpu_us_${count}`)),
    ...WRITERS.map((count) => beside('etcd', `${writers(count)}: p99, ms`, `p99_ms_${count}`)),
    beside('etcd', '64 readers: linearizable reads per second', 'reads_per_s_64'),
    beside('etcd', 'failover, median, ms', 'failover_ms_median'),
    beside('etcd', 'failover, longest, ms', 'failover_ms_max'),
  ]],
  growth: [[
    [
      'processor time per commit', 'busiest main thread, µs', 'ratio to the leader', 'lowest ratio', 'highest ratio',
      'busiest process, µs', 'commits per second', 'reconnects',
    ],
    ofCluster('no partitions, 3 nodes: the leader', 'plain'),
    [
      'no partitions, 3 nodes: a follower', 'plain.follower_main_us',
      ...toLeader('follower'), 'plain.follower_process_us', '', '',
    ],
    ofCluster('partitions, 1 node', 'nodes_1'),
    ofCluster('partitions, 3 nodes', 'nodes_3'),
    ofCluster('partitions, 6 nodes', 'nodes_6'),
    ofCluster('partitions, 3 nodes, clients do not move', 'nodes_3_forwarded'),
    ofCluster('partitions, 6 nodes, clients do not move', 'nodes_6_forwarded'),
  ], [
    ['three empty nodes', 'no partitions', 'partitions', 'ratio'],
    ['processor time for the start, ms', 'plain.start_ms', 'nodes_3.start_ms', 'nodes_3.start_to_plain'],
  ]],
  engines: [[
    ['per second', 'embedded engine', 'PostgreSQL engine', 'plain inserts', 'embedded to inserts'],
    ...WRITERS.map((count): [string, ...Cell[]] => [
      writers(count), `embedded.commits_per_s_${count}`, `postgres.commits_per_s_${count}`,
      `plain.inserts_per_s_${count}`, `embedded.commits_to_inserts_${count}`,
    ]),
  ], [
    ['processor time of PostgreSQL', 'plain insert, µs', 'commit, µs', 'ratio'],
    ...WRITERS.map((count): [string, ...Cell[]] => [
      `${count} in one statement`, `plain.database_cpu_us_${count}`,
      `postgres.database_cpu_us_${count}`, `postgres.database_cpu_to_plain_${count}`,
    ]),
  ]],
  'fan-out': [[
    ['one space, 1,000 readers', 'Oxbow', '`ws` alone', 'ratio'],
    beside('ws', 'until the last reader has the commit, ms', 'fan_out_ms'),
    beside('ws', 'main thread for each reader, µs', 'fan_out_us_per_reader'),
  ]],
  files: [[
    ['processor time of the server', 'Oxbow', 'bare Node', 'ratio'],
    beside('bare', 'upload, ms per MiB', 'upload_ms_per_mib'),
    beside('bare', 'download, ms per MiB', 'download_ms_per_mib'),
  ], [
    ['16 writers', 'during uploads', 'without', 'ratio'],
    ['commits: p99, ms', 'uploads.commit_p99_ms', 'alone.commit_p99_ms', ['uploads.commit_p99_ms', 'alone.commit_p99_ms']],
  ], [
    ['', 'Oxbow'],
    ['speed of those uploads, MiB/s', 'uploads.mib_per_s'],
    ['growth of memory for a file of 1 GiB, MB', 'oxbow.growth_mb'],
  ]],
  import: [[
    ['10,000 spaces of 20 rows', 'time, s', 'processor time of the nodes, s', 'of the command, s', 'memory of the command, MiB'],
    ...([['one server', 'single'], ['three nodes with partitions', 'partitions'], ['one node on PostgreSQL', 'postgres']] as const)
      .map(([title, way]): [string, ...Cell[]] =>
        [title, ...['s', 'nodes_cpu_s', 'command_cpu_s', 'command_mib'].map((figure) => `${way}.${figure}`)]),
  ]],
  neighbours: [[
    ['the other customer', 'p99, ms', 'ratio to idle', 'longest wait, ms'],
    meanwhile('is idle', 'idle'),
    meanwhile('imports 200,000 rows', 'import'),
    meanwhile('exports them', 'export'),
    meanwhile('writes and searches long texts', 'search'),
    meanwhile('runs reports over 150,000 of those rows', 'report'),
    meanwhile('uploads files', 'upload'),
    meanwhile('searches 200 spaces that are on disk', 'cold'),
  ]],
  calls: [[
    ['', 'a call', "a device's commit", 'ratio'],
    ['processor time of the server, µs', 'call.cpu_us', 'device.cpu_us', 'call.cpu_to_device'],
    ['bytes of request and answer, with headers', 'call.bytes', '', ''],
    ["lines that all calls add to the space's list of replicas", 'call.ledger_lines', '', ''],
  ]],
  queries: [[
    ['a device with the open issues of three teams', 'received, kB', 'more memory, MiB'],
    ['searches all titles for a rare word', 'device.rare_kb', 'device.rare_mib'],
    ['searches them for the most common word', 'device.common_kb', 'device.common_mib'],
  ], [
    ['', 'received, kB'],
    ['shows an old issue with five comments', 'device.issue_kb'],
  ], [
    ["the server's time for each space", 'query, ms', 'report, ms', 'ratio'],
    ['the spaces are in memory', 'query.warm_ms', 'report.warm_ms', ['query.warm_ms', 'report.warm_ms']],
    ['the server has just started', 'query.cold_ms', 'report.cold_ms', ['query.cold_ms', 'report.cold_ms']],
  ], [
    ["the server's time", 'with 500 live inboxes, µs', 'with none, µs', 'ratio'],
    ['for a commit', 'commit.with_inboxes_us', 'commit.alone_us', ['commit.with_inboxes_us', 'commit.alone_us']],
  ]],
  processes: [[
    ['', 'one process', 'two processes', 'ratio'],
    ofProcesses('small updates: commits per second', 'commits_per_s_small_updates'),
    ofProcesses('small updates: busiest process, µs per commit', 'cpu_us_per_commit_busiest_process_small_updates'),
    ofProcesses('slow updates: commits per second', 'commits_per_s_slow_updates'),
    ofProcesses('slow updates: busiest process, µs per commit', 'cpu_us_per_commit_busiest_process_slow_updates'),
  ]],
  access: [[
    ['64 writers', 'rights from rows', 'rights in the token', 'ratio', 'lower quartile', 'upper quartile'],
    ['main thread for a commit, µs', 'access.main_us', 'token.main_us', ...['', '_q1', '_q3'].map((end) => `access.main_to_token${end}`)],
  ]],
  transactions: [[
    ['', 'median, ms', 'ratio to one space'],
    waited('one space', 'oxbow.one_space'),
    waited('two spaces', 'oxbow.two_spaces'),
    waited('two spaces, each read first', 'oxbow.two_spaces_with_reads'),
    waited('five spaces', 'oxbow.five_spaces'),
    waited('PostgreSQL, two databases', 'postgres.two_databases'),
    waited('PostgreSQL, two databases with a standby each', 'postgres.two_copied_databases'),
  ]],
  presence: [[
    ['50 cursors, 20 moves per second each', 'Oxbow', 'y-websocket', 'ratio'],
    beside('y-websocket', 'processor time of the server, µs per move', 'cpu_us_per_move'),
    beside('y-websocket', 'moves that reach a listener, %', 'arrived_percent'),
    beside('y-websocket', 'their age then, median, ms', 'delay_p50_ms'),
  ]],
  peers: [[
    ['', 'Oxbow', 'y-webrtc', 'ratio'],
    beside('y_webrtc', 'First connection, ms', 'first_link_ms'),
    beside('y_webrtc', 'One update, until the other page sees it, ms', 'one_update_ms'),
    beside('y_webrtc', '5,000 updates of 200 characters, ms', 'updates_5000_ms'),
    beside('y_webrtc', 'The same: processor time of both browsers, ms', 'updates_5000_processor_ms'),
    beside('y_webrtc', 'Weight, KiB gzip', 'gzip_kib'),
    ['Of that `peers()`, which only pages load that use it', 'oxbow.gzip_kib_of_peers', '', ''],
    beside('y_webrtc', '20 members: how often each sends an update', 'mesh_copies'),
  ]],
  'presence-peers': [[
    ['two browsers without a server', 'Oxbow', 'y-webrtc', 'ratio'],
    beside('y_webrtc', 'until the other page sees a value, median, ms', 'presence_ms'),
  ]],
  group: [[
    ['two browsers, median, ms', 'Oxbow: committed', 'y-webrtc: seen', 'ratio'],
    ofGroup('an update of a member, there and back', 'oxbow.member_commit_ms'),
    ofGroup('an update of the primary itself', 'oxbow.primary_commit_ms'),
  ]],
  locks: [[
    ['50 waiters, three nodes', 'Oxbow, one replica', 'etcd', 'ratio', 'Oxbow, 50 replicas'],
    ofLocks('held for 30 ms: from a release to the next holder, median, ms', 'hand_over_p50_ms'),
    ofLocks('the same, p90, ms', 'hand_over_p90_ms'),
    ofLocks('released at once: holders per second', 'hand_overs_per_s'),
  ]],
  keep: [[
    ['one writer, three nodes', 'kept by the last node', 'committed by all', 'ratio'],
    beside('commit', 'from `mutate` to that stage, median, ms', 'delay_p50_ms'),
    beside('commit', 'the same, p90, ms', 'delay_p90_ms'),
  ]],
  jobs: [[
    ['jobs per second', 'Oxbow', 'pg-boss', 'ratio'],
    beside('pg-boss', '8 at once', 'jobs_per_s_8'),
    beside('pg-boss', '100 at once', 'jobs_per_s_100'),
  ]],
  feed: [[
    ['one writer, three nodes', 'Oxbow', 'etcd', 'ratio'],
    beside('etcd', 'from the write to the handler, median, ms', 'delay_p50_ms'),
    beside('etcd', 'the same, p99, ms', 'delay_p99_ms'),
  ], [
    ['100,000 spaces, one server', 'Oxbow'],
    ['all heads are listed, ms', 'list_ms'],
    ['a new feed reads spaces of one row, per second', 'spaces_per_s'],
  ]],
  mirror: [[
    ['from the SQL statement', 'to a live query', 'to a reader of logical replication'],
    ['median, ms', 'oxbow.delay_p50_ms', 'logical.delay_p50_ms'],
    ['p90, ms', 'oxbow.delay_p90_ms', 'logical.delay_p90_ms'],
  ], [
    ["PostgreSQL's processor time", 'alone, µs', 'with the trigger, µs', 'ratio', 'with that reader, µs'],
    ...([['one `update`', 'single_us'], ['each row of a large `update`', 'bulk_us']] as const)
      .map(([title, figure]): [string, ...Cell[]] =>
        [title, `plain.${figure}`, `oxbow.${figure}`, [`oxbow.${figure}`, `plain.${figure}`], `logical.${figure}`]),
  ], [
    ['the first copy', '50,000 rows', '500,000 rows', 'ratio'],
    ...([
      ['time, ms', 'ms'], ['processor time for a row: backend, µs', 'backend_us'],
      ['processor time for a row: server, µs', 'server_us'], ['most memory of the backend, MB', 'backend_mb'],
    ] as const).map(([title, figure]): [string, ...Cell[]] =>
      [title, `small.${figure}`, `large.${figure}`, [`large.${figure}`, `small.${figure}`]]),
  ]],
  reports: [[
    ['processor time for 1,000,000 rows', 'Oxbow, ms', 'PostgreSQL, ms', 'ratio'],
    ofReport('the spaces are in memory', 'warm'),
    ofReport('the server has just started', 'cold'),
    ofReport('a past moment: all spaces have changed since', 'past'),
  ], [
    ['1,000 spaces', 'changed', 'mapped'],
    ['a round of a live report', 'oxbow.live_changed', 'oxbow.live_mapped'],
  ]],
  types: [[
    ['a full build', 'Oxbow'],
    ['instantiations in the package that defines the app', 'app.instantiations'],
    ['instantiations in the package that calls every mutation', 'web.instantiations'],
    ['declarations of both, kB', 'declarations_kb'],
  ], [
    ['completion', 'processor time, ms', 'instantiations'],
    ...([
      ['`space.mutate.`, from declarations', 'web.mutation'],
      ['`tx.` in a query, from declarations', 'web.table'],
      ['`space.mutate.`, from source', 'app.mutation'],
      ['`tx.` in a query, from source', 'app.table'],
      ['`tx.` in a mutation, from source', 'app.apply'],
    ] as const).map(([title, name]): [string, ...Cell[]] => [title, `${name}_ms`, `${name}_instantiations`]),
  ]],
} satisfies Readonly<Record<string, readonly Table[]>>;

export type Documented = keyof typeof TABLES;

const END = '<!-- end -->';
/** If other programs use more processor cores than this, they change the results too much. */
const QUIET_CORES = 0.25;
/** `MachineLoad` needs two of its seconds for the first figure. */
const WATCH_MS = 2_100;

const FOLDER = new URL('benchmarks/', PAGE);
export const PAGES: readonly URL[] =
  [PAGE, ...readdirSync(FOLDER).map((file) => new URL(file, FOLDER))];

const startOf = (name: Documented): string => `<!-- bench ${name} -->`;

export const pageOf = (name: Documented): URL =>
  PAGES.find((page) => readFileSync(page, 'utf8').includes(startOf(name))) ?? PAGE;

/** Returns the same benchmark, which also understands `--write-docs`. */
export function documented(
  name: Documented, measure: (options: { readonly isQuick: boolean }) => Promise<Figures>,
) {
  return async (flags: Partial<Record<'write-docs' | 'quick', boolean | undefined>>): Promise<Figures> => {
    if (flags['write-docs'] !== true) {
      const figures = await measure({ isQuick: flags.quick === true });
      const tables: readonly Table[] = TABLES[name];
      for (const table of tables) console.log(`${tableText(table, figures)}\n`);
      return figures;
    }
    // Look before the run, because PostgreSQL's processes would count as other programs.
    const load = new MachineLoad();
    await sleep(WATCH_MS);
    load.stop();
    const isBusy = (load.since(0) ?? Infinity) > QUIET_CORES;
    const figures = await measure({ isQuick: false });
    const caption = `Measured on ${new Date().toISOString().slice(0, 10)}, on ${cpus().length} cores.` +
      (isBusy ? ' **Other programs kept the machine busy: compare within a table only.**' : '');
    const page = pageOf(name);
    const text = withTables(readFileSync(page, 'utf8'), name, figures, caption);
    if (page === PAGE) writePage(text);
    else writeFileSync(page, text);
    return figures;
  };
}

export function withTables(
  page: string, name: Documented, figures: Figures, caption: string,
): string {
  const start = startOf(name);
  const from = page.indexOf(start);
  const to = page.indexOf(END, from);
  if (from < 0 || to < 0) throw new Error(`The pages of the benchmarks lack ${start} or ${END}`);
  const tables: readonly Table[] = TABLES[name];
  const texts = tables.map((table) => tableText(table, figures));
  return page.slice(0, from) + [start, ...texts, caption, page.slice(to)].join('\n\n');
}

function tableText([titles, ...rows]: Table, figures: Figures): string {
  const valueOf = (cell: Cell): number =>
    (typeof cell === 'string' ? figures[cell] ?? NaN : valueOf(cell[0]) / valueOf(cell[1]));
  // A figure is missing if the other product is not installed.
  const textOf = (cell: Cell): string =>
    (Number.isFinite(valueOf(cell)) ? figureText(valueOf(cell)) : '–');
  return [
    titles, titles.map((_, column) => (column === 0 ? '---' : '---:')),
    ...rows.map(([title, ...cells]) => [title, ...cells.map(textOf)]),
  ].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}
