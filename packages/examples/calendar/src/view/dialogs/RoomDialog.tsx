/** The form for a new room or for changing one: its name, its seats and its colour. */
import { useState } from 'react';
import { COLOURS } from '../../starter.js';
import type { Room } from '../../shapes.js';
import { Dialog } from '../basics/Dialog.js';
import { roomColour } from '../basics/colour.js';

export interface RoomDialogProps {
  readonly rooms: readonly Room[];
  /** The room to change. Undefined for a new one. */
  readonly room?: Room | undefined;
  onSave(room: Omit<Room, 'id'>): void;
  /** Returns the reason if the room cannot be removed. */
  onRemove?(): string | undefined;
  onClose(): void;
}

function Colours({ value, onChange }: { readonly value: string; onChange(colour: string): void }) {
  return (
    <fieldset className="colours">
      <legend>Colour</legend>
      {COLOURS.map((colour, index) => (
        <label key={colour} style={roomColour(colour)}>
          <input
            type="radio"
            name="colour"
            checked={value === colour}
            onChange={() => onChange(colour)}
            aria-label={`Colour ${index + 1}`}
          />
          <span aria-hidden="true" />
        </label>
      ))}
    </fieldset>
  );
}

function RemoveButton({ onClick }: { onClick(): void }) {
  return (
    <button type="button" className="danger" onClick={onClick} data-testid="remove-room">
      Remove
    </button>
  );
}

export function RoomDialog({ rooms, room, onSave, onRemove, onClose }: RoomDialogProps) {
  const [name, setName] = useState(room?.name ?? '');
  const [seats, setSeats] = useState(String(room?.capacity ?? 6));
  const [colour, setColour] = useState<string>(
    room?.colour ?? COLOURS[rooms.length % COLOURS.length] ?? COLOURS[0],
  );
  const [problem, setProblem] = useState<string>();
  const submit = (): void => {
    const capacity = Number(seats);
    const isThere = rooms.some((other) =>
      other.id !== room?.id && other.name.toLowerCase() === name.trim().toLowerCase());
    if (name.trim() === '') setProblem('Give the room a name.');
    else if (isThere) setProblem('There is already a room with this name.');
    else if (!(Number.isInteger(capacity) && capacity >= 1 && capacity <= 10_000)) {
      setProblem('Enter the number of seats, from 1 to 10,000.');
    } else onSave({ name: name.trim(), capacity, colour });
  };
  return (
    <Dialog
      title={room === undefined ? 'Add a room' : 'Edit room'}
      small
      testId="room-dialog"
      onClose={onClose}
      onSubmit={submit}
    >
      <label className="field">
        Name
        <input
          data-first
          required
          maxLength={80}
          value={name}
          data-testid="room-name"
          onChange={(e) => setName(e.target.value)}
        />
      </label>
      <label className="field">
        Seats
        <input
          inputMode="numeric"
          required
          maxLength={5}
          value={seats}
          onChange={(e) => setSeats(e.target.value)}
        />
      </label>
      <Colours value={colour} onChange={setColour} />
      <footer className="dialog-foot">
        <p role="alert" className="problem">
          {problem}
        </p>
        {onRemove !== undefined && <RemoveButton onClick={() => setProblem(onRemove())} />}
        <span className="grow" />
        <button type="button" onClick={onClose}>
          Cancel
        </button>
        <button type="submit" className="primary" data-testid="save-room">
          {room === undefined ? 'Add' : 'Save'}
        </button>
      </footer>
    </Dialog>
  );
}
