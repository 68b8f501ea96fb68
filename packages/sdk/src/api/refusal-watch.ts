/**
 * Ends waits that can no longer succeed because of a refusal by the server. Most refusals pass, so
 * the waits continue. But a server that accepts no more replicas (`too-many-replicas`) does not
 * change its mind while a short program runs, and the program would hang.
 */
import { OxbowError } from '../protocol/index.js';
import type { Stall } from '../replica/primitives/stall.js';

/**
 * Calls `refuse` when the server refuses this replica for good. The returned function stops this.
 */
export type OnRefused = (refuse: (error: OxbowError) => void) => () => void;

export interface Refusing {
  refusal(): Stall | undefined;
  /** Calls `fn` when the refusal may have changed. The returned function stops this. */
  onChange(fn: () => void): () => void;
}

/**
 * Creates an `OnRefused` for one space. All calls that wait in this space share one subscription.
 */
export function refusalWatch({ refusal, onChange }: Refusing): OnRefused {
  const waiting = new Set<(error: OxbowError) => void>();
  let stop: (() => void) | undefined;
  const look = (): void => {
    const { code, message } = refusal() ?? {};
    if (code !== 'too-many-replicas') return;
    for (const refuse of [...waiting]) refuse(new OxbowError(code, message ?? code));
  };
  return (refuse) => {
    stop ??= onChange(look);
    waiting.add(refuse);
    look();
    return () => {
      waiting.delete(refuse);
      if (waiting.size > 0) return;
      stop?.();
      stop = undefined;
    };
  };
}
