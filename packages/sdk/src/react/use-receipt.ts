/** `useReceipt`: the progress of an own update. */
import { useMemo } from 'react';
import type { Receipt } from '../api/receipt.js';
import { NOTHING, storeOf, type Store } from './store.js';
import { useStore } from './use-store.js';

/** The state of a receipt in one render. The receipt itself changes as the update advances. */
export type ReceiptState = Readonly<Pick<Receipt, 'id' | 'stage' | 'outcome'>>;

/**
 * Returns stage and outcome, and renders again when they change. Accepts undefined, so that a form
 * that was not sent yet needs no special case.
 *
 * @example
 * const [sent, setSent] = useState<Receipt>();
 * const state = useReceipt(sent); // sent by onClick={() => setSent(team.mutate.book(args))}
 * if (state?.stage === 'committed' && state.outcome.kind === 'rejected') return <Refused />;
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
