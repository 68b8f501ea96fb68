/** Lists all keyboard shortcuts. */
import { Dialog } from '../basics/Dialog.js';

const KEYS: readonly (readonly [title: string, keys: readonly (readonly [string, string])[]])[] = [
  [
    'Anywhere',
    [
      ['C or N', 'New booking'],
      ['/ or Ctrl K', 'Search'],
      ['Ctrl Z', 'Undo'],
      ['Ctrl Y', 'Redo'],
      ['I', 'Notifications'],
      ['O', 'Work offline or go online'],
      ['?', 'This list'],
    ],
  ],
  [
    'Navigation',
    [
      ['T', 'Today'],
      ['J', 'Next day, week or month'],
      ['K or P', 'Previous day, week or month'],
      ['D, W, M', 'Day, week, month'],
      ['G', 'Go to a date'],
    ],
  ],
  [
    'In the month view',
    [
      ['Arrows', 'Select another day'],
      ['Home, End', 'Start or end of the week (with Ctrl: of the month)'],
      ['PgUp, PgDn', 'Previous or next month'],
      ['Enter', 'Book on that day'],
      ['Tab', 'Open the day, or go to its bookings'],
      ['Alt arrows', 'Move the booking to another day or week'],
    ],
  ],
  [
    'On a selected booking',
    [
      ['↑ ↓', 'Previous or next booking'],
      ['Enter', 'Show its details'],
      ['E', 'Edit it'],
      ['Delete', 'Cancel it'],
      ['Alt ↑ ↓', 'Move it 15 minutes earlier or later'],
      ['Alt ← →', 'Move it to another day or room'],
      ['Alt Shift ↑ ↓', 'Make it end earlier or later'],
    ],
  ],
  [
    'In a form',
    [
      ['Enter', 'Book or save'],
      ['Esc', 'Close'],
    ],
  ],
];

export function KeysDialog({ onClose }: { onClose(): void }) {
  return (
    <Dialog title="Keyboard shortcuts" testId="keys-dialog" onClose={onClose} onSubmit={onClose}>
      <div className="keys">
        {KEYS.map(([title, keys]) => (
          <section key={title}>
            <h3>{title}</h3>
            <dl>
              {keys.map(([key, what]) => (
                <div key={key}>
                  <dt>
                    <kbd>{key}</kbd>
                  </dt>
                  <dd>{what}</dd>
                </div>
              ))}
            </dl>
          </section>
        ))}
      </div>
      <footer className="dialog-foot">
        <span className="grow" />
        <button type="submit" className="primary" data-first>
          Close
        </button>
      </footer>
    </Dialog>
  );
}
