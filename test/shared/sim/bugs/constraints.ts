/** Planted bugs in the rules of constraints (../constraints/). */
import { CLEAN, FAIR, HOLDS } from '../constraints/checks.js';
import { NO_FALSE_CONFLICT, OWN_REFERENCE, OWN_ROW, OWN_ROW_SHOWN } from '../constraints/tickets.js';
import type { PlantedBug } from './planted-bug.js';

const EXECUTE = 'packages/sdk/src/model/run/execute.ts';
const CONSTRAINTS = 'packages/sdk/src/model/run/constraints.ts';
const SETTLE = '    const settled = settle(run, args, outcome, result);\n';
const UNLESS_REJECTED = "    if (app.constraintsByTable === undefined || settled.kind === 'rejected') return settled;\n";
const CHECK = '    broken = brokenConstraint(run, { ...context, mutation: run.name });\n';
const home = { constraints: 1, servers: 1, programs: 3, browsers: 0, sharing: 1, erasure: 0 };

export const CONSTRAINT_BUGS: readonly PlantedBug[] = [
  {
    name: 'constraints-before-the-last-writes',
    what: 'constraints are checked before `server.after` has written',
    breaks: HOLDS, home,
    file: EXECUTE,
    find: `${SETTLE}${UNLESS_REJECTED}${CHECK}`,
    put: `${CHECK}transaction.enter('writing');\n${SETTLE}${UNLESS_REJECTED}`,
  },
  {
    name: 'merge-escapes-the-constraints',
    what: 'nothing checks what `merge` writes',
    breaks: HOLDS, home,
    file: EXECUTE,
    find: 'if (app.constraintsByTable === undefined || settled',
    put: 'if (merge || app.constraintsByTable === undefined || settled',
  },
  {
    name: 'refused-writes-stay',
    what: 'an alternative commits the writes of the attempt before it',
    breaks: CLEAN, home,
    file: 'packages/sdk/src/model/rows/transaction.ts',
    find: '    this.#writes = undefined;\n',
    put: '',
  },
  {
    name: 'sum-includes-replaced-rows',
    what: 'a sum still includes the old value of a row that the update has changed',
    breaks: FAIR, home,
    file: 'packages/sdk/src/model/rows/totals/total.ts',
    find: 'addInteger(this, sign * value);',
    put: 'addInteger(this, sign > 0 ? value : 0);',
  },
  {
    name: 'answers-outlive-their-attempt',
    what: 'the constraints of an alternative get the totals of the attempt before it',
    breaks: FAIR, home,
    file: 'packages/sdk/src/model/rows/transaction.ts',
    find: '    this.answers = undefined;\n',
    put: '',
  },
  {
    name: 'older-duplicates-are-blamed',
    what: 'a row that is older than a unique index can no longer be edited',
    breaks: FAIR, home,
    file: CONSTRAINTS,
    find: ' || claim === uniqueClaim(index, found.row(key))',
    put: '',
  },
  {
    name: 'other-spaces-escape-the-constraints',
    what: 'the rows that a mutation writes through `tx.in` are checked against its home',
    breaks: HOLDS, home,
    file: CONSTRAINTS,
    find: 'tx: homeTx.in(space), ',
    put: 'tx: homeTx, ',
  },
  {
    name: 'moved-insert-is-not-corrected',
    what: 'the server writes no correction for an insert that has only got another key',
    breaks: OWN_ROW, home,
    file: 'packages/server/src/space/ledger/corrections.ts',
    find: 'made.length === inserts.length && inserts.every((hash) => hasHash(made, hash))',
    put: 'made.length === inserts.length',
    // Otherwise a device would show the misplaced edit before the commits are checked.
    without: { file: 'test/shared/sim/checks/oracle.ts', find: '  checkShownTickets(space, client.name);\n', put: '' },
  },
  {
    name: 'references-name-no-insert',
    what: 'a new row refers to the row that has taken the key of a pending one',
    breaks: OWN_REFERENCE, home,
    file: 'packages/sdk/src/model/run/inserted-rows.ts',
    find: 'meet(of, table, key, true);',
    put: 'void [table, key];',
  },
  {
    name: 'lost-rows-are-not-checked',
    what: 'after a restore, an edit lands on the row that has taken the key of a lost one',
    breaks: OWN_ROW,
    home: {
      ...home,
      faults: { restore: { backupAtMs: 0, restoreAfterMs: 1_500, deaf: 0 }, turmoilMs: 3_000, mutateEveryMs: 60 },
    },
    file: 'packages/server/src/space/shown/lost-rows.ts',
    find: 'if (isNothingLost) return undefined;',
    put: 'return undefined;',
  },
  {
    name: 'rebase-ignores-moved-inserts',
    what: 'a device keeps an edit on the key that its pending insert has lost',
    breaks: OWN_ROW_SHOWN, home,
    file: 'packages/sdk/src/replica/log/missed-rows.ts',
    find: 'return hasHash(made, edit.row);',
    put: 'return true;',
  },
  {
    name: 'stand-ins-do-not-count',
    what: 'the edits of a counter are refused although the next update has made up for its rejected insert',
    breaks: NO_FALSE_CONFLICT, home,
    file: 'packages/server/src/space/ledger/corrections.ts',
    find: ' && !wasMadeByStandIn(edit, rows)',
    put: '',
  },
  {
    name: 'correction-refuses-every-edit',
    what: 'an edit is refused although it has named the key that its insert has got in a rebase',
    breaks: NO_FALSE_CONFLICT, home,
    file: 'packages/server/src/space/ledger/corrections.ts',
    find: '?? made,',
    put: '?? [],',
  },
];
