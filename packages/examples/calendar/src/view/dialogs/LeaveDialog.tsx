/**
 * Warns a user who wants to sign out or switch names while changes are waiting for the server. Each
 * user has its own store in the browser. The waiting changes would stay in the old store and not be
 * sent, and nobody would notice before the meeting. So would changes of others that only this
 * device carries.
 */
import { usePending } from '@oxbow/sdk/react';
import type { Session } from '../../session/session.js';
import { plural } from '../../time/clock.js';
import { Dialog } from '../basics/Dialog.js';
import { useSync } from '../status/hooks.js';
import { isNothingLost, OnlyHere, useCopies } from './OnlyHere.js';

export interface LeaveDialogProps {
  readonly session: Session;
  onLeave(): void;
  onClose(): void;
}

export function LeaveDialog({ session, onLeave, onClose }: LeaveDialogProps) {
  const { decider } = session;
  const me = session.nameOf(session.me);
  const waiting = useSync(session).waiting.length;
  const copies = useCopies(session);
  const isRevoking = usePending(session.own).some(({ name }) => name === 'removeFeed');
  const isSafe = isNothingLost(copies) && !isRevoking;
  const [changes, them] = [plural(waiting, 'change'), waiting === 1 ? 'it' : 'them'];
  return (
    <Dialog
      title="Some changes haven’t been sent yet"
      small
      testId="leave-dialog"
      onClose={onClose}
      onSubmit={onLeave}
    >
      <p>
        {waiting === 0
          ? `The ${decider} has all changes by ${me}.`
          : `The ${decider} does not have ${changes} by ${me} yet. If you leave now, this device ` +
            `sends ${them} only when ${me} opens the calendar here again.`}
      </p>
      {isRevoking && (
        <p className="because" data-testid="still-subscribed">
          An address that you have revoked keeps working until then, so anybody who has it can still
          read the bookings.
        </p>
      )}
      <OnlyHere answer={copies} />
      <footer className="dialog-foot">
        <span className="grow" />
        <button type="submit" className={isSafe ? '' : 'danger'} data-testid="leave">
          {isSafe ? 'Leave' : 'Leave anyway'}
        </button>
        <button type="button" className="primary" data-first onClick={onClose}>
          Stay
        </button>
      </footer>
    </Dialog>
  );
}
