/** What stands below the text: the rule that decides, what each device has, or how to go on. */
import source from '../app.ts?raw';
import { PEOPLE } from '../sample/people.js';
import { useStore } from '../view/basics/useStore.js';
import type { Decision } from './acts.js';
import { agendaRuleOf, partsOfBook, type Part } from './book-source.js';
import type { Booked, Seen } from './device/device.js';
import { SHOWN, type Stage } from './stage.js';

const PARTS = partsOfBook(source);
const AGENDA_RULE = agendaRuleOf(source);

const COMMENTS: Record<Part, string> = {
  check: 'Is it still possible?',
  apply: 'Then save it.',
  alternatives: 'If not, try the other choices.',
  merge: 'If none is free, say why.',
};

export function BookSource({ decisions }: { readonly decisions: readonly Decision[] }) {
  return (
    <figure className="exhibit source">
      <figcaption>
        The rule: <code>book</code> in <code>calendar/src/app.ts:{PARTS[0]?.line}</code>
      </figcaption>
      <ol>
        {PARTS.map(({ part, code }) => (
          <li key={part} data-testid="part" data-part={part} data-lit={decisions.at(-1)?.part === part}>
            <p>
              {COMMENTS[part]}
              {decisions.filter((each) => each.part === part).map(({ who }) => (
                <span key={who} className="decided" style={{ background: PEOPLE[who].colour }}>
                  {PEOPLE[who].name}
                </span>
              ))}
            </p>
            <code><b>{part}</b>:{code}</code>
          </li>
        ))}
      </ol>
    </figure>
  );
}

export function AgendaSource() {
  return (
    <figure className="exhibit source">
      <figcaption>
        The rule: <code>writeAgenda</code> in <code>calendar/src/app.ts:{AGENDA_RULE.line}</code>
      </figcaption>
      <ol>
        <li>
          <p>Rules apply to text, too.</p>
          <code><b>allow</b>:{AGENDA_RULE.code}</code>
        </li>
      </ol>
    </figure>
  );
}

const NEXT_STEPS = [
  ['See the servers’ side', 'Stop this demo, then kill a cluster’s leader.', 'npm run cluster'],
  ['Make an app of your own', 'It syncs between two windows in two minutes.', 'npm run create-minimal ../rooms'],
  ['Read the manual', 'It opens as a searchable site, with a quick start.', 'npm run site'],
  ['See the second example', 'Inspections, with roles, photos and email.', 'npm run inspections'],
] as const;

export function NextSteps() {
  return (
    <section className="exhibit" aria-label="Next steps" data-testid="next-steps">
      <ol className="programme">
        {NEXT_STEPS.map(([title, summary, command]) => (
          <li key={title}><b>{title}</b>{summary}<code>{command}</code></li>
        ))}
      </ol>
      <p className="hint">Run these in the folder where you ran <code>npm start</code>.</p>
    </section>
  );
}

function stateOf(seen: Seen | undefined): string {
  if (seen === undefined) return 'absent';
  return seen.isFinal ? 'final' : 'tentative';
}

export interface SeenTableProps {
  readonly stage: Stage;
  readonly of: 'meetings' | 'bookings';
  readonly followed: readonly Booked[];
}

/** Follows the replicas, so it also shows what the visitor does to these bookings. */
export function SeenTable({ stage, of, followed }: SeenTableProps) {
  const devices = useStore(stage);
  if (followed.length === 0) return null;
  return (
    <table className="exhibit seen">
      <caption>{of === 'meetings' ? 'The personal calendars' : 'What each device has'}</caption>
      <thead>
        <tr>
          <th scope="col">{of === 'meetings' ? 'Meeting' : 'Booking'}</th>
          {SHOWN.map((who) => <th key={who} scope="col">{PEOPLE[who].name}</th>)}
        </tr>
      </thead>
      <tbody>
        {followed.map(({ id, title }) => (
          <tr key={id} data-testid="seen">
            <th scope="row">{title}</th>
            {SHOWN.map((who) => {
              const state = stateOf(devices[who]?.[of].find((each) => each.id === id));
              return <td key={who}><span className={`state is-${state}`}>{state}</span></td>;
            })}
          </tr>
        ))}
      </tbody>
    </table>
  );
}
