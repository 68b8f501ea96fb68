/** Starts a calendar without a server, and lists those that this browser has. */
import { useState, type FormEvent } from 'react';
import { nameOfInput } from '../starter.js';
import { rememberedName } from '../stores/remembered.js';
import { NAME_RULE, Page } from '../view/pages.js';
import { allKnown, linkTo } from './known.js';
import { found } from './open.js';
import { useAction } from './useAction.js';

export function StartPage() {
  const [title, setTitle] = useState('');
  const [name, setName] = useState(rememberedName() ?? '');
  const [known] = useState(allKnown);
  const { isBusy, problem, run } = useAction();
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    run(async () => {
      const me = nameOfInput(name);
      if (title.trim() === '') return 'Give the calendar a name.';
      if (me === undefined) return `Type your name. ${NAME_RULE}`;
      return location.assign(linkTo(await found(title.trim(), me)));
    });
  };
  return (
    <Page testId="group-start">
      {known.length > 0 && (
        <nav aria-label="Calendars on this device" className="known">
          {known.map((each) => (
            <a key={each.space} href={linkTo(each)} data-testid="group-known">
              Open {each.title} as {each.me}
            </a>
          ))}
        </nav>
      )}
      <h1>Start a calendar without a server</h1>
      <p>
        The calendar lives on its members’ devices. This one will confirm bookings
        while its page is open. You invite others with a QR code.
      </p>
      <form onSubmit={submit}>
        <label className="field">
          Calendar name
          <input
            autoFocus
            value={title}
            onChange={(e) => setTitle(e.target.value)}
            maxLength={30}
            data-testid="group-title"
          />
        </label>
        <label className="field">
          Your name, as the others see it
          <input
            value={name}
            onChange={(e) => setName(e.target.value)}
            maxLength={60}
            autoComplete="name"
            data-testid="name"
          />
        </label>
        <p role="alert" className="problem" data-testid="group-problem">{problem}</p>
        <button type="submit" className="primary wide" disabled={isBusy} data-testid="group-found">
          Start the calendar
        </button>
      </form>
      <p className="hint">
        To join someone else’s calendar, open their invitation link.{' '}
        <a href="?">Use a server instead.</a>
      </p>
    </Page>
  );
}
