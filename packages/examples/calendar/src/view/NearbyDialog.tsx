/**
 * Connects two devices that are next to each other, without a server. One of them reads the code of
 * the other one, and then shows an answer, which the other one reads.
 */
import { useCallback, useEffect, useMemo, useState } from 'react';
import { encode } from 'uqr';
import type { HandOver, Nearby, Said } from '../session/nearby.js';
import { Dialog } from './Dialog.js';
import { HandOverStep } from './HandOverStep.js';
import { listed } from './names.js';
import { linkWith, textIn } from './nearby-link.js';
import { useStore } from './useStore.js';

export interface NearbyDialogProps {
  readonly nearby: Nearby;
  /** What this device has read from the other one, if that has opened the calendar. */
  readonly scanned: string | undefined;
  onClose(): void;
}

export function NearbyDialog({ nearby, scanned, onClose }: NearbyDialogProps) {
  const people = useStore(nearby.people);
  const handOver = useStore(nearby.handOver);
  const [known] = useState(people);
  const [shown, show] = useState<Said>();
  const [entered, enter] = useState('');
  const [problem, say] = useState<string>();
  const [isBusy, beBusy] = useState(false);
  const [hasConnected, beConnected] = useState(false);
  const strangers = people.filter((name) => !known.includes(name));
  // The name of a device whose page was loaded anew may never have left the list.
  const met = hasConnected && strangers.length === 0 ? people : strangers;
  const take = useCallback(async (text: string): Promise<void> => {
    say(undefined);
    beBusy(true);
    const next = await nearby.enter(textIn(text));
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
  const nextLabel = isBusy ? 'Connecting…' : 'Next';
  const submit = (): void => {
    if (met.length > 0) onClose();
    else if (!isBusy) void take(entered);
  };
  // A hand-over that had ended before the dialog was opened must not hide the code.
  const [past, pass] = useState(handOver && hasEnded(handOver) ? handOver : undefined);
  if (handOver !== undefined && handOver !== past) {
    const inviteOther = (): void => {
      pass(handOver);
      void nearby.invite().then(show);
    };
    return (
      <Dialog title="Connect a device nearby" testId="nearby-dialog" onClose={onClose} onSubmit={onClose}>
        <HandOverStep nearby={nearby} handOver={handOver} onOther={inviteOther} onClose={onClose} />
      </Dialog>
    );
  }
  return (
    <Dialog title="Connect a device nearby" testId="nearby-dialog" onClose={onClose} onSubmit={submit}>
      {met.length > 0 ? (
        <p role="status" data-testid="nearby-met">
          Connected with {listed(met)}. You see each other’s bookings, also without the server.
        </p>
      ) : (
        <>
          <p>
            Scan this code with the camera of the other device. It then shows a code, too: scan that
            one with this device. You can also copy the texts.
          </p>
          {shown !== undefined && 'text' in shown && <Code text={shown.text} />}
          {shown !== undefined && 'problem' in shown && (
            <p role="alert" className="problem">
              {shown.problem}
            </p>
          )}
          <label className="field">
            What the other device shows
            <textarea
              rows={3}
              value={entered}
              onChange={(e) => enter(e.target.value)}
              data-testid="nearby-entered"
              data-first
            />
          </label>
          {problem !== undefined && (
            <p role="alert" className="problem">
              {problem}
            </p>
          )}
        </>
      )}
      <footer className="dialog-foot">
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

/** The text as a QR code, and as text for devices without a camera. */
function Code({ text }: { readonly text: string }) {
  const link = linkWith(text);
  const { size, data } = useMemo(() => encode(link), [link]);
  const squares = data.flatMap((row, y) => row.flatMap((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : [])));
  return (
    <figure className="code" data-testid="nearby-code" data-link={link}>
      <svg viewBox={`0 0 ${size} ${size}`} role="img" aria-label="A QR code with a link that contains this text">
        <rect width={size} height={size} fill="#fff" />
        <path d={squares.join('')} fill="#000" />
      </svg>
      <figcaption>
        <code data-testid="nearby-shown">{text}</code>
      </figcaption>
    </figure>
  );
}
