/**
 * Keeps a file in the data directory that says to which app the data belongs. The stored rows do
 * not say so. The server of another app would read them as its own, and refuse updates that clients
 * still send.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { noteFile, type NoteFile } from './note-file.js';

const FILE = 'app.json';

/**
 * The first app that uses a data directory owns it from then on, in all versions of the app.
 * Errors: `data-other-app`, `data-unavailable`.
 */
export function mustBelongTo(app: string, data: string): void {
  const note = noteOf(data);
  const owner = note.read()?.['name'];
  if (owner === app) return;
  if (typeof owner === 'string') throw otherApp({ app, owner, data });
  note.write({ name: app });
}

/**
 * Removes the file, because a restored backup may come from any app. Errors: `data-unavailable`.
 */
export function belongToNobody(data: string): void {
  noteOf(data).remove();
}

const noteOf = (data: string): NoteFile => noteFile(data, FILE);

interface Clash {
  readonly app: string;
  readonly owner: string;
  readonly data: string;
}

function otherApp({ app, owner, data }: Clash): OxbowError {
  return new OxbowError(
    'data-other-app',
    `Cannot serve the app '${app}' from the data directory '${data}': it belongs to the app '${owner}'. ` +
      `Name another directory. If it is the same app under a new name, delete '${FILE}' there.`,
  );
}
