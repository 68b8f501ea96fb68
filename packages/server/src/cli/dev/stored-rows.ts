/**
 * Checks that the rows in a data folder fit a changed app, before a server opens them. A server
 * would serve rows that contradict their types, and would commit what a half-written step returns.
 */
import { join } from 'node:path';
import { OxbowError, type AppDefinition } from '@oxbow/sdk/internal';
import { withStoppedStore } from '../../backup/backup-data.js';
import { recordsIn } from '../../backup/state-records.js';
import { mustBelongTo } from '../../drivers/disk/app-note.js';
import { hasState } from '../../store/lmdb/lmdb-environment.js';
import { StoredRows, tryRow, type StoredRow } from '../check/row-trial.js';

const CODES = { newer: 'app-older', step: 'bad-migration', key: 'rows-outdated', schema: 'rows-outdated' };

/** Errors: `rows-outdated`, `app-older`, `bad-migration`, and those of opening the folder. */
export async function mustFitRows(app: AppDefinition, data: string): Promise<void> {
  if (!hasState(join(data, 'state'))) return;
  await withStoppedStore(data, async ({ snapshot }) => {
    mustBelongTo(app.name, data);
    const state = await snapshot();
    const rows = new StoredRows();
    try {
      for (const kind of ['space', 'row'] as const) {
        for await (const records of recordsIn(state).records(kind)) {
          for (const stored of rows.among(records)) mustFit(app, stored, data);
        }
      }
    } finally {
      state.close();
    }
  });
}

function mustFit(app: AppDefinition, stored: StoredRow, data: string): void {
  const shape = app.shapes.get(stored.table);
  const trial = shape && tryRow(app, shape, stored, app.version + 1);
  if (trial === undefined || trial.kind === 'fits') return;
  const place = trial.kind === 'newer' ? '' : `in a row of '${stored.table}', `;
  throw new OxbowError(
    CODES[trial.kind],
    `The rows of the space '${stored.space}' do not fit the app: ${place}${trial.problem}. ` +
      `${trial.cure} Or delete '${data}' to begin without data.`,
  );
}
