/** Tells the user about changes that a server has lost because it was restored from a backup. */
import type { Conflict, FinalOutcome, UnfinishedSpace } from '@oxbow/sdk';
import type { ReactNode } from 'react';
import { countOf, Notice } from './Notice.tsx';

interface Change {
  retry(): unknown;
  dismiss(): void;
}

/** The changes must be in their old order, because later ones build on earlier ones. */
export function retryAll(changes: readonly Change[]): void {
  try {
    for (const change of changes) change.retry();
  } catch (error) {
    alert(`That did not work, but your change is kept. (${error})`);
  }
}

export function RolledBack({ changes }: { changes: readonly Change[] }) {
  if (changes.length === 0) return null;
  const count = countOf(changes.length, 'change');

  function discard() {
    if (!confirm(`Permanently discard ${count}?`)) return;
    for (const change of changes) change.dismiss();
  }

  return (
    <p role="alert" className="wrapping">
      <span>The server was restored from a backup and has lost {count} of yours.</span>
      <button onClick={() => retryAll(changes)}>Send again</button>
      <button onClick={discard}>Discard</button>
    </p>
  );
}

export const cameBackChanged = ({ changed }: Pick<Conflict, 'changed'>) =>
  changed === 'result' || changed === 'order';

/** These changes have taken effect, but ran on other rows than they did the first time. */
export function CameBack(props: { changes: readonly Change[]; children: ReactNode }) {
  const { changes, children } = props;
  if (changes.length === 0) return null;
  return (
    <div role="alert" className="wrapping">
      <span>
        The server was restored from a backup, and has saved {countOf(changes.length, 'change')} of
        yours again. The result may be different now, so please check it.
      </span>
      <button onClick={() => changes.forEach((change) => change.dismiss())}>OK</button>
      {children}
    </div>
  );
}

export const isUncertain = (outcome: FinalOutcome) =>
  outcome.kind === 'unknown' || (outcome.kind === 'rejected' && outcome.code === 'maybe-applied');

/** These changes may be there, so sending them again could apply them twice. */
export function Uncertain({ changes }: { changes: readonly Change[] }) {
  if (changes.length === 0) return null;
  return (
    <Notice onClick={() => changes.forEach((change) => change.dismiss())}>
      The server cannot confirm {countOf(changes.length, 'change')} of yours. Please check your
      recent work.
    </Notice>
  );
}

export const isRecovering = ({ stalled }: UnfinishedSpace) => stalled?.code === 'recovery-waits';

export function Recovering({ spaces }: { spaces: readonly UnfinishedSpace[] }) {
  const count = spaces.reduce((sum, { pending }) => sum + pending, 0);
  if (count === 0) return null;
  return (
    <p role="alert">
      The server is getting lost work back. This device keeps {countOf(count, 'change')} of yours
      until earlier work of your teammates has arrived.
    </p>
  );
}
