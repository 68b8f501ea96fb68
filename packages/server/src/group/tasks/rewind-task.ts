/**
 * Sets the rows of a space back to a moment of the past (`oxbow space rewind`). The leader writes
 * the difference with ordinary commits. So devices keep their waiting updates, the past stays, and
 * a second rewind takes the first one back.
 */
import {
  ALL, encodeRow, failedRowsOf, formRowOf, isAboutForm, keyValue, modelLimits, OxbowError, PRIMARY,
  sameValue, withoutDroppedSteps, type Effect, type Reader, type Tables,
} from '@oxbow/sdk/internal';
import { isMap } from '../../clients/rights.js';
import type { SpaceActor } from '../../space/actor.js';
import { tablesWithoutIndexes } from '../../space/running/indexed-rows.js';
import { isBehind, migrate } from '../../space/running/migrate.js';
import { givesRights } from '../../space/running/rights-tables.js';
import { uptimeMs } from '../parts/config.js';
import type { TaskSteps, TaskTools } from './file-tasks.js';

export interface RewindCommand {
  readonly atUs: number;
  /** True: only count what would change. */
  readonly isTrial: boolean;
  /** True: also rewind the tables in `access.tables`, which lets removed members back in. */
  readonly withRights?: boolean;
}

export interface Rewound {
  readonly written: number;
  readonly deleted: number;
  /** How many rows that give rights stay, although they differ. Missing from a leader of 0.11. */
  readonly kept?: number;
}

export type RewindAnswer = Rewound | { readonly code: string; readonly message: string };

export const REWIND_MS = 120_000;
/** These tables stay, or finished jobs would run again, and former holders get their locks back. */
const COORDINATION = /^oxbow[A-Z]/;

export const rewindSteps = (command: RewindCommand): TaskSteps<RewindAnswer> =>
  function* (actor, tools) {
    const { atUs, isTrial, withRights = false } = command;
    const { app } = tools.config;
    try {
      if (isMap(actor.space, tools.config)) throw new OxbowError('bad-space', `The cluster keeps its own data in '${actor.space}'.`);
      if (actor.isImporting) throw new OxbowError('space-importing', `'${actor.space}' is being imported.`);
      const past = yield* migrated(yield* pastRows(actor, atUs, tools), actor, tools);
      yield* tools.untilWritable(actor);
      // No update comes between these commits, because they are made in one turn.
      const tables = [...app.shapes.values()]
        .filter(({ name, rewind }) => rewind !== false && !COORDINATION.test(name))
        .map(({ name }) => name);
      const changes = difference(actor.rows, past, tables);
      const effects = changes.filter(({ table }) => withRights || !givesRights(app, table));
      if (!isTrial) {
        for (const piece of pieces(effects, tools.config.limits.liftCharsMax)) {
          tools.add(actor, [actor.commitRewind(piece, tools.now())]);
        }
      }
      const deleted = effects.filter(({ row }) => row === null).length;
      return { written: effects.length - deleted, deleted, kept: changes.length - effects.length };
    } catch (error) {
      if (!(error instanceof OxbowError) || error.code === 'invariant') throw error;
      return { code: error.code, message: error.message };
    }
  };

/** Errors: `history-off`, `history-missing`, `moment-ahead`, `date-wrong`, `server-busy`. */
function* pastRows(
  { space }: SpaceActor, atUs: number, { config: { app }, readPast }: TaskTools,
): Generator<() => boolean, Tables, undefined> {
  const tables = tablesWithoutIndexes();
  let after: string | undefined;
  do {
    const found = yield* readPast({ atUs, after });
    if (typeof found === 'string') {
      const isOfTime = found === 'moment-ahead' || found === 'date-wrong';
      throw isOfTime ? new OxbowError(found, "That moment has not passed by the server's clock.")
        : new OxbowError('server-busy', `The past of '${space}' cannot be read now. Try again.`);
    }
    if (found.kind === 'off') {
      throw new OxbowError('history-off', 'The server keeps no past. Start it with --history, or with `limits.historyMs` of `createServer`. Until then only a backup helps.');
    }
    if (found.kind === 'missing') {
      throw new OxbowError('history-missing', `The server does not have '${space}' as it was then. Give a later moment, or use a backup.`);
    }
    tables.apply(found.rows.filter(({ table }) => app.shapes.has(table) || isAboutForm(table)));
    after = found.next;
  } while (after !== undefined);
  return tables;
}

/** Migrates a copy of the rows, in as many turns as that takes. Errors: `bad-migration`. */
function* migrated(
  rows: Tables, { space, rows: present }: SpaceActor, { config, code }: TaskTools,
): Generator<() => boolean, Reader, undefined> {
  const { app, limits: { liftCharsMax: charsMax, migrationMsPerTurn } } = config;
  const tables = rows.clone();
  const untried = [...failedRowsOf(tables)];
  while (isBehind(app, tables) || untried.length > 0) {
    const untilMs = uptimeMs(config) + migrationMsPerTurn;
    const end = migrate({
      app, code, space, tables, charsMax, untried,
      isTimeUp: () => uptimeMs(config) >= untilMs,
      write: (effects) => tables.apply(effects),
      failed: (error, table, key) => {
        // A row that still waits for a corrected step is not written.
        if (sameValue(tables.row(table, key), present.row(table, key))) return;
        throw new OxbowError(error.code, `A row of that moment cannot be migrated to this version of the app: '${String(keyValue(key))}' in '${table}'. Nothing was changed.`);
      },
    });
    if (end === 'stopped') {
      throw new OxbowError('bad-migration', "Migrating the rows of that moment had to be stopped. The server's log names the table.");
    }
    if (end === 'paused') yield () => true;
  }
  return withoutDroppedSteps(app, { rows, form: formRowOf(present) }, tables);
}

/** The deletions come first, so that the space never has more rows than it had at some time. */
function difference(present: Reader, past: Reader, tables: readonly string[]): Effect[] {
  const effects: Effect[] = [];
  for (const table of tables) {
    for (const { key } of present.scan(table, PRIMARY, ALL, false)) {
      if (past.row(table, key) === undefined) effects.push({ table, key, row: null });
    }
  }
  for (const table of tables) {
    for (const { key, row } of past.scan(table, PRIMARY, ALL, false)) {
      if (!sameValue(row, present.row(table, key))) effects.push({ table, key, row });
    }
  }
  return effects;
}

function* pieces(effects: readonly Effect[], charsMax: number): Generator<readonly Effect[]> {
  let [from, chars] = [0, 0];
  for (const [at, { key, row }] of effects.entries()) {
    chars += row === null ? key.length : encodeRow([key, row]).length;
    // A commit may get more rows, which clear the marks of files.
    const isFull = chars >= charsMax || at - from >= modelLimits.writesMax / 2;
    if (!isFull && at < effects.length - 1) continue;
    yield effects.slice(from, at + 1);
    [from, chars] = [at + 1, 0];
  }
}
