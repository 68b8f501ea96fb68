/** The page of the demo: what Oxbow is, the story with its button, and the two devices. */
import { useEffect, useRef } from 'react';
import { Icon } from '../view/basics/icons.js';
import { onSingleClick } from '../view/basics/second-click.js';
import { Mark } from '../view/pages.js';
import { useStore } from '../view/basics/useStore.js';
import { ACTS, type Act } from './acts.js';
import { Devices, type DevicesProps } from './Devices.js';
import { AgendaSource, BookSource, NextSteps, SeenTable } from './Exhibits.js';
import type { Story, StoryState } from './story.js';

export interface DemoProps extends DevicesProps {
  readonly story: Story;
  /** The address of the plain calendar. */
  readonly plain: string;
  onStartOver(): void;
}

/** The one button that leads on. It is always the same element, so it keeps the focus. */
function nextOf(state: StoryState, { story, plain }: DemoProps) {
  const { act, scene, isAtEnd, isBusy, hasFailed } = state;
  if (isAtEnd) return { label: 'Open the plain calendar', go: () => location.assign(plain) };
  if (scene.next !== undefined) return { label: scene.next, go: () => story.goOn() };
  if (isBusy) return { label: 'One moment…', go: () => undefined };
  if (hasFailed && act) return { label: 'Try this act again', go: () => story.begin(act) };
  const following = ACTS[act === undefined ? 0 : ACTS.indexOf(act) + 1];
  if (following === undefined) return { label: 'What next?', go: () => story.end() };
  const label = act === undefined ? 'Start the first act' : 'On to the next act';
  return { label, go: () => story.begin(following) };
}

function Narration(props: DemoProps) {
  const { story, stage } = props;
  const state = useStore(story);
  const { act, scene, isAtEnd, isBusy, hasFailed } = state;
  const next = nextOf(state, props);
  const button = useRef<HTMLButtonElement>(null);
  const begin = (chosen: Act): void => {
    story.begin(chosen);
    button.current?.focus({ preventScroll: true });
  };
  // In a narrow window, the next steps appear above the devices.
  useEffect(() => {
    if (isAtEnd) scrollTo(0, 0);
  }, [isAtEnd]);
  const isOver = scene.next === undefined && !isBusy && !hasFailed;
  return (
    <div className="story" data-at-end={isAtEnd}>
      <nav aria-label="Acts" className="acts">
        {ACTS.map((each, index) => (
          <button
            key={each.name}
            type="button"
            aria-current={each === act ? 'step' : undefined}
            aria-disabled={isBusy}
            onClick={() => begin(each)}
          >
            <span className="number">{index + 1}</span> {each.name}
          </button>
        ))}
      </nav>
      <section className="narration" aria-labelledby="act-title">
        <h2 id="act-title">{act?.title ?? (isAtEnd ? 'Your turn' : 'Two people, one calendar')}</h2>
        <p role="status" data-testid="narration" data-failed={hasFailed}>{scene.text}</p>
        <div className="row">
          <button
            ref={button}
            type="button"
            className="primary next"
            aria-disabled={isBusy}
            data-testid="next-step"
            onClick={onSingleClick(next.go)}
          >
            {next.label}
            <Icon name="right" />
          </button>
          {act !== undefined && isOver && (
            <button type="button" className="plain" onClick={() => begin(act)}>Replay</button>
          )}
        </div>
      </section>
      {isAtEnd && <NextSteps />}
      {act === undefined && !isAtEnd && (
        <ol className="exhibit programme">
          {ACTS.map(({ title, summary }) => <li key={title}><b>{title}</b>{summary}</li>)}
        </ol>
      )}
      {act?.exhibit === 'book' && <BookSource decisions={scene.decisions ?? []} />}
      {act?.exhibit === 'agenda' && <AgendaSource />}
      {(act?.exhibit === 'meetings' || act?.exhibit === 'bookings') && (
        <SeenTable stage={stage} of={act.exhibit} followed={scene.followed ?? []} />
      )}
    </div>
  );
}

export function Demo(props: DemoProps) {
  return (
    <div className="demo">
      <header className="masthead">
        <h1><Mark />Oxbow</h1>
        <p>
          Offline-first sync for web apps. Every device has its own copy of the data, and your
          app’s rules settle conflicts.
        </p>
        <div className="row">
          <button type="button" className="plain" onClick={props.onStartOver}>Start over</button>
          <a href={props.plain}>Plain calendar</a>
        </div>
      </header>
      <main>
        <Narration {...props} />
        <Devices {...props} />
      </main>
    </div>
  );
}
