/** `useReceipt`: the progress of an own update. */
import { useMemo } from 'react';
import type { Receipt } from '../api/receipt.js';
import { NOTHING, storeOf, type Store } from '../bindings/store.js';
import { useStore } from './use-store.js';

/**
 * A snapshot of a receipt's `id`, `stage` and `outcome` for one render. The receipt itself keeps
 * changing as the update advances.
 */
export type ReceiptState = Readonly<Pick<Receipt, 'id' | 'stage' | 'outcome'>>;

/**
 * Returns an update's stage and outcome, and re-renders the component when they change. You can
 * pass undefined, so a form that has not been submitted yet needs no special case.
 *
 * @example
 * ```tsx
 * const [receipt, setReceipt] = useState<Receipt>();
 * const state = useReceipt(receipt);
 *
 * if (state?.stage === 'committed' && state.outcome.kind === 'rejected') {
 *   return <p>Your booking was rejected.</p>;
 * }
 * return (
 *   <button onClick={() => setReceipt(team.mutate.book(args))}>Book</button>
 * );
 * ```
 */
export function useReceipt(receipt: Receipt): ReceiptState;
export function useReceipt(receipt: Receipt | undefined): ReceiptState | undefined;
export function useReceipt(receipt: Receipt | undefined): ReceiptState | undefined {
  const store = useMemo(
    (): Store<ReceiptState | undefined> => (receipt === undefined ? NOTHING : storeOf(
      () => ({ id: receipt.id, stage: receipt.stage, outcome: receipt.outcome }),
      (fn) => receipt.subscribe(fn),
    )),
    [receipt],
  );
  return useStore(store);
}
