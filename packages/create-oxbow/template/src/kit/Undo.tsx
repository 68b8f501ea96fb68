/** Offers to undo the user's last change, whose mutation must have an `inverse`. */
import type { Receipt } from '@oxbow/sdk';
import { useReceipt } from '@oxbow/sdk/react';

export interface Undoable {
  receipt: Receipt;
  text: string;
}

export function Undo({ receipt, text, onUndone }: Undoable & { onUndone: () => void }) {
  const { outcome } = useReceipt(receipt);
  if (outcome.kind !== 'applied') return null;

  function undo() {
    receipt.undo();
    onUndone();
  }

  return (
    <p className="row hint undo">
      <span>{text}</span>
      <button onClick={undo}>Undo</button>
    </p>
  );
}
