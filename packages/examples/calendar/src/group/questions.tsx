/** The steps in a group that cannot be undone. Each dialog says what may be lost, and then asks. */
import { useState, type ReactNode } from 'react';
import { codeOf } from '../session/nearby.js';
import { Dialog } from '../view/basics/Dialog.js';
import { useNearby } from '../view/status/hooks.js';
import { listed } from '../view/basics/names.js';
import { isNothingLost, OnlyHere, useCopies } from '../view/dialogs/OnlyHere.js';
import { Foot } from './Foot.js';
import { clear } from './open.js';
import type { PanelProps } from './panels.js';
import { useAction } from './useAction.js';

interface QuestionProps {
  readonly title: string;
  readonly testId: string;
  /** The label of the button. Undefined: this device cannot do it now. */
  readonly yes: string | undefined;
  readonly children: ReactNode;
  act(): Promise<void>;
  onClose(): void;
}

function Question({ title, testId, yes, children, act, onClose }: QuestionProps) {
  const action = useAction();
  const submit = (): void => action.run(() => act().then(onClose));
  return (
    <Dialog {...{ title, testId, onClose }} small onSubmit={submit}>
      {children}
      <Foot action={action}>
        {yes !== undefined && (
          <button type="submit" className="danger" disabled={action.isBusy} data-testid="group-confirm">{yes}</button>
        )}
        <button type="button" className="primary" onClick={onClose} data-first>Not now</button>
      </Foot>
    </Dialog>
  );
}

export function TakeOverDialog({ session, group, state, onClose }: PanelProps) {
  const nearby = useNearby(session);
  const absent = state.members.map(({ user }) => user)
    .filter((user) => ![session.me, state.primary, ...nearby].includes(user));
  // The user may accept a loss only after reading about it.
  const [isBehind, beBehind] = useState(false);
  const act = (): Promise<void> => group.takeOver({ force: isBehind }).catch((error: unknown) => {
    if (codeOf(error) === 'deputy-behind') beBehind(true);
    throw error;
  });
  const yes = isBehind ? 'Step in anyway' : 'Step in';
  return (
    <Question title="Confirm bookings on this device?" testId="take-over-dialog" {...{ yes, act, onClose }}>
      <p>
        Do this if {state.primary}’s device is lost or out of reach. It stops confirming when
        it connects again. Bookings that it has confirmed and that no connected device has are taken
        back, and their owners are told.
      </p>
      {absent.length > 0 && (
        <p className="because">
          If you can, connect with {listed(absent)} first. They may have newer bookings.
        </p>
      )}
    </Question>
  );
}

export function SplitDialog({ group, state, onClose }: PanelProps) {
  const isPrimary = state.role === 'primary';
  const owners = listed([state.primary ?? '', ...state.split.map(({ primary }) => primary)]);
  return (
    <Question title="Choose one device" testId="split-dialog" yes={isPrimary ? 'Keep this device' : undefined} act={() => group.endSplit()} onClose={onClose}>
      <p>
        The devices of {owners} have each confirmed bookings while they were apart. Agree on which
        one to keep. The other will follow it as soon as the two are connected.
      </p>
      <p className="because">
        Bookings that only the other device confirmed are undone. Their owners can book them
        again with one click.
      </p>
      {!isPrimary && <p>To keep this side, {state.primary} must press “Choose one device”.</p>}
    </Question>
  );
}

export function RemoveDialog({ group, user, open }: PanelProps & { readonly user: string }) {
  return (
    <Question title={`Remove ${user}?`} testId="remove-dialog" yes="Remove" act={() => group.remove(user)} onClose={() => open('members')}>
      <p>
        {user} will no longer be able to receive or make bookings, but keeps the data that is
        already on their devices. Their bookings stay in the calendar.
      </p>
    </Question>
  );
}

export function ClearDialog({ title, session, state, onClose }: PanelProps) {
  const copies = useCopies(session);
  const isPrimary = state.role === 'primary';
  const label = isNothingLost(copies) && !isPrimary ? 'Delete' : 'Delete anyway';
  const act = async (): Promise<void> => {
    await clear(session, session.space);
    location.assign('?group');
  };
  return (
    <Question title={`Delete ${title} from this device?`} testId="clear-dialog" yes={copies === 'asking' ? undefined : label} act={act} onClose={onClose}>
      <p>The other devices keep the calendar. To come back, you need a new invitation.</p>
      <OnlyHere answer={copies} />
      {isPrimary && (
        <p className="because">
          This device confirms the bookings. Those that no other device has yet are lost.{' '}
          {state.deputy === undefined
            ? 'Nobody can step in, so no booking can ever become final again.'
            : `${state.deputy} must step in afterwards.`}
        </p>
      )}
    </Question>
  );
}
