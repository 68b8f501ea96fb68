/**
 * Executes one mutation as the server would, for the tests of the rules that hold in every mode.
 */
import type { ReplicaId, Row, Value } from '../../protocol/index.js';
import { execute, keyText, Tables, type AppDefinition, type Execution } from '../index.js';

export interface Once {
  readonly dev: boolean;
  readonly args?: Value;
  /** The stored rows of the table `item`, whose key is `id`. */
  readonly items?: readonly Row[];
  readonly isBehind?: boolean;
}

/** Runs the app's mutation `run`. */
export function runOnce(app: AppDefinition, { dev, args, items = [], isBehind }: Once): Execution {
  const rows = new Tables(app);
  rows.apply(items.map((row) => ({ table: 'item', key: keyText(row['id']), row })));
  const update = { id: { replica: 'r1' as ReplicaId, seq: 1 }, name: 'run', version: 1, args, at: 1_000 };
  return execute(app, rows, { update, user: 'ann', side: 'server', dev, isBehind });
}

export const MODES = [['development', true], ['production', false]] as const;

/** Matches the result of a mutation that has failed with this error. */
export const failedWith = (code: string): object => ({
  outcome: { kind: 'rejected', code: 'mutation-failed', detail: { code } },
  effects: [],
});
