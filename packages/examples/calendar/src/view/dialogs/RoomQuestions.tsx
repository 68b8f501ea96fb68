/** Asks the user for the room of imported events whose location doesn't name one for certain. */
import type { RoomQuestion } from '../../ics/importing.js';
import { plural } from '../../time/clock.js';

interface RoomQuestionsProps {
  readonly questions: readonly RoomQuestion[];
  /** The id of the chosen room for each location. An empty id leaves its new events out. */
  readonly answers: ReadonlyMap<string, string>;
  onAnswer(location: string, room: string): void;
}

export function RoomQuestions({ questions, answers, onAnswer }: RoomQuestionsProps) {
  return questions.map(({ location, rooms }) => (
    <section key={location} className="question" data-testid="import-location">
      <label className="field">
        Which room is “{location}”?
        <select
          value={answers.get(location) ?? ''}
          onChange={(e) => onAnswer(location, e.target.value)}
          data-testid="import-location-choice"
        >
          <option value="">No room: leave its new events out</option>
          {rooms.map(({ id, name, capacity }) => (
            <option key={id} value={id}>{name} ({plural(capacity, 'seat')})</option>
          ))}
        </select>
      </label>
    </section>
  ));
}
