/** The tracker with Dexie, which leaves rows and indexes in IndexedDB. */
import { Dexie } from 'dexie';
import { fetchChunk, install, type Chunk } from './page.js';
import type { Comment, Issue } from './tracker.js';

const database = new Dexie('tracker');
database.version(1).stores({ issue: 'id,modified,number,[assignee+modified],[state+modified]', comment: 'id,[issue+at]' });
const issues = database.table<Issue>('issue');
const comments = database.table<Comment>('comment');
const commentsOf = (id: string) => comments.where('[issue+at]').between([id, 0], [id, Infinity], true, false);
const withDate = <R extends Issue | Comment>(row: R): R => ({ ...row, created: new Date(row.created) });

async function store(chunk: Chunk): Promise<void> {
  await issues.bulkPut(chunk.issues.map(withDate));
  await comments.bulkPut(chunk.comments.map(withDate));
}

install({
  open: async () => void await database.open(),
  async sync() {
    for (let n = 0; ; n++) {
      const chunk = await fetchChunk(n);
      await store(chunk);
      if (chunk.isLast) return;
    }
  },
  catchUp: async () => store(await fetchChunk('later')),
  newest: (count) => issues.orderBy('modified').reverse().limit(count).toArray(),
  thread: async (id) => [await issues.get(id), ...await commentsOf(id).toArray()],
  commentCounts: (ids) => database.transaction('r', comments, () => Promise.all(ids.map((id) => commentsOf(id).count()))),
  close: async () => database.close(),
});
