/** The button that opens the agenda of a booking. It shows how the agenda's plain text begins. */
import { Icon } from '../basics/icons.js';

export function AgendaButton({ agenda, onOpen }: { readonly agenda: string; onOpen(): void }) {
  const start = agenda.slice(0, 200).split('\n').filter((line) => line.trim() !== '').join(' · ');
  return (
    <button type="button" className="to-agenda" onClick={onOpen} data-testid="open-agenda">
      <Icon name="agenda" />
      <strong>Agenda</strong>
      <span className="hint one-line grow" dir="auto">{start || 'No agenda yet'}</span>
      <Icon name="right" />
    </button>
  );
}
