/**
 * The file that the user wants to import. The code that reads calendar files is loaded when the
 * first file is chosen. The service worker keeps it, so this also works offline.
 */
import type { UnknownZone } from '../../ics/event.js';
import type { readCalendar, ReadResult } from '../../ics/read.js';
import type { Window } from '../../ics/recurrence.js';
import type { Clock } from '../../time/clock.js';

export interface ImportFile {
  readonly name: string;
  readonly result: ReadResult;
  /**
   * In this time, all dates on which the file's events repeat are in `result`. Undefined if a part
   * of the file could not be read.
   */
  readonly whole: Window | undefined;
  /**
   * All events whose time zone is unknown, including those for which the user has chosen one since.
   */
  readonly asked: readonly UnknownZone[];
  /** The user's choices: an IANA name for each unknown name in the file. */
  readonly answers: ReadonlyMap<string, string>;
  /**
   * Reads the file again with the user's choice for one unknown name. `zone` is an IANA name, or
   * empty to leave these events out.
   */
  answer(name: string, zone: string): ImportFile;
}

interface Reading {
  readonly name: string;
  readonly bytes: Uint8Array;
  readonly read: typeof readCalendar;
  readonly window: Window;
  readonly now: number;
  readonly localZone: string;
}

function readWith(
  reading: Reading, answers: ReadonlyMap<string, string>, askedBefore: readonly UnknownZone[],
): ImportFile {
  const { name, bytes, read, window, now, localZone } = reading;
  const result = read(bytes, { window, localZone, zones: answers });
  const known = new Set(askedBefore.map((zone) => zone.name));
  const asked = [...askedBefore, ...result.unknownZones.filter((zone) => !known.has(zone.name))];
  const isWhole = result.problems.every(({ isChoice }) => isChoice);
  return {
    name, result, asked, answers,
    whole: isWhole ? { from: now, to: window.to } : undefined,
    answer(unknown, zone) {
      const changed = new Map(answers);
      if (zone === '') changed.delete(unknown);
      else changed.set(unknown, zone);
      return readWith(reading, changed, asked);
    },
  };
}

/**
 * Reads the chosen file. Rejects if the file is gone, or if the code for calendar files cannot be
 * loaded.
 */
export async function openImportFile(file: File, now: number, clock: Clock): Promise<ImportFile> {
  const { readCalendar: read, TEXT_MAX } = await import('../../ics/read.js');
  // A character has up to four bytes, so this is enough for TEXT_MAX characters. A longer text is
  // refused anyway.
  const bytes = new Uint8Array(await file.slice(0, TEXT_MAX * 4).arrayBuffer());
  const today = clock.dayStart(now);
  const window = { from: clock.addDays(today, -31), to: clock.addDays(today, 366) };
  return readWith(
    { name: file.name, bytes, read, window, now, localZone: clock.zone }, new Map(), []);
}
