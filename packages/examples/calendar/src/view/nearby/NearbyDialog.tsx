/**
 * Connects two devices that are next to each other, without a server. One of them reads the code of
 * the other one, and then shows an answer, which the other one reads.
 */
import { useCallback, useEffect, useState } from 'react';
import { isAnswer, type Exchange, type HandOver, type Said } from '../../session/nearby.js';
import { Dialog } from '../basics/Dialog.js';
import { HandOverStep } from './HandOverStep.js';
import { Icon } from '../basics/icons.js';
import { listed } from '../basics/names.js';
import { linkWith, pageFor, spaceIn, textIn } from './nearby-link.js';
import { NearbyCode } from './NearbyCode.js';
import { Scanner } from './Scanner.js';
import { useStore } from '../basics/useStore.js';

/** The texts of the dialog. A calendar without a server also invites people with it. */
export interface Wording {
  readonly title: string;
  /** The steps before the last one, which is always the same. */
  readonly steps: readonly string[];
  /** True if this device has no code of its own before it has read one. */
  readonly onlyAnswers?: boolean;
  /** `names`: the people with whom this device has just connected. */
  met(names: string): string;
}

const CONNECTING: Wording = {
  title: 'Connect a device nearby',
  steps: [
    'Open “Connect a device nearby” on both devices.',
    'Scan one device’s code with the other device, which then shows an answer code.',
  ],
  met: (names) => `Connected with ${names}. You can see each other’s bookings even without the server.`,
};

export interface NearbyDialogProps {
  readonly nearby: Exchange;
  readonly wording?: Wording;
  readonly space: string;
  /** What this device has read from the other one, if that has opened the calendar. */
  readonly scanned: string | undefined;
  onClose(): void;
}

export function NearbyDialog(props: NearbyDialogProps) {
  const { nearby, wording = CONNECTING, space, scanned, onClose } = props;
  const people = useStore(nearby.people);
  const handOver = useStore(nearby.handOver);
  const [known] = useState(people);
  const [shown, show] = useState<Said>();
  const [entered, enter] = useState('');
  const [problem, say] = useState<string>();
  /** An invitation to another calendar, and its link on this site. */
  const [elsewhere, offer] = useState<{ readonly space: string; readonly link: string }>();
  const [isBusy, beBusy] = useState(false);
  const [hasConnected, beConnected] = useState(false);
  const strangers = people.filter((name) => !known.includes(name));
  // The name of a device whose page was loaded anew may never have left the list.
  const met = hasConnected && strangers.length === 0 ? people : strangers;
  const take = useCallback(async (text: string): Promise<void> => {
    say(undefined);
    beBusy(true);
    const next = await nearby.enter(text);
    beBusy(false);
    if (next !== undefined && 'problem' in next) {
      if (next.invitation !== undefined) show(next.invitation);
      return say(next.problem);
    }
    enter('');
    if (next === undefined) beConnected(true);
    else show(next);
  }, [nearby]);
  useEffect(() => {
    void (scanned === undefined ? nearby.invite().then(show) : take(scanned));
  }, [nearby, scanned, take]);
  const own = shown !== undefined && 'text' in shown ? shown.text : undefined;
  const hasAnswered = own !== undefined && isAnswer(own);
  const tell = (next: string | undefined): void => {
    say(next);
    offer(undefined);
  };
  const read = (link: string): void => {
    const text = textIn(link);
    const named = spaceIn(link) ?? space;
    tell(undefined);
    if (text === own) say('That is this device’s own link. Paste it on the other one.');
    else if (named === space || isAnswer(text)) void take(text);
    else offer({ space: named, link: linkWith(text, named, pageFor(link, location.href)) });
  };
  // Without the internet, Chrome has an address only for pages that may use the camera.
  const inviteAgain = (): void => {
    if (shown !== undefined && 'problem' in shown) void nearby.invite().then(show);
  };
  const nextLabel = isBusy ? 'Connecting…' : 'Next';
  const submit = (): void => {
    if (met.length > 0) onClose();
    else if (!isBusy) read(entered);
  };
  // A hand-over that had ended before the dialog was opened must not hide the code.
  const [past, pass] = useState(handOver && hasEnded(handOver) ? handOver : undefined);
  if (handOver !== undefined && handOver !== past) {
    const inviteOther = (): void => {
      pass(handOver);
      void nearby.invite().then(show);
    };
    return (
      <Dialog title={wording.title} testId="nearby-dialog" onClose={onClose} onSubmit={onClose}>
        <HandOverStep nearby={nearby} handOver={handOver} onOther={inviteOther} onClose={onClose} />
      </Dialog>
    );
  }
  return (
    <Dialog title={wording.title} testId="nearby-dialog" onClose={onClose} onSubmit={submit}>
      {met.length > 0 ? (
        <p role="status" data-testid="nearby-met">
          {wording.met(listed(met))}
        </p>
      ) : (
        <>
          <Steps steps={wording.steps} hasAnswered={hasAnswered} />
          <div className="exchange">
            <section hidden={shown === undefined && wording.onlyAnswers}>
              <h3>This device’s {hasAnswered ? 'answer' : 'code'}</h3>
              {own !== undefined && (
                <NearbyCode key={own} link={linkWith(own, space, location.href)} />
              )}
              {shown !== undefined && 'problem' in shown && (
                <p role="alert" className="problem">
                  {shown.problem}
                </p>
              )}
            </section>
            <section>
              <h3>The other device’s code</h3>
              <Camera isBusy={isBusy} onAllowed={inviteAgain} onRead={read} onProblem={tell} />
              <input
                value={entered}
                onChange={(e) => enter(e.target.value)}
                placeholder="Or paste its link here"
                aria-label="The other device’s link"
                autoComplete="off"
                data-testid="nearby-entered"
                data-first
              />
            </section>
          </div>
        </>
      )}
      <footer className="dialog-foot">
        {met.length === 0 && problem !== undefined && (
          <p role="alert" className="problem" data-testid="nearby-problem">
            {problem}
          </p>
        )}
        {met.length === 0 && elsewhere !== undefined && (
          <p role="alert" data-testid="nearby-elsewhere">
            The other device is in another calendar.{' '}
            <a href={elsewhere.link}>Open {elsewhere.space} and connect</a>
          </p>
        )}
        <span className="grow" />
        <button
          type="submit"
          className="primary"
          disabled={met.length === 0 && (isBusy || entered.trim() === '')}
          data-testid="nearby-next"
        >
          {met.length > 0 ? 'Close' : nextLabel}
        </button>
      </footer>
    </Dialog>
  );
}

const hasEnded = ({ stage }: HandOver): boolean => !['offer', 'asked', 'sending'].includes(stage);

/** The device that has answered knows the present step. The other one cannot know it. */
function Steps({ steps, hasAnswered }: Pick<Wording, 'steps'> & { readonly hasAnswered: boolean }) {
  return (
    <ol className="steps" data-testid="nearby-steps">
      {steps.map((step) => <li key={step}>{step}</li>)}
      <li aria-current={hasAnswered ? 'step' : undefined}>
        {hasAnswered
          ? 'Now scan this answer with the other device. Keep this page open.'
          : 'Scan that answer with the first device.'}
      </li>
    </ol>
  );
}

interface CameraProps {
  readonly isBusy: boolean;
  onAllowed(): void;
  onRead(text: string): void;
  /** Undefined: a new scan has begun. */
  onProblem(problem: string | undefined): void;
}

function Camera({ isBusy, onAllowed, onRead, onProblem }: CameraProps) {
  const [isOn, turn] = useState(false);
  // A pasted link makes the scan needless.
  if (isOn && isBusy) turn(false);
  const toggle = (): void => {
    onProblem(undefined);
    turn(!isOn);
  };
  const ending = (tell: (text: string) => void) => (text: string): void => {
    turn(false);
    tell(text);
  };
  return (
    <div className="camera">
      {isOn && (
        <Scanner onAllowed={onAllowed} onRead={ending(onRead)} onFailed={ending(onProblem)} />
      )}
      <button type="button" disabled={isBusy} onClick={toggle} data-testid="nearby-scan">
        <Icon name={isOn ? 'close' : 'scan'} />
        {isOn ? 'Stop' : 'Scan with the camera'}
      </button>
    </div>
  );
}
