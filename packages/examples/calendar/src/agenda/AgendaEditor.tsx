/** The editor of an agenda with its bar of tools. The page loads it when an agenda is opened. */
import { openText } from '@oxbow/sdk/text';
import type { EditorState } from 'prosemirror-state';
import type { EditorView } from 'prosemirror-view';
import { useEffect, useRef, useState } from 'react';
import { agendaIdOf } from '../agenda-id.js';
import type { Session } from '../session/session.js';
import './agenda.css';
import { createEditor, TOOLS } from './editor.js';

export interface AgendaEditorProps {
  readonly session: Session;
  readonly bookingId: string;
  readonly mayWrite: boolean;
  /** True if the editor takes the focus when it appears. */
  readonly isFocused: boolean;
}

export default function AgendaEditor(props: AgendaEditorProps) {
  const { session, bookingId, mayWrite, isFocused } = props;
  const host = useRef<HTMLDivElement>(null);
  const [view, setView] = useState<EditorView>();
  const [state, setState] = useState<EditorState>();
  const [isUnknown, onUnknown] = useState(false);
  useEffect(() => {
    if (host.current === null) return;
    const { team, pointing } = session;
    const text = openText(team, 'writeAgenda', agendaIdOf(bookingId), {
      cursors: {
        show: (cursor) => pointing.set({ cursor }),
        look: ({ user }) => {
          const person = session.people().find(({ id }) => id === user);
          return person === undefined ? {} : { name: person.name, color: person.colour };
        },
      },
    });
    const made = createEditor(host.current, text, {
      onUnknown,
      attributes: {
        role: 'textbox', 'aria-multiline': 'true', 'aria-label': 'Agenda', tabindex: '0',
        'data-testid': 'agenda-text',
      },
      dispatchTransaction: (transaction) => {
        made.updateState(made.state.apply(transaction));
        setState(made.state);
      },
    });
    setView(made);
    if (isFocused) made.focus();
    return () => {
      made.destroy();
      text.close();
    };
  }, [session, bookingId]);
  useEffect(() => view?.setProps({ editable: () => mayWrite }), [view, mayWrite]);
  return (
    <div className="agenda-editor">
      {isUnknown && (
        <p className="because" role="alert">
          This agenda was written with a newer version of this page. Reload the page to change it,
          once your changes are saved.
        </p>
      )}
      {mayWrite && !isUnknown && (
        <div className="joined agenda-tools" role="group" aria-label="Format">
          {TOOLS.map(({ name, sign, toggle, isOn }) => (
            <button
              key={name}
              type="button"
              aria-label={name}
              title={name}
              data-sign={sign}
              aria-pressed={state !== undefined && isOn(state)}
              // The editor keeps the focus, and so the selection.
              onMouseDown={(event) => event.preventDefault()}
              onClick={() => {
                if (view !== undefined) toggle(view.state, view.dispatch);
                view?.focus();
              }}
            />
          ))}
        </div>
      )}
      <div ref={host} className="agenda-page" />
    </div>
  );
}
