/**
 * The tracker with Replicache. Its indexes take one string and are read only forwards, so each row
 * gets a field for each index. It has no dates, so those stay strings.
 */
import { Replicache, type PatchOperation, type ReadTransaction } from 'replicache';
import { fetchChunk, install, type Chunk } from './page.js';
import type { Comment, Issue } from './tracker.js';

/** Replicache stores the changed parts of its indexes after a pull, so small pulls cost more. */
const ROWS_PER_PULL = 20_000;

let replica: Replicache<Record<string, never>>;
let isLoading = false;
let later: PatchOperation[] = [];

const patchOf = ({ issues, comments }: Chunk): PatchOperation[] => [
  ...issues.map((issue): PatchOperation => {
    const byAge = String(9e12 - issue.modified);
    const keys = { byAge, byNumber: String(1e6 + issue.number), byAssignee: issue.assignee + byAge, byState: issue.state + byAge };
    return { op: 'put', key: `issue/${issue.id}`, value: { ...issue, ...keys, created: String(issue.created) } };
  }),
  ...comments.map((comment): PatchOperation =>
    ({ op: 'put', key: `comment/${comment.id}`, value: { ...comment, created: String(comment.created), byIssue: comment.issue + comment.at } })),
];

const indexes = Object.fromEntries(['byAge', 'byNumber', 'byAssignee', 'byState', 'byIssue'].map((name) =>
  [name, { prefix: name === 'byIssue' ? 'comment/' : 'issue/', jsonPointer: `/${name}` }]));

const commentsOf = (tx: ReadTransaction, id: string): Promise<Comment[]> =>
  tx.scan<Comment>({ indexName: 'byIssue', prefix: id }).values().toArray();

install({
  async open() {
    replica = new Replicache({
      name: 'tracker', mutators: {}, indexes, logLevel: 'error', pullInterval: null, pushDelay: 60_000,
      async puller({ cookie }) {
        let next = Number(cookie);
        const patch = later.splice(0);
        if (patch.length > 0) next++;
        while (isLoading && patch.length < ROWS_PER_PULL) {
          const chunk = await fetchChunk(next++);
          patch.push(...patchOf(chunk));
          isLoading = !chunk.isLast;
        }
        const response = { cookie: next, lastMutationIDChanges: {}, patch };
        return { response, httpRequestInfo: { httpStatusCode: 200, errorMessage: '' } };
      },
      pusher: () => Promise.reject(new Error('offline')),
    });
    await replica.query((tx) => tx.has('ready'));
  },
  async sync() {
    isLoading = true;
    while (isLoading) await replica.pull({ now: true });
  },
  async catchUp() {
    later = patchOf(await fetchChunk('later'));
    while (later.length > 0) await replica.pull({ now: true });
  },
  newest: (limit) => replica.query((tx) => tx.scan<Issue>({ indexName: 'byAge', limit }).values().toArray()),
  thread: (id) => replica.query(async (tx) => [await tx.get<Issue>(`issue/${id}`), ...await commentsOf(tx, id)] as const),
  commentCounts: (ids) => replica.query((tx) => Promise.all(ids.map(async (id) => (await commentsOf(tx, id)).length))),
  close: () => replica.close(),
});
