/**
 * A list of callbacks, such as those that the app passes to `subscribe`. If one throws, the others
 * are still called.
 */
import { errorMessage, OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';

export type Report = (error: OxbowError) => void;

export interface Listeners {
  readonly count: number;
  /**
   * Returns a function that removes `fn` again. It does no harm to call that function twice. If the
   * same `fn` is added twice, it is called twice.
   */
  add(fn: () => void): () => void;
  /**
   * Calls all functions. If one of them adds or removes others, those are not called. If one
   * throws, reports `listener-failed`.
   */
  call(report: Report): void;
}

export function newListeners(): Listeners {
  const added = new Set<{ readonly fn: () => void }>();
  return {
    get count() {
      return added.size;
    },
    add(fn) {
      const one = { fn };
      added.add(one);
      return () => { added.delete(one); };
    },
    call(report) {
      for (const one of [...added]) if (added.has(one)) callOne(one.fn, report);
    },
  };
}

function callOne(fn: () => void, report: Report): void {
  try {
    fn();
  } catch (cause) {
    report(new OxbowError('listener-failed', explain(() => `A subscriber threw: ${errorMessage(cause)}`), { cause }));
  }
}
