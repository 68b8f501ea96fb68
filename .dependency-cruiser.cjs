/** The allowed directions of imports. They hold for imports of types, too. */
const pure = '^packages/(sdk/src/(model|protocol|replica|features/[^/]+/machine)|server/src/(paxos|log|time|transactions|snapshots|space|cluster|clients|group|files|keep|calls))/';
const test = '(\\.test\\.ts|\\.test-d\\.ts|/testing/)';
const beyondTheServer = '^packages/(sdk/src/(?!model/internal\\.ts|drivers/disk/index\\.ts)|examples/)';

/**
 * The rooms of a folder, from the lowest to the highest: a room imports from itself and from those
 * below it. A room `.` is the files that lie in the folder itself.
 */
const rooms = (folder, names, ground = '^$', source = 'packages/sdk/src') => names.slice(0, -1).map((name, at) => {
  const place = (room) => (room === '.' ? '[^/]+\\.ts$' : `${room}/`);
  return {
    name: `${folder}-${name === '.' ? 'itself' : name}-is-below-${names.slice(at + 1).join('-')}`.replaceAll('/', '-'), severity: 'error',
    from: { path: `^${source}/${folder}/${place(name)}`, pathNot: `${test}|${ground}` },
    to: { path: `^${source}/${folder}/(${names.slice(at + 1).map(place).join('|')})`, pathNot: ground },
  };
});

const serverRooms = (folder, names) => rooms(folder, names, undefined, 'packages/server/src');

const sdkFolders = [
  'protocol', 'model', 'replica', 'drivers', 'host', 'api', 'features', 'parts', 'entries', '.', 'bindings', '(react|vue|svelte|tanstack|inspector)',
];

const serverFolders = [
  'paxos', 'log', 'time', 'transactions', 'snapshots', 'space', 'cluster', 'clients', 'group',
  'files', 'keep', 'calls', 'releases', 'drivers', 'store', 'backup', 'resharding', 'engine', 'admin', 'host', 'in-page', 'app-tests', 'cli',
];

module.exports = {
  forbidden: [
    // The core is everything below `features`. Only the entries, in `.`, put the two together.
    ...rooms('src', sdkFolders, undefined, 'packages/sdk'),
    ...rooms('protocol', ['data', 'wire', 'presence', 'exchange', 'files', '.']),
    ...rooms('model', ['values', 'rows', 'words', 'define', 'run', '.']),
    ...rooms('features', ['multi-space', 'stored-spaces', 'tabs', 'peers', 'export', 'page-cache', 'pages', 'presence', 'across', 'listing', 'heads', 'offline', 'files', 'watch', 'search', 'queries', 'calls', 'order', 'undo', 'text', 'forms', 'workspaces', 'backend', 'mirror', 'group', 'pairing']),
    ...rooms('replica', ['primitives', 'log', 'outcomes', 'disk', 'identity', 'space', 'links', '.']),
    ...rooms('src', serverFolders, undefined, 'packages/server'),
    ...serverRooms('log', ['wal', '.']),
    ...serverRooms('space', ['running', 'store', 'ledger', 'shown', '.']),
    ...serverRooms('host', ['loop', 'questions', 'forwarding', '.']),
    ...serverRooms('cluster', ['.', 'placement', 'status']),
    ...serverRooms('clients', ['.', 'router']),
    ...serverRooms('group', ['peers', '.']),
    ...serverRooms('drivers', ['process', 'watchdog', 'settings', 'disk', 'tokens', 'peers', 'client-links', 'node-links']),
    ...serverRooms('store', ['records', 'lmdb']),
    ...serverRooms('engine', ['.', 'embedded', 'postgres']),
    ...serverRooms('engine/postgres', ['.', 'laws', 'sql', '(backup|views)', 'operating']),
    ...serverRooms('engine/embedded', ['member', 'groups', 'system', '.']),
    ...serverRooms('paxos', ['data', 'codec', 'slots', 'following', 'leading', '.']),
    { name: 'no-cycles', severity: 'error', from: { pathNot: test }, to: { circular: true } },
    {
      name: 'protocol-stands-alone', severity: 'error',
      from: { path: '^packages/sdk/src/protocol/', pathNot: test },
      to: { pathNot: '^(packages/sdk/src/protocol/|node_modules/(superjson|@noble/hashes)/)' },
    },
    {
      name: 'feature-machines-extend-the-replica', severity: 'error',
      from: { path: '^packages/sdk/src/features/([^/]+)/machine/', pathNot: test },
      to: { path: '^packages/', pathNot: '^packages/sdk/src/(features/$1/machine|replica|model|protocol)/' },
    },
    {
      name: 'drivers-decide-nothing', severity: 'error',
      from: { path: '^packages/sdk/src/(drivers|features/[^/]+/drivers)/', pathNot: test },
      to: { path: '^packages/', pathNot: '^packages/sdk/src/(drivers|features/[^/]+/drivers|protocol)/' },
    },
    {
      name: 'bindings-stand-on-the-public-side', severity: 'error',
      from: { path: '^packages/sdk/src/(bindings|react|vue|svelte|tanstack)/', pathNot: test },
      to: { path: '^packages/sdk/src/drivers/' },
    },
    {
      name: 'sdk-never-imports-server', severity: 'error',
      from: { path: '^packages/sdk/' }, to: { path: '^packages/(server|examples)/' },
    },
    {
      name: 'server-uses-model-protocol-and-disk-only', severity: 'error',
      from: { path: '^packages/server/', pathNot: `${test}|^packages/server/src/(in-page|app-tests|cli/mirror)/` },
      to: { path: beyondTheServer },
    },
    {
      // `oxbow mirror init` prints the SQL that the backend expects.
      name: 'mirror-command-adds-only-the-mirror', severity: 'error',
      from: { path: '^packages/server/src/cli/mirror/', pathNot: test },
      to: { path: beyondTheServer, pathNot: '^packages/sdk/src/entries/mirror\\.ts$' },
    },
    {
      // It implements an interface of `group()`, on a `Storage`.
      name: 'server-in-a-page-adds-only-types', severity: 'error',
      from: { path: '^packages/server/src/in-page/', pathNot: test },
      to: { path: beyondTheServer, dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'paxos-carries-bytes', severity: 'error',
      from: { path: '^packages/server/src/paxos/', pathNot: test },
      to: { path: '^packages/', pathNot: '^packages/(server/src/paxos/|sdk/src/model/internal\\.ts)' },
    },
    {
      // An engine without Paxos runs the same code.
      name: 'groups-and-clients-know-no-paxos', severity: 'error',
      from: { path: '^packages/server/src/(clients|group)/', pathNot: test },
      to: { path: '^packages/server/src/paxos/' },
    },
    {
      name: 'examples-use-package-entries', severity: 'error',
      from: { path: '^packages/examples/' },
      to: { path: '^packages/(sdk|server)/src/(?!(index|node|entries/[^/]+|in-page/index|app-tests/index|react/use-query|react/use-text|react/index|tanstack/index|inspector/index)\\.ts)' },
    },
    { name: 'pure-has-no-node', severity: 'error', from: { path: pure, pathNot: [test, '/wal/crc32\\.ts$'] }, to: { dependencyTypes: ['core'] } },
    { name: 'sources-never-import-tests', severity: 'error', from: { path: '^packages/', pathNot: test }, to: { path: `^test/|${test}` } },
    // Vite turns an import with `?url` into the address of that file.
    { name: 'resolvable', severity: 'error', from: {}, to: { couldNotResolve: true, pathNot: '\\?url$' } },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    exclude: { path: '(/dist/|/dist-app/|^packages/create-oxbow/(template|minimal)/|^packages/examples/(nextjs|sveltekit)/)' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.test.json' },
    enhancedResolveOptions: { conditionNames: ['oxbow-source', 'import', 'require', 'node', 'default', 'types'], exportsFields: ['exports'] },
  },
};
