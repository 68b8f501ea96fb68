/**
 * The rules that every `Database` must keep. Tests run them against PostgreSQL and against the
 * database of the simulation, and `oxbow engine check` runs them against that of an operator.
 */
import { errorMessage } from '@oxbow/sdk/internal';
import { fenceLaws } from './fences.js';
import { raceLaws } from './races.js';
import { spaceLaws } from './spaces.js';
import { Trial, type Law, type Nodes } from './trial.js';

export const databaseLaws: Readonly<Record<string, Law>> = {
  ...fenceLaws, ...spaceLaws, ...raceLaws,
};

export interface Verdict {
  readonly law: string;
  /** Undefined: the law holds. */
  readonly failure: string | undefined;
}

/** `nodes` must share a new database that nobody else uses. */
export async function* tryLaws(nodes: Nodes, laws = databaseLaws): AsyncGenerator<Verdict> {
  for (const [at, [law, run]] of Object.entries(laws).entries()) {
    const failure = await Trial.begin(nodes, at + 1).then(run).then(() => undefined, errorMessage);
    yield { law, failure };
  }
}
