/** Puts a change that was not saved into words. */

/** Messages for the rejections that don't come with their own text from app.ts. */
const REASONS: Record<string, string> = {
  forbidden: 'You no longer have permission to do that.',
  'managers-only': 'Only an admin can do that.',
  'last-manager': 'The workspace needs another admin first.',
  'space-deleted': 'The workspace was deleted.',
  'not-unique': 'That exists already.',
  'key-in-use': 'That has been added already.',
  'row-not-inserted': 'It changes something that could not be added as you saw it.',
  'reference-missing': 'It belongs to something that is no longer there.',
  'still-referenced': 'It is still in use, so it cannot be deleted.',
  'changed-meanwhile': 'Somebody else has changed it in the meantime.',
  'too-late': 'Somebody has changed the same thing since.',
  'text-missing': 'The text that you edited is no longer there.',
  'mutation-failed': 'The app ran into an error. You can try again once that is fixed.',
  'row-not-migrated': 'This item could not be converted for the new version of the app yet.',
  'update-newer': 'It needs a feature that has been withdrawn.',
  'app-outdated': 'It was made on a page that was out of date.',
};

export function reasonOf({ code, detail }: { code: string; detail?: unknown }): string {
  return typeof detail === 'string' ? detail : (REASONS[code] ?? `Reason: ${code}.`);
}

/** The names of users and rows by their IDs. */
type Names = ReadonlyMap<string, string>;

export function enteredInWords(entered: unknown, names?: Names): string {
  if (typeof entered !== 'object' || entered === null) return String(entered ?? '');
  return Object.entries(entered)
    .filter(([field]) => field !== 'id')
    .map(([field, value]) => `${field}: ${textOf(value, names)}`)
    .join(', ');
}

function textOf(value: unknown, names?: Names): string {
  if (typeof value === 'string') return names?.get(value) ?? value;
  if (value instanceof Date) return value.toLocaleString();
  if (typeof value !== 'object' || value === null) return String(value ?? 'empty');
  const isCollection = value instanceof Set || value instanceof Map;
  const parts = isCollection ? [...value] : Object.values(value);
  return parts.map((part) => textOf(part, names)).join(' ');
}
