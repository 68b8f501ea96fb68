/** Runs a call without making an update of it. Only features use this, so pages may not load it. */
import type { AppDefinition, Execution, Reader } from '../../model/index.js';
import { mustBeDeterministic } from '../../model/run/first-run.js';
import type { LogEntry } from '../log/log.js';
import type { SpaceState } from './state.js';
import { checkedEntry, type Call } from './writing.js';

/** By default, it runs on the rows that the user sees. Errors: those of `mutate`. */
export function runOnTrial<A extends AppDefinition>(
  state: SpaceState<A>, call: Call, rows: Reader = state.layers.overlay.top,
): { readonly entry: LogEntry; readonly execution: Execution } {
  const { runner, layers } = state;
  return mustBeDeterministic(runner, call.name, () => {
    const entry = checkedEntry(state, call);
    return { entry, execution: runner.run(entry, rows, layers.neighbours?.onTop(layers)) };
  });
}
