/** Asks the user for the time zone of imported events, if the calendar file does not explain it. */
import type { UnknownZone } from '../../ics/event.js';
import { Clock, plural } from '../../time/clock.js';
import { asIfUtc } from '../../zone.js';
import type { ImportFile } from './import-file.js';
import { ZoneOptions } from './ZonePicker.js';

const SHOWN_MAX = 3;

/**
 * For showing local times exactly as the file has them: they are read and shown in the same zone.
 */
const asWritten = new Clock('UTC');

function writtenText({ wall }: UnknownZone, now: number): string {
  if (wall === undefined) return '';
  const shown = asIfUtc(wall);
  return `${asWritten.dayText(shown, now)}, ${asWritten.timeText(shown)}`;
}

interface ZoneQuestionsProps {
  readonly file: ImportFile;
  readonly now: number;
  onAnswer(name: string, zone: string): void;
}

export function ZoneQuestions({ file, now, onAnswer }: ZoneQuestionsProps) {
  const names = [...new Set(file.asked.map(({ name }) => name))];
  return names.map((name) => {
    const events = file.asked.filter((zone) => zone.name === name);
    return (
      <section key={name} className="question" data-testid="import-zone">
        <label className="field">
          Which time zone is “{name}”? The file does not say.
          <select
            value={file.answers.get(name) ?? ''}
            onChange={(e) => onAnswer(name, e.target.value)}
            data-testid="import-zone-choice"
          >
            <option value="">I don’t know: leave {events.length === 1 ? 'this event' : 'these events'} out</option>
            <ZoneOptions />
          </select>
        </label>
        <ul className="preview">
          {events.slice(0, SHOWN_MAX).map((event) => (
            <li key={event.line}>
              <strong className="one-line">{event.title || 'Untitled'}</strong>
              <span>{writtenText(event, now)}</span>
            </li>
          ))}
          {events.length > SHOWN_MAX && (
            <li className="hint">and {plural(events.length - SHOWN_MAX, 'other event')}</li>
          )}
        </ul>
      </section>
    );
  });
}
