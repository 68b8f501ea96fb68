/** The end of a dialog whose buttons start an action that takes time and may fail. */
import type { ReactNode } from 'react';
import type { Action } from './useAction.js';

export function Foot(
  { action, children }: { readonly action: Action; readonly children: ReactNode },
) {
  return (
    <footer className="dialog-foot" aria-busy={action.isBusy}>
      <p role="alert" className="problem" data-testid="group-problem">{action.problem}</p>
      <span className="grow hint" role="status">{action.isBusy && 'One moment…'}</span>
      {children}
    </footer>
  );
}
