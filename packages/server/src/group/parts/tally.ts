/**
 * Counts events for the server's metrics, and reports the sums at the end of each turn (one round
 * of the server's work). Reporting each event separately would take more time than handling a
 * message.
 */
import type { Counter } from '../../clients/outputs.js';
import type { TransactionMeter } from '../../transactions/surroundings.js';
import type { GroupOutputs } from './outputs.js';

export class Tally {
  readonly #counts = new Map<Counter, number>();

  add(counter: Counter, by = 1): void {
    this.#counts.set(counter, (this.#counts.get(counter) ?? 0) + by);
  }

  transactionMeter(outputs: GroupOutputs): TransactionMeter {
    return {
      committed: (durationMs) => outputs.observe('two_phase_ms', durationMs),
      repeated: () => this.add('two_phase_repeats'),
      gaveUp: () => this.add('two_phase_given_up'),
    };
  }

  report(outputs: GroupOutputs): void {
    for (const [counter, by] of this.#counts) {
      if (by === 0) continue;
      outputs.count(counter, by);
      this.#counts.set(counter, 0);
    }
  }
}
