/** The start of the app with Dexie. */
import { Dexie } from 'dexie';
import { installSteps, rest } from '../large/page.js';
import type { Issue } from '../large/tracker.js';
import { CHILDREN, laterRows, LISTED_ISSUES, LISTED_NOTICES, rowsOf, screenOf, SIZES, USER, type Notice } from './rows.js';

const database = new Dexie('tables');
database.version(1).stores({
  issue: 'id,modified,number,[assignee+modified],[state+modified]', notice: 'id,[user+at]',
  ...Object.fromEntries(CHILDREN.map((name) => [name, 'id,[issue+at]'])),
});
const issues = database.table<Issue>('issue');
const notices = database.table<Notice>('notice');

installSteps({
  async open() {
    const own = notices.where('[user+at]').between([USER, Dexie.minKey], [USER, Dexie.maxKey]);
    return screenOf(...await Promise.all([
      issues.orderBy('modified').reverse().limit(LISTED_ISSUES).toArray(),
      own.reverse().limit(LISTED_NOTICES).toArray(),
    ]));
  },
  async sync() {
    for (const name of Object.keys(SIZES)) await database.table(name).bulkPut(rowsOf(name));
  },
  async catchUp() {
    for (const [name, rows] of laterRows()) await database.table(name).bulkPut(rows);
  },
  rest,
  close: async () => database.close(),
});
