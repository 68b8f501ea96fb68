/**
 * Warns a user who wants to sign out or switch names while changes are waiting for the server. Each
 * user has its own store in the browser. The waiting changes would stay in the old store and not be
 * sent, and nobody would notice before the meeting. So would changes of others that only this
 * device carries. If nothing waits, the dialog asks the server to confirm that and signs out. If
 * the server can't, the user chooses whether signing out deletes the store.
 */
import { usePending } from '@oxbow/sdk/react';
import { useEffect, useEffectEvent, useMemo, useState } from 'react';
import type { Leaving } from '../../session/account.js';
import { isDeletable, isKeptForRefusals, mayDeleteOnlyCopy } from '../../session/copies.js';
import type { Session } from '../../session/session.js';
import { plural } from '../../time/clock.js';
import { Dialog } from '../basics/Dialog.js';
import { useStore } from '../basics/useStore.js';
import { useSync } from '../status/hooks.js';
import { isNothingLost, OnlyHere, useCopies } from './OnlyHere.js';

export interface LeaveDialogProps {
  readonly session: Session;
  onLeave(how?: Leaving): void;
  onClose(): void;
}

export function LeaveDialog(props: LeaveDialogProps) {
  const { session, onLeave } = props;
  // A user who is reading a warning isn't signed out just because their last change has been sent.
  const [hasDecided, setDecided] = useState(() => isDeletable(session));
  const Question = useStore(useMemo(() => ({
    get: () => questionFor(session, hasDecided),
    subscribe: (fn: () => void) => session.replica.health.subscribe(fn),
  }), [session, hasDecided]));
  const leaveOrAskServer = (): void => (isDeletable(session) ? setDecided(true) : onLeave());
  return <Question {...props} onLeave={Question === Unsent ? leaveOrAskServer : onLeave} />;
}

function questionFor(session: Session, hasDecided: boolean) {
  if (hasDecided && isDeletable(session)) return AskServer;
  return isKeptForRefusals(session) ? Refused : Unsent;
}

function AskServer(props: LeaveDialogProps) {
  const { session, onLeave, onClose } = props;
  const [isInDoubt, setInDoubt] = useState(false);
  const leave = useEffectEvent(() => onLeave({ discard: true }));
  useEffect(() => {
    let isOutdated = false;
    void mayDeleteOnlyCopy(session).then((mayDelete) => {
      if (isOutdated) return;
      if (mayDelete) setInDoubt(true);
      else leave();
    });
    return () => {
      isOutdated = true;
    };
  }, [session]);
  if (isInDoubt) return <KeepOrDelete {...props} />;
  return (
    <Dialog title="Signing out…" small testId="leave-check" onClose={onClose} onSubmit={onClose}>
      <p>Checking that the server has all your work.</p>
      <footer className="dialog-foot">
        <span className="grow" />
        <button type="button" className="primary" data-first onClick={onClose}>
          Stay
        </button>
      </footer>
    </Dialog>
  );
}

function Refused({ onLeave, onClose }: LeaveDialogProps) {
  return (
    <Dialog
      title="Some changes were refused"
      small
      testId="leave-dialog"
      onClose={onClose}
      onSubmit={onLeave}
    >
      <p>
        Your notifications may have the only copy of what you wrote, so the calendar will stay in
        this browser. If other people use this computer, dismiss them before you sign out.
      </p>
      <footer className="dialog-foot">
        <span className="grow" />
        <button type="submit" data-testid="leave">Keep and sign out</button>
        <button type="button" className="primary" data-first onClick={onClose}>
          Stay
        </button>
      </footer>
    </Dialog>
  );
}

function KeepOrDelete({ onLeave, onClose }: LeaveDialogProps) {
  return (
    <Dialog
      title="This device may have the only copy"
      testId="leave-dialog"
      onClose={onClose}
      onSubmit={onLeave}
    >
      <p>
        The server can’t confirm right now that it has all your work. If it was restored from a
        backup, your latest changes may be only on this device, and deleting them here loses them
        for good.
      </p>
      <p>
        If you keep the calendar in this browser, they are sent when you sign in here again. Delete
        it if other people use this computer and must not see it.
      </p>
      <footer className="dialog-foot">
        <span className="grow" />
        <button
          type="button"
          className="danger"
          data-testid="leave-and-delete"
          onClick={() => onLeave({ discard: true })}
        >
          Delete and sign out
        </button>
        <button type="submit" data-testid="leave">Keep and sign out</button>
        <button type="button" className="primary" data-first onClick={onClose}>
          Stay
        </button>
      </footer>
    </Dialog>
  );
}

function Unsent({ session, onLeave, onClose }: LeaveDialogProps) {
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
