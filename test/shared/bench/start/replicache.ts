/** The start of the app with Replicache. As in large/, each index has a field of its own. */
import { Replicache, type PatchOperation } from 'replicache';
import { installSteps, rest } from '../large/page.js';
import { CHILDREN, laterRows, LISTED_ISSUES, LISTED_NOTICES, rowsOf, screenOf, SIZES, USER, type AppRow, type Listed } from './rows.js';

let replica: Replicache<Record<string, never>>;
let patch: PatchOperation[] = [];

function valueOf(row: AppRow) {
  if ('user' in row) return { ...row, at: row.at.getTime(), byUser: row.user + String(9e12 - row.at.getTime()) };
  const created = String(row.created);
  if ('issue' in row) return { ...row, created, byIssue: row.issue + row.at };
  const byAge = String(9e12 - row.modified);
  return { ...row, created, byAge, byNumber: String(1e6 + row.number), byAssignee: row.assignee + byAge, byState: row.state + byAge };
}

const indexes = Object.fromEntries([
  ...['byAge', 'byNumber', 'byAssignee', 'byState'].map((name) => [name, { prefix: 'issue/', jsonPointer: `/${name}` }]),
  ['byUser', { prefix: 'notice/', jsonPointer: '/byUser' }],
  ...CHILDREN.map((name) => [name, { prefix: `${name}/`, jsonPointer: '/byIssue' }]),
]);

async function pull(tables: readonly [name: string, rows: AppRow[]][]): Promise<void> {
  patch = tables.flatMap(([name, rows]) =>
    rows.map((row): PatchOperation => ({ op: 'put', key: `${name}/${row.id}`, value: valueOf(row) })));
  while (patch.length > 0) await replica.pull({ now: true });
}

installSteps({
  open() {
    replica = new Replicache({
      name: 'tables', mutators: {}, indexes, logLevel: 'error', pullInterval: null, pushDelay: 60_000,
      async puller({ cookie }) {
        const response = { cookie: Number(cookie) + Math.sign(patch.length), lastMutationIDChanges: {}, patch: patch.splice(0) };
        return { response, httpRequestInfo: { httpStatusCode: 200, errorMessage: '' } };
      },
      pusher: () => Promise.reject(new Error('offline')),
    });
    return replica.query(async (tx) => screenOf(...await Promise.all([
      tx.scan<Listed>({ indexName: 'byAge', limit: LISTED_ISSUES }).values().toArray(),
      tx.scan<Listed>({ indexName: 'byUser', prefix: USER, limit: LISTED_NOTICES }).values().toArray(),
    ])));
  },
  sync: () => pull(Object.keys(SIZES).map((name) => [name, rowsOf(name)])),
  catchUp: () => pull(laterRows()),
  rest,
  close: () => replica.close(),
});
