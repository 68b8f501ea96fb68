/** Begins a new history after a loss of commits that the nodes cannot notice by themselves. */
import { v7 as datedId } from 'uuid';
import { withRecovery, type RecoveryMode } from '../../../space/ledger/history-ids.js';
import type { Lineage, Meta } from '../database.js';
import { ask } from '../laws/trial.js';
import { Connection } from '../sql/connection.js';
import { mustBeReady } from '../sql/schema.js';
import { SqlDatabase } from '../sql/sql-database.js';
import type { DatabaseUrl } from '../sql/url.js';

/** Returns the id of the history. Running nodes begin new terms. Errors: `database-…`. */
export async function beginNewHistory(url: DatabaseUrl, mode?: RecoveryMode): Promise<string> {
  // Opening would create a misspelt schema, and the operator would believe that all is well.
  await Connection.using(url, (connection) => mustBeReady(connection, url.schema));
  const database = await SqlDatabase.open(url);
  try {
    let history: string | undefined;
    // `endTerms` does nothing if a node has ended all terms in between.
    for (;;) {
      const { meta, present } =
        await ask<{ meta: Meta; present: Lineage }>((done) => database.meta(done));
      if (meta.history === history) return history;
      history = withRecovery(datedId(), mode, meta.history);
      const next = { ...meta, history, lineage: present };
      await ask((done) => database.endTerms(next, done));
    }
  } finally {
    await new Promise<void>((done) => database.close(done));
  }
}
