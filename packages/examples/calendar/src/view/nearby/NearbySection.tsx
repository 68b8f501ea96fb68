/**
 * The part of the sidebar in which the user connects with the devices of others, so that all go on
 * together when the server is away.
 */
import { useState } from 'react';
import type { Nearby } from '../../session/nearby.js';
import { handOverInWords } from './HandOverStep.js';
import { listed } from '../basics/names.js';
import { useStore } from '../basics/useStore.js';

export interface NearbySectionProps {
  readonly nearby: Nearby;
  onConnect(): void;
}

export function NearbySection({ nearby, onConnect }: NearbySectionProps) {
  const people = useStore(nearby.people);
  const isOn = useStore(nearby.isOn);
  const isAccepted = useStore(nearby.isAccepted);
  const whyAlone = useStore(nearby.problem);
  const handOver = useStore(nearby.handOver);
  const [problem, say] = useState<string>();
  const news = handOver === undefined ? whyAlone : handOverInWords(handOver);
  const toggle = (): void => {
    say(undefined);
    if (isOn) nearby.turnOff();
    else void nearby.turnOn().then(say);
  };
  return (
    <section aria-labelledby="nearby-heading" className="nearby">
      <header className="side-head">
        <h2 id="nearby-heading">Without the server</h2>
      </header>
      <label className="stay">
        <input type="checkbox" checked={isOn} onChange={toggle} data-testid="nearby-switch" />
        Stay connected
      </label>
      <p
        className="hint"
        role="status"
        data-testid="nearby"
        data-people={people.join(' ')}
        data-accepted={isAccepted}
      >
        {problem ?? news ?? explained(isOn, isAccepted, people)}
      </p>
      <button type="button" onClick={onConnect} data-testid="nearby-connect" data-closes-menu>
        Connect a device nearby
      </button>
    </section>
  );
}

function explained(isOn: boolean, isAccepted: boolean, people: readonly string[]): string {
  if (!isAccepted) return 'Until the server approves this device, it can only hand its bookings to one nearby.';
  if (people.length > 0) return `Connected with ${listed(people)}.`;
  return isOn
    ? 'Nobody else is connected yet.'
    : 'Sync directly with colleagues if the server goes down.';
}
