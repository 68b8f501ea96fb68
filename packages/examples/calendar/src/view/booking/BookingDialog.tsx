/**
 * The form for a new booking, for a change, and for another try after a refusal. The user can list
 * alternatives in order. If the first choice turns out to be taken, perhaps days later, the
 * calendar books the first alternative that is free.
 */
import { useState } from 'react';
import { NO_WORDS } from '../../shapes.js';
import { AgendaButton } from './AgendaButton.js';
import type { Cancelling } from './cancelling.js';
import { CancelQuestion } from './CancelQuestion.js';
import { ChangeQuestion } from './ChangeQuestion.js';
import { Dialog } from '../basics/Dialog.js';
import { Availability, Overnight, type Known } from './fields.js';
import { slotOfText, zoneOf, type BookingForm, type Draft, type SlotText } from './form.js';
import { changedIn } from './open-form.js';
import { PeopleField } from './PeopleField.js';
import { PrivateField } from './PrivateField.js';
import { following } from './proposals.js';
import { RepeatFields } from './RepeatFields.js';
import { SlotFields } from './SlotFields.js';
import { useClock } from '../basics/useClock.js';
import { useSubmit, type SubmitProps } from './useSubmit.js';
import { Wishes } from './Wishes.js';

export interface BookingDialogProps extends SubmitProps {
  /** For an existing booking: who made it, and whether it is confirmed. */
  readonly provenance?: string | undefined;
  /** Undefined for a new booking. */
  readonly cancelling: Cancelling | undefined;
  /** The plain text of the booking's agenda. */
  readonly agenda: string;
  /** False if the calendar drops the words of a private booking. */
  readonly keepsWords: boolean;
  onAgenda(bookingId: string): void;
  onClose(): void;
}

interface FieldsProps {
  /** True if saving gives the booking another room or time, which may be taken. */
  readonly isPlacing: boolean;
  /** True for a new booking, but not for another try after a refusal. */
  readonly isNew: boolean;
  /** A colleague's title does not get the focus, so that stray keys cannot change it. */
  readonly isOwn: boolean;
  readonly keepsWords: boolean;
  readonly isPublished: boolean;
  readonly form: BookingForm;
  /**
   * The time zone in which the booking was made. For a new one, the zone that the calendar shows.
   */
  readonly zone: string;
  readonly self: string | undefined;
  readonly known: Known;
  onChange(form: BookingForm): void;
}

function Fields(props: FieldsProps) {
  const { isPlacing, isNew, isOwn, form, zone, self, known, onChange } = props;
  const { keepsWords, isPublished } = props;
  const { isPrivate = false } = form;
  const isWordless = isPrivate && !(isOwn && keepsWords);
  const words = isWordless ? NO_WORDS : form;
  const clock = useClock();
  const first = slotOfText(form.slot, clock);
  const place = (slot: SlotText): void => {
    const next = slotOfText(slot, clock);
    const wishes = next && following(next, { wishes: form.wishes, self, known }, clock);
    onChange({ ...form, slot, wishes: wishes ?? form.wishes });
  };
  return (
    <>
      <label className="field">
        Title
        <input
          data-first={isOwn || undefined}
          required
          maxLength={200}
          value={words.title}
          disabled={isWordless}
          data-testid="field-title"
          placeholder="Add a title"
          onChange={(e) => onChange({ ...form, title: e.target.value })}
        />
      </label>
      <PrivateField
        {...{ isPrivate, isOwn, keepsWords, isPublished }}
        onChange={(isTicked) => onChange({ ...form, isPrivate: isTicked })}
      />
      <SlotFields
        value={form.slot}
        zone={zone}
        rooms={known.rooms}
        onChange={place}
      />
      <Overnight slot={first} />
      {isNew && (
        <RepeatFields
          value={form.repeat}
          slot={first}
          known={known}
          onChange={(repeat) => onChange({ ...form, repeat })}
        />
      )}
      <PeopleField
        invited={form.invited ?? []}
        slot={first}
        self={self}
        known={known}
        onChange={(invited) => onChange({ ...form, invited })}
      />
      {isPlacing && form.repeat === undefined && (
        <>
          <Availability slot={first} self={self} known={known} />
          <Wishes
            wishes={form.wishes}
            first={first}
            self={self}
            known={known}
            onChange={(wishes) => onChange({ ...form, wishes })}
            anyRoom={form.anyRoom ?? false}
            onAnyRoom={(anyRoom) => onChange({ ...form, anyRoom })}
          />
        </>
      )}
      <label className="field">
        Notes
        <textarea
          rows={2}
          maxLength={4000}
          value={words.notes}
          disabled={isWordless}
          data-testid="field-notes"
          onChange={(e) => onChange({ ...form, notes: e.target.value })}
        />
      </label>
    </>
  );
}

function headingOf({ because, bookingId }: Draft): string {
  if (because !== undefined) return 'Try again';
  return bookingId === undefined ? 'New booking' : 'Edit booking';
}

export function BookingDialog(props: BookingDialogProps) {
  const { draft, form, known, provenance, cancelling, series, agenda, onAgenda, onClose } = props;
  const { bookingId } = draft;
  const clock = useClock();
  const [isCancelling, setCancelling] = useState(false);
  const isNew = bookingId === undefined;
  const following = series.filter(({ start }) => start >= draft.slot.start);
  const isRetry = draft.settles !== undefined;
  // If the room and the time of a booking stay the same, nothing can be taken, so the form offers
  // no alternatives.
  const isPlacing = isNew || isRetry || changedIn({ draft, form }, clock).slot;
  const { problem, submit, change, back, isAsking } = useSubmit(props, isPlacing);
  return (
    <Dialog title={headingOf(draft)} testId="booking-dialog" onClose={onClose} onSubmit={submit}>
      {draft.because !== undefined && <p className="because">{draft.because}</p>}
      {provenance !== undefined && <p className="hint">{provenance}</p>}
      {!isNew && !draft.isPrivate && (
        <AgendaButton agenda={agenda} onOpen={() => onAgenda(bookingId)} />
      )}
      <Fields
        isPlacing={isPlacing}
        isNew={isNew && !isRetry}
        isOwn={cancelling?.owner === undefined}
        keepsWords={props.keepsWords}
        isPublished={!isNew && !draft.isPrivate}
        form={form}
        zone={zoneOf(draft, clock)}
        self={draft.bookingId}
        known={known}
        onChange={change}
      />
      {isAsking && (
        <ChangeQuestion
          following={following}
          coming={series.filter(({ start }) => start >= known.now)}
          onChoose={submit}
          onBack={back}
        />
      )}
      {!isAsking && isCancelling && cancelling && (
        <CancelQuestion {...{ cancelling }} now={known.now} onKeep={() => setCancelling(false)} />
      )}
      {!isAsking && !(isCancelling && cancelling) && (
        <footer className="dialog-foot">
          <p role="alert" className="problem">
            {problem}
          </p>
          {cancelling && (
            <button
              type="button"
              className="danger"
              onClick={cancelling.mustAsk ? () => setCancelling(true) : cancelling.cancel}
              data-testid="cancel-booking"
            >
              Cancel booking
            </button>
          )}
          <span className="grow" />
          <button type="button" onClick={onClose}>
            Close
          </button>
          <button type="submit" className="primary" data-testid="save-booking">
            {isNew ? 'Book' : 'Save'}
          </button>
        </footer>
      )}
    </Dialog>
  );
}
