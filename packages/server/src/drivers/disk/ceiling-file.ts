/**
 * Keeps the ceiling of this node's clock (time/ceiling.ts) in the file `clock` of the data
 * directory. It is written about once a second, so this must not block the process.
 *
 * Two records take turns. If the node crashes while it writes one of them, the other one is still
 * whole. Each record has its content twice, which shows whether it was written completely.
 */
import { fdatasync, readFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { fileModeIn, syncFolder } from '@oxbow/sdk/internal/disk';
import type { OxbowError } from '@oxbow/sdk/internal';
import { dataError } from './data-error.js';

export interface CeilingFile {
  /** Undefined: no other node has ever read this node's clock. */
  read(): number | undefined;
  /** Call this only after the last call is done. Errors: `data-unavailable`, `disk-full`. */
  save(ceilingUs: number, done: (error?: OxbowError) => void): void;
}

interface Entry {
  readonly number: number;
  readonly ceilingUs: number;
}

/** Disks write whole sectors of up to this size, so each record has its own. */
const SECTOR_BYTES = 4_096;

export function ceilingFile(folder: string): CeilingFile {
  const path = join(folder, 'clock');
  let newest = newestIn(path);
  async function write(ceilingUs: number): Promise<void> {
    const record = { number: (newest?.number ?? 0) + 1, ceilingUs };
    const file = await open(path, newest === undefined ? 'w' : 'r+', fileModeIn(folder));
    try {
      await file.write(textOf(record), (record.number % 2) * SECTOR_BYTES);
      // Not `file.datasync()`, which Yarn's Plug'n'Play lacks.
      await promisify(fdatasync)(file.fd);
    } finally {
      await file.close();
    }
    if (newest === undefined) syncFolder(folder);
    newest = record;
  }
  return {
    read: () => newest?.ceilingUs,
    save: (ceilingUs, done) => {
      write(ceilingUs).then(() => done(), (cause: unknown) => done(dataError(path, cause)));
    },
  };
}

const textOf = ({ number, ceilingUs }: Entry): string =>
  `${number} ${ceilingUs} ${number} ${ceilingUs} \n`.padEnd(128, ' ');

function newestIn(path: string): Entry | undefined {
  const text = textIn(path);
  const [odd, even] = [recordIn(text.slice(SECTOR_BYTES)), recordIn(text.slice(0, SECTOR_BYTES))];
  return (odd?.number ?? 0) > (even?.number ?? 0) ? odd : even;
}

function textIn(path: string): string {
  try {
    return readFileSync(path, 'latin1');
  } catch (cause) {
    // reason: the errors of `fs` have a code.
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return '';
    throw dataError(path, cause);
  }
}

function recordIn(text: string): Entry | undefined {
  const [number = 0, ceilingUs = 0, ...again] = text.split(' ', 4).map(Number);
  const isWhole = again[0] === number && again[1] === ceilingUs;
  return isWhole && number > 0 && ceilingUs > 0 ? { number, ceilingUs } : undefined;
}
