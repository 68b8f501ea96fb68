/**
 * Writes the rows and ledgers of all spaces of a primary as a file for `oxbow space import`
 * (space/import/export-lines.ts). The file has no keys and no members.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import {
  COVERAGE_KEY, errorMessage, OUTCOME_TABLE, OxbowError, PARTNER_TABLE, Tables, type AppDefinition,
  type SpaceId,
} from '@oxbow/sdk/internal';
import { nodeLimits } from '../../clients/limits.js';
import { canonical, EXPORT_FORMAT, GROUP_EXPORT } from '../../space/import/export-lines.js';
import { rowLine } from '../../space/import/row-line.js';
import { Ledger } from '../../space/ledger/ledger.js';
import { Outcomes } from '../../space/ledger/outcomes.js';
import type { StoredSpace } from '../../space/store/state-store.js';
import type { Done, PageStore } from './page-store.js';
import { utf8 } from './utf8.js';

export interface ExportParts {
  readonly app: AppDefinition;
  /** No server may run on it, or the spaces would be of different moments. */
  readonly store: PageStore;
  /** Default: all. */
  readonly spaces?: readonly SpaceId[];
}

/** Returns the text of the file. Errors: those of `PageStore.load`. */
export function exportGroup(parts: ExportParts, done: Done<string>): void {
  const { app, store, spaces = store.spaces } = parts;
  const hash = sha256.create();
  let text = '';
  const write = (line: string): void => {
    hash.update(utf8.encode(canonical(line)));
    // Programs that save the file in another encoding leave ASCII as it is.
    text += `${line.replace(/[^ -~]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)}\n`;
  };
  const from = (at: number): void => {
    const space = spaces[at];
    if (space === undefined) {
      return done({ ok: true, value: `${text}${JSON.stringify({ end: bytesToHex(hash.digest()) })}\n` });
    }
    store.load(space, (stored, error) => {
      if (error !== undefined) return done({ ok: false, error: withCode(error) });
      if (stored !== undefined) for (const line of linesOf(space, stored, app)) write(line);
      from(at + 1);
    });
  };
  write(JSON.stringify({ oxbow: GROUP_EXPORT, format: EXPORT_FORMAT, app: app.name }));
  from(0);
}

function* linesOf(space: SpaceId, stored: StoredSpace, app: AppDefinition): Generator<string> {
  const { head: { csn }, rows, ledger, entries } = stored;
  // The commits stay behind. So the outcomes that their authors may not know become rows.
  const tables = new Tables(app);
  tables.apply(rows.filter(({ table }) => table === OUTCOME_TABLE));
  const owners = new Ledger(ledger, nodeLimits);
  const outcomes = new Outcomes({
    tables, entries, csn, bounds: nodeLimits,
    isAnothers: (replica, user) => owners.isAnothers(replica, user),
  });
  while (!outcomes.isWritten) tables.apply(outcomes.take(csn));

  yield JSON.stringify({ space, outcomesSince: outcomes.since });
  for (const { table, key, row } of rows) {
    if (table !== OUTCOME_TABLE && table !== PARTNER_TABLE) yield rowLine(table, row, key);
  }
  for (const [key, row] of tables.rows(OUTCOME_TABLE)) {
    if (key !== COVERAGE_KEY) yield rowLine(OUTCOME_TABLE, row, key);
  }
  for (const line of ledger) yield JSON.stringify(line);
}

const withCode = (error: Error): OxbowError => (error instanceof OxbowError
  ? error : new OxbowError('invariant', errorMessage(error), { cause: error }));
