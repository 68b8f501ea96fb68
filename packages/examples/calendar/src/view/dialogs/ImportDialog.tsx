/**
 * Imports a calendar file in three steps: the user chooses a file, sees what will be booked and
 * what could not be read, and starts. Each event is booked by a mutation of its own, so a taken
 * room does not stop the others.
 */
import { useEffect, useMemo, useRef, useState } from 'react';
import type { Todo } from '../../ics/again.js';
import { importingOf, roomQuestionsOf, type Importing } from '../../ics/importing.js';
import { isLeftOut } from '../../ics/plan.js';
import type { Problem } from '../../ics/lines.js';
import type { ReadResult } from '../../ics/read.js';
import { quoted } from '../../quote.js';
import { thereIn } from '../../session/reading.js';
import type { Session } from '../../session/session.js';
import { PRIVATE_TITLE } from '../../shapes.js';
import type { Booking, Room } from '../../shapes.js';
import { plural } from '../../time/clock.js';
import { Dialog } from '../basics/Dialog.js';
import { carryOut, stepsIn, type Done } from './carry-out.js';
import { Differences } from './Differences.js';
import { openImportFile, type ImportFile } from './import-file.js';
import { useClock } from '../basics/useClock.js';
import { useDecider } from '../basics/useDecider.js';
import { RoomQuestions } from './RoomQuestions.js';
import { ZoneQuestions } from './ZoneQuestions.js';

export interface ImportDialogProps {
  readonly session: Session;
  readonly rooms: readonly Room[];
  readonly now: number;
  /** Why new bookings may be lost or are not sent, if there is such a problem. */
  readonly warning: string | undefined;
  /** Undoes the whole import. */
  onUndo(): void;
  onClose(): void;
}

/** What the import has done, and what it has left as it was. */
type Report = Done & Pick<Todo, 'known' | 'differing'> & { readonly leftCancelled: number };

const SHOWN_MAX = 200;

interface ProblemListProps {
  readonly heading: string;
  readonly problems: readonly Problem[];
  readonly testId: string;
}

function ProblemList({ heading, problems, testId }: ProblemListProps) {
  if (problems.length === 0) return null;
  return (
    <details className="problems" open>
      <summary data-testid={`${testId}-count`}>{heading}</summary>
      <ol>
        {problems.slice(0, SHOWN_MAX).map(({ line, reason }, index) => (
          <li key={index} data-testid={testId}>
            <span className="line-no">line {line}</span> {reason}
          </li>
        ))}
      </ol>
      {problems.length > SHOWN_MAX && (
        <p className="hint">and {problems.length - SHOWN_MAX} more</p>
      )}
    </details>
  );
}

interface ProblemsProps {
  readonly result: ReadResult;
  /** True if the dialog has already named something that the user has to check. */
  readonly hasDoubts: boolean;
}

function Problems({ result, hasDoubts }: ProblemsProps) {
  const unread = result.problems.filter(({ isChoice }) => isChoice !== true);
  const choices = result.problems.filter(({ isChoice }) => isChoice);
  if (result.problems.length === 0 && !hasDoubts)
    return <p className="hint is-free">No problems were found in this file.</p>;
  return (
    <>
      <ProblemList
        heading={`${plural(unread.length, 'problem')} in this file`}
        problems={unread}
        testId="import-problem"
      />
      <ProblemList
        heading={`${plural(choices.length, 'thing')} to check`}
        problems={choices}
        testId="import-choice"
      />
    </>
  );
}

interface PreviewProps {
  readonly result: ReadResult;
  readonly rooms: readonly Room[];
  /** How many bookings are left out until the user chooses a room. */
  readonly roomless: number;
  readonly now: number;
}

function foundText({ events, calledOff, problems, unknownZones }: ReadResult): string {
  const isEmpty = events.length + calledOff.length === 0;
  // Say "other events" if the questions about time zones, above this text, have already named some.
  const event = unknownZones.length > 0 ? 'other event' : 'event';
  const found = [
    ...(events.length > 0 || isEmpty ? [plural(events.length, event)] : []),
    ...(calledOff.length > 0 ? [plural(calledOff.length, 'cancelled event')] : []),
  ].join(' and ');
  // The series of other calendars are read only for a limited time. If all dates are outside of it,
  // the file seems to be empty. So tell the user about the limit.
  const hasOthersSeries = events.some(
    ({ series, writtenAt }) => series !== undefined && writtenAt === undefined);
  const isCut = hasOthersSeries || (isEmpty && problems.length === 0);
  const window = ' Repeating events are read from a month ago to a year from now.';
  return `${found} found.${isCut ? window : ''}`;
}

function Preview({ result, rooms, roomless, now }: PreviewProps) {
  const { events } = result;
  const leftOut = events.filter((event) => isLeftOut(event, rooms)).length;
  const hidden = events.filter(({ isPrivate }) => isPrivate).length;
  const listed = events.map(({ uid, title, start, end }) =>
    ({ id: `${uid} ${start}`, title: title || 'Untitled', start, end }));
  return (
    <>
      <p data-testid="import-count">{foundText(result)}</p>
      {hidden > 0 && (
        <p className="hint" data-testid="import-private">
          {plural(hidden, 'event')} {hidden === 1 ? 'is' : 'are'} private. Your team will see
          “{PRIVATE_TITLE}” with the room and the time, but no title or notes.
        </p>
      )}
      {leftOut > 0 && (
        <p className="hint" data-testid="import-left-out">
          {plural(leftOut, 'event')} left out. All-day events and events marked as free are imported
          only if their location is one of your rooms.
        </p>
      )}
      {roomless > 0 && (
        <p className="hint" data-testid="import-roomless">
          {plural(roomless, 'booking')} {roomless === 1 ? 'has' : 'have'} no room yet. Choose a room above
          to import {roomless === 1 ? 'it' : 'them'}, too.
        </p>
      )}
      {events.length > 0 && <BookingList bookings={listed} now={now} />}
    </>
  );
}

interface BookingListProps {
  readonly bookings: readonly Pick<Booking, 'id' | 'title' | 'start' | 'end'>[];
  readonly now: number;
}

function BookingList({ bookings, now }: BookingListProps) {
  const clock = useClock();
  return (
    <ul className="preview">
      {bookings.slice(0, 5).map((booking) => (
        <li key={booking.id}>
          <strong className="one-line">{booking.title}</strong>
          <span>{clock.slotText(booking, now)}</span>
        </li>
      ))}
      {bookings.length > 5 && <li className="hint">and {bookings.length - 5} more</li>}
    </ul>
  );
}

/**
 * Lists the bookings that the import will cancel, because the file has cancelled them or no longer
 * contains them.
 */
function GonePreview({ bookings, now }: BookingListProps) {
  if (bookings.length === 0) return null;
  const why = bookings.length === 1 ? 'It was cancelled or is' : 'They were cancelled or are';
  return (
    <div data-testid="import-gone">
      <p>
        {plural(bookings.length, 'booking')} will be removed. {why} no longer in the file.
      </p>
      <BookingList {...{ bookings, now }} />
    </div>
  );
}

interface CancelledHereProps extends BookingListProps {
  readonly isRestoring: boolean;
  onChange(isRestoring: boolean): void;
}

/** Lists the events whose bookings were cancelled in this calendar, and offers to restore them. */
function CancelledHere({ bookings, now, isRestoring, onChange }: CancelledHereProps) {
  if (bookings.length === 0) return null;
  const isOne = bookings.length === 1;
  return (
    <div data-testid="import-cancelled-here">
      <p>{plural(bookings.length, 'event')} {isOne ? 'was' : 'were'} cancelled in this calendar.</p>
      <BookingList {...{ bookings, now }} />
      <label className="tick">
        <input
          type="checkbox"
          checked={isRestoring}
          onChange={(e) => onChange(e.target.checked)}
          data-testid="import-restore"
        />
        Book {isOne ? 'it' : 'them'} again
      </label>
    </div>
  );
}

const hasDone = ({ booked, moved, edited, cancelled }: Done): boolean =>
  booked + moved + edited + cancelled > 0;

interface DoneReportProps {
  readonly done: Report;
  readonly warning: string | undefined;
}

function DoneReport({ done, warning }: DoneReportProps) {
  const decider = useDecider();
  return (
    <div className="done" data-testid="import-done">
      {done.booked === 0 ? (
        <strong>Nothing was added.</strong>
      ) : (
        <p>
          <strong>{plural(done.booked, 'booking')} added.</strong>{' '}
          {done.booked === 1 ? `It is final once the ${decider} has it.` : `They are final once the ${decider} has them.`}
        </p>
      )}
      {done.known > 0 && <p>{plural(done.known, 'event')} {done.known === 1 ? 'was' : 'were'} imported before.</p>}
      {done.moved > 0 && (
        <p>{plural(done.moved, 'booking')} moved to the time and room in the file.</p>
      )}
      {done.edited > 0 && (
        <p>{plural(done.edited, 'booking')} changed to the title and notes in the file.</p>
      )}
      {done.cancelled > 0 && (
        <p data-testid="import-cancelled">
          {plural(done.cancelled, 'booking')} removed: cancelled or no longer in the file.
        </p>
      )}
      {done.leftCancelled > 0 && (
        <p>{plural(done.leftCancelled, 'event')} {done.leftCancelled === 1 ? 'stays' : 'stay'} cancelled.</p>
      )}
      {done.refused.length > 0 && (
        <p data-testid="import-refused">
          {plural(done.refused.length, 'change')} will probably be refused.{' '}
          {done.refused.length > 1 && 'For example: '}{done.refused[0]}{' '}
          You will be notified if the {decider} refuses any.
        </p>
      )}
      {warning !== undefined && (
        <p role="alert" className="problem" data-testid="import-warning">
          {warning}
        </p>
      )}
    </div>
  );
}

function Choices({ rooms, room, onRoom, onFile }: ChoicesProps) {
  return (
    <>
      <label className="field">
        Calendar file (.ics) from Google, Outlook, Apple or others
        <input
          type="file"
          accept=".ics,.ical,.vcs,.zip,text/calendar"
          data-testid="import-file"
          data-first
          onChange={(e) => onFile(e.target.files?.[0])}
        />
      </label>
      <label className="field">
        Room for events whose location isn’t one of your rooms
        <select
          value={room}
          onChange={(e) => onRoom(e.target.value)}
          data-testid="import-room"
        >
          <option value="">No room: leave these events out</option>
          {rooms.map((r) => (
            <option key={r.id} value={r.id}>
              {r.name}
            </option>
          ))}
        </select>
      </label>
    </>
  );
}

interface ChoicesProps {
  readonly rooms: readonly Room[];
  readonly room: string;
  onRoom(id: string): void;
  onFile(file: File | undefined): void;
}

/** Counts only what the import will change, because most of a file may be booked already. */
function startText({ fresh, moves, edits, gone }: Todo): string {
  const changed = new Set([...moves, ...edits].map(({ id }) => id));
  if (fresh.length > 0) return `Import ${plural(fresh.length, 'booking')}`;
  if (changed.size > 0) return `Update ${plural(changed.size, 'booking')}`;
  return gone.length > 0 ? `Remove ${plural(gone.length, 'booking')}` : 'Import';
}

function ImportProgress({ done, all }: { readonly done: number; readonly all: number }) {
  return (
    <div className="import-progress" data-testid="import-progress">
      <progress max={all} value={done} aria-label="Imported bookings" />
      <span className="hint">
        {done.toLocaleString()} of {plural(all, 'booking')}
      </span>
    </div>
  );
}

function useImportFile(now: number) {
  const clock = useClock();
  const [file, setFile] = useState<ImportFile>();
  const [failure, setFailure] = useState('');
  return {
    file,
    failure,
    choose: (chosen: File | undefined): void => {
      if (chosen === undefined) return;
      setFailure('');
      openImportFile(chosen, now, clock).then(setFile, () => {
        setFile(undefined);
        setFailure('This file could not be opened. Choose it again. If that does not help, reload the page once your changes are saved.');
      });
    },
    answer: (name: string, zone: string): void => setFile(file?.answer(name, zone)),
  };
}

interface FootProps {
  readonly done: Done | undefined;
  readonly isStarted: boolean;
  readonly isReady: boolean;
  /** The text of the button that starts the import. */
  readonly label: string;
  onUndo(): void;
  onClose(): void;
}

function Foot({ done, isStarted, isReady, label, onUndo, onClose }: FootProps) {
  return (
    <footer className="dialog-foot">
      {done !== undefined && hasDone(done) && (
        <button type="button" data-testid="import-undo" onClick={onUndo}>
          Undo
        </button>
      )}
      <span className="grow" />
      <button type="button" onClick={onClose}>
        {done !== undefined ? 'Close' : isStarted ? 'Stop' : 'Cancel'}
      </button>
      {done === undefined && (
        <button type="submit" className="primary" data-testid="import-start" disabled={!isReady}>
          {label}
        </button>
      )}
    </footer>
  );
}

export function ImportDialog(props: ImportDialogProps) {
  const { session, rooms, now, warning, onClose } = props;
  const { me, nameOf } = session;
  const clock = useClock();
  // At first no room is chosen for events without a place. Such an event may be private, and in a
  // room everybody would see it.
  const [room, setRoom] = useState('');
  const { file, failure, choose, answer } = useImportFile(now);
  const questions = useMemo(() => roomQuestionsOf(file?.result.events ?? [], rooms), [file, rooms]);
  const [chosenRooms, setChosenRooms] = useState<ReadonlyMap<string, string>>(new Map());
  const chooseRoom = (location: string, id: string): void =>
    setChosenRooms(new Map(chosenRooms).set(location, id));
  const [isRestoring, setRestoring] = useState(false);
  const [progress, setProgress] = useState<number>();
  const [steps, setSteps] = useState(0);
  const [done, setDone] = useState<Report>();
  const stopped = useRef(false);
  useEffect(() => {
    stopped.current = false;
    return () => void (stopped.current = true);
  }, []);
  const planned = (): Importing | undefined =>
    file && importingOf(file.result, {
      rooms, there: thereIn(session.team), whole: file.whole, fallbackRoom: room || undefined,
      chosenRooms, isRestoring, by: me, localZone: clock.zone,
    });
  const { count = 0, roomless = 0, todo } =
    useMemo(planned, [file, room, chosenRooms, isRestoring, rooms, me, clock]) ?? {};
  const differing = (done ?? todo)?.differing ?? [];
  const hasDoubts =
    differing.length > 0 || questions.some(({ location }) => !chosenRooms.get(location));
  const gone = (todo?.gone ?? []).flatMap((id) => session.booking(id)?.booking ?? []);
  const isReady = count + gone.length > 0 && progress === undefined;
  const start = (): void => {
    // Calculate the changes again, because others may have booked since the preview.
    const { todo } = planned() ?? {};
    if (!isReady || file === undefined || todo === undefined) return;
    setProgress(0);
    setSteps(stepsIn(todo));
    const isStopped = (): boolean => stopped.current;
    const leftCancelled = isRestoring ? 0 : todo.cancelledHere.length;
    const left = { known: todo.known, differing: todo.differing, leftCancelled };
    // The user can undo all changes until `end` as one step.
    const end = session.steps.begin({ words: `${quoted(file.name)} imported` });
    void carryOut(session, todo, { onProgress: setProgress, isStopped }).finally(end)
      .then((counts) => setDone({ ...counts, ...left }));
  };
  return (
    <Dialog
      title="Import a calendar file"
      testId="import-dialog"
      onClose={onClose}
      onSubmit={start}
    >
      {done === undefined && <Choices rooms={rooms} room={room} onRoom={setRoom} onFile={choose} />}
      <p role="alert" className="problem">{failure}</p>
      {file !== undefined && done === undefined && (
        <>
          <ZoneQuestions file={file} now={now} onAnswer={answer} />
          <RoomQuestions questions={questions} answers={chosenRooms} onAnswer={chooseRoom} />
          <Preview result={file.result} {...{ rooms, roomless, now }} />
          <GonePreview bookings={gone} now={now} />
          <CancelledHere
            bookings={todo?.cancelledHere ?? []}
            {...{ now, isRestoring }}
            onChange={setRestoring}
          />
          {file.result.calledOff.length > 0 && count + roomless + gone.length === 0 && (
            <p className="hint">You have no booking for this, so there is nothing to remove.</p>
          )}
        </>
      )}
      {done !== undefined && <DoneReport done={done} warning={warning} />}
      <Differences {...{ differing, rooms, me, now, nameOf }} />
      {file !== undefined && <Problems result={file.result} hasDoubts={hasDoubts} />}
      {progress !== undefined && done === undefined && (
        <ImportProgress done={progress} all={steps} />
      )}
      <Foot
        isStarted={progress !== undefined}
        {...{ done, isReady, onClose }}
        label={todo === undefined ? 'Import' : startText(todo)}
        onUndo={props.onUndo}
      />
    </Dialog>
  );
}
