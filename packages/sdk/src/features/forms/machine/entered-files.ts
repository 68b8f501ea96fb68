/** Finds the files in a change, which may be the only way left to reach an unsent photo. */
import { isFileId } from '../../../protocol/files/file-id.js';
import { isObject, valueIn } from './edits.js';

/** A file in the arguments of a change. Open it with `useFile` or `files(space).url`. */
export interface EnteredFile {
  /** The ID of the file. */
  readonly file: string;
  /** The `name` in the same object as the ID, if there is one. */
  readonly name: string | undefined;
}

export function filesIn(value: unknown, name?: string): EnteredFile[] {
  if (isFileId(value)) return [{ file: value, name }];
  if (Array.isArray(value)) return value.flatMap((item) => filesIn(item));
  if (!isObject(value)) return [];
  const beside = valueIn(value, 'name');
  return Object.values(value)
    .flatMap((part) => filesIn(part, typeof beside === 'string' ? beside : undefined));
}
