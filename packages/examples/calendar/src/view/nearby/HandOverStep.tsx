/**
 * A device that has never reached the server gives its bookings to a connected one. Both people
 * must agree, because nothing but their eyes proves whose device it is.
 */
import { useState } from 'react';
import type { Exchange, HandOver } from '../../session/nearby.js';

export interface HandOverStepProps {
  readonly nearby: Exchange;
  readonly handOver: HandOver;
  /** The user wants to see the code again. */
  onOther(): void;
  onClose(): void;
}

export function HandOverStep({ nearby, handOver, onOther, onClose }: HandOverStepProps) {
  const [problem, say] = useState<string>();
  const action = actionOf(handOver);
  return (
    <>
      <p role="status" data-testid="hand-over" data-stage={handOver.stage}>
        {handOverInWords(handOver)}
      </p>
      {problem !== undefined && (
        <p role="alert" className="problem">
          {problem}
        </p>
      )}
      <footer className="dialog-foot">
        {handOver.side === 'giving' && handOver.stage !== 'done' && (
          <button type="button" onClick={onOther}>
            Other device
          </button>
        )}
        <span className="grow" />
        <button type="button" onClick={onClose} data-testid="hand-over-close">
          Close
        </button>
        {action !== undefined && (
          <button
            type="button"
            className="primary"
            onClick={() => void nearby.goOn(handOver).then(say)}
            data-testid="hand-over-next"
          >
            {action}
          </button>
        )}
      </footer>
    </>
  );
}

function actionOf(handOver: HandOver): string | undefined {
  if (handOver.side === 'giving') return handOver.stage === 'offer' ? 'Hand over my bookings' : undefined;
  return handOver.stage === 'asked' ? `Yes, it belongs to ${handOver.name}` : undefined;
}

export function handOverInWords(handOver: HandOver): string {
  if (handOver.side === 'giving') return GIVING[handOver.stage];
  const { stage, name } = handOver;
  switch (stage) {
    case 'asked':
      return `The other device has never reached the server, and wants to hand over its bookings. Does it belong to ${name}? If you confirm that, it can book in this name.`;
    case 'forbidden':
      return `The other device says that it belongs to ${name}, but it has never reached the server. You are not allowed to confirm that. One of ${name}’s devices that has reached the server can take its bookings.`;
    case 'taken':
      return `This device will deliver ${name}’s bookings to the server. They are not final until then.`;
  }
}

const GIVING = {
  offer:
    'Connected. This device has never reached the server, so it cannot receive other people’s bookings. It can hand yours to the other device, which will deliver them to the server.',
  asked: 'Waiting for the other person to confirm that this device is yours.',
  sending: 'Handing over your bookings…',
  done: 'The other device has your bookings. They are final when one of you reaches the server.',
  'partly-done':
    'The other device has some of your bookings. It does not have all of your calendars, so the others wait for the server.',
} as const;
