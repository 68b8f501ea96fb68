/** The start of the app with Dexie. */
import { Dexie } from 'dexie';
import { installSteps, rest } from '../large/page.js';
import type { Issue } from '../large/tracker.js';
import { CHILDREN, LISTED, rowsOf, screenOf, SIZES, USER, type Person } from './rows.js';

const database = new Dexie('tables');
database.version(1).stores({
  issue: 'id,modified,number,[assignee+modified],[state+modified]', person: 'id',
  ...Object.fromEntries(CHILDREN.map((name) => [name, 'id,[issue+at]'])),
});
const issues = database.table<Issue>('issue');
const people = database.table<Person>('person');

installSteps({
  async open() {
    const [newest, own] = await Promise.all([
      issues.orderBy('modified').reverse().limit(LISTED).toArray(),
      issues.where('[assignee+modified]').between([USER, 0], [USER, Infinity], true, false).count(),
    ]);
    return screenOf(newest, await Promise.all(newest.map(({ assignee }) => people.get(assignee))), own);
  },
  async sync() {
    for (const name of Object.keys(SIZES)) await database.table(name).bulkPut(rowsOf(name));
  },
  rest,
  close: async () => database.close(),
});
