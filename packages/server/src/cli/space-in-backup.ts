/** `oxbow space list` and `oxbow space export` with `--backup`, which need no server. */
import { OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { BackupReader, type BackupReport } from '../backup/backup-file.js';
import { figuresIn, rowLinesIn, type SpaceFigures } from '../backup/space-figures.js';
import { SpaceLines } from '../space/import/row-line.js';
import { isRowKey, isSpaceKey, spaceNumberOf, spaceOf } from '../store/records/store-keys.js';
import { readSpaceRecord } from '../store/records/store-records.js';
import { inputOf } from './backup.js';
import { complain } from './program/terminal.js';

const EXIT_CAREFUL = 2;

export async function listBackedUp(path: string): Promise<readonly SpaceFigures[]> {
  const backup = await BackupReader.open(inputOf(path));
  const spaces = await figuresIn(backup.chunks());
  passOnCaution(backup.report());
  return spaces;
}

/**
 * Gives `write` the lines of the space's rows. They end only when the whole backup is checked.
 * Errors: `space-unknown`, and those of a backup.
 */
export async function exportBackedUp(
  path: string, space: SpaceId, write: (lines: AsyncIterable<string>) => Promise<void>,
): Promise<BackupReport> {
  const backup = await BackupReader.open(inputOf(path));
  await write(linesOf(backup, space)).finally(() => backup.close());
  passOnCaution(backup.report());
  return backup.report();
}

async function* linesOf(backup: BackupReader, space: SpaceId): AsyncGenerator<string> {
  const spaceLines = new SpaceLines();
  let found: ReturnType<typeof readSpaceRecord> | undefined;
  let hasRows = false;
  for await (const { records } of backup.chunks()) {
    // The records about the spaces come before all rows.
    const about = records.find(({ key }) => isSpaceKey(key) && spaceOf(key) === space);
    if (about !== undefined) found = readSpaceRecord(about.key, about.value.toString());
    const rows = records.filter(({ key }) => isRowKey(key) && spaceNumberOf(key) === found?.number);
    const text = rowLinesIn(rows, spaceLines);
    hasRows ||= text !== '';
    yield text;
  }
  if (hasRows || (found !== undefined && found.deleted === undefined)) return;
  throw new OxbowError('space-unknown', `The backup has no space '${space}'. \`oxbow space list --backup\` names all that it has.`);
}

function passOnCaution({ caution }: BackupReport): void {
  if (caution === undefined) return;
  process.exitCode = EXIT_CAREFUL;
  complain(`CAREFUL: ${caution}`);
}
