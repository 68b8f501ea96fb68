/**
 * Reads a file for `oxbow space import` (space/import/export-lines.ts), checks that it is whole,
 * and sorts its lines by space. The file is read only once, and all later steps use that sorted
 * copy on disk. Only the shared texts of one space stay in memory, to find the files they name.
 */
import { createHash } from 'node:crypto';
import {
  fileIdsIn, FORM_TABLE, formIn, IdsInTexts, invariant, OxbowError, type SpaceId,
} from '@oxbow/sdk/internal';
import type { NumberedLine } from '../../group/tasks/import-task.js';
import { BadLine, badLine, quoted } from '../../space/import/bad-line.js';
import {
  canonical, readExportLine, type ExportLine, type RowItem,
} from '../../space/import/export-lines.js';
import type { Origin } from '../../space/import/plain-rows.js';
import { repeatedFieldIn } from '../../space/import/repeated-field.js';
import type { MistakeList } from './mistake-list.js';
import { sortable, type Extent, type Scratch, type ScratchList } from './scratch.js';

export interface SpaceInFile {
  readonly space: SpaceId;
  /** See `ImportCommand`. */
  readonly id: string;
  readonly version: number | undefined;
  readonly statedVersion: number | undefined;
  readonly outcomesSince: number;
  readonly origin: Origin;
  /** The number of its rows and lines of the ledger. */
  readonly items: number;
  /** The number of rows in the app's tables. */
  readonly rows: number;
  readonly namesFiles: boolean;
  readonly firstLine: number;
  /** Where its items are in the sorted copy. */
  readonly extent: Extent;
}

export interface SortedFile {
  /** Only the export of a group names its app. */
  readonly app: string | undefined;
  /** The spaces in the order of their names. It can be iterated once. */
  readonly spaces: Iterable<SpaceInFile>;
  /** The rows and the lines of the ledger, in the order of the file. */
  itemsOf(space: SpaceInFile): Iterable<NumberedLine>;
}

export interface ReadingParts {
  /** The space of the lines that name none. */
  readonly space?: SpaceId | undefined;
  readonly scratch: Scratch;
  /** Gets the bad lines of a plain file, which are left out. */
  readonly mistakes: MistakeList;
}

/** Errors: `import-invalid`, `config-invalid`. */
export async function readExport(
  lines: AsyncIterable<NumberedLine>, { space: named, scratch, mistakes }: ReadingParts,
): Promise<SortedFile> {
  const file = new FileReading(named);
  const sorter = scratch.sorter();
  for await (const [number, text] of lines) {
    try {
      const line = file.take(text, number);
      // A name has no blanks, and a blank sorts before all of its characters.
      if (line !== undefined) sorter.add(`${line.space} ${sortable(number)} ${line.text}`);
    } catch (error) {
      // A group's file has a checksum, so it cannot be corrected line by line.
      if (file.app !== undefined || !(error instanceof BadLine)) throw error;
      mistakes.add(error.mistake);
    }
  }
  file.mustBeWhole();
  const copy = scratch.list();
  return {
    app: file.app,
    spaces: spacesIn(sorter.sorted(), copy, mistakes),
    *itemsOf({ extent }) {
      for (const line of copy.lines(extent)) yield numberedLineIn(line);
    },
  };
}

function numberedLineIn(line: string): NumberedLine {
  const blank = line.indexOf(' ');
  return [Number(line.slice(0, blank)), line.slice(blank + 1)];
}

/**
 * Finds the space of each line. The export of a group has a head, its spaces and an end, whereas a
 * plain file has only rows.
 */
class FileReading {
  app: string | undefined;
  readonly #named: SpaceId | undefined;
  readonly #checksum = createHash('sha256');
  /** The space that the file of a group has named last. */
  #present: SpaceId | undefined;
  #lines = 0;
  #isEnded = false;
  readonly #plainRows = { withSpace: 0, without: 0 };

  constructor(named: SpaceId | undefined) {
    this.#named = named;
  }

  /** Returns the line as it is hashed, if it belongs to a space. */
  take(given: string, number: number): { space: SpaceId; text: string } | undefined {
    this.#lines += 1;
    const line = readExportLine(given, number);
    if (this.#isEnded) throw misplaced(number);
    if (line.kind === 'end') return this.#onEnd(line.sha256, number);
    const hashed = canonical(given);
    const text = hashed.trimEnd();
    if (text !== given) mustRepeatNoField(given, number);
    if (line.kind === 'head') {
      if (this.#lines > 1) throw misplaced(number);
      this.app = line.app;
      this.#checksum.update(hashed);
      return undefined;
    }
    if (this.app === undefined) return { space: this.#spaceOfPlain(line, number), text };
    this.#checksum.update(hashed);
    if (line.kind === 'space') this.#present = line.space;
    const isPlain = line.kind === 'row' && (line.key === undefined || line.space !== undefined);
    if (isPlain || this.#present === undefined) throw misplaced(number);
    return { space: this.#present, text };
  }

  #spaceOfPlain(line: ExportLine, number: number): SpaceId {
    if (line.kind !== 'row') throw misplaced(number);
    if (line.key !== undefined) {
      throw badLine(number, 'has a `key`, which only the file of a group may have. Move it into `row`.');
    }
    if (line.space !== undefined && this.#named !== undefined) {
      throw new OxbowError('config-invalid', `Line ${number} names its space. Leave out --space, and name the space on every line.`);
    }
    this.#plainRows[line.space === undefined ? 'without' : 'withSpace'] += 1;
    const space = line.space ?? this.#named;
    if (space === undefined) throw badLine(number, 'does not name its space, as other lines do. Add `space` to it.');
    return space;
  }

  #onEnd(sha256: string, number: number): undefined {
    if (this.app === undefined) throw misplaced(number);
    if (sha256 !== this.#checksum.digest('hex')) {
      throw invalid('The file does not match its checksum: it is damaged, or was edited. Use it as it was exported.');
    }
    this.#isEnded = true;
  }

  mustBeWhole(): void {
    if (this.#lines === 0) throw invalid('The file is empty. Copy or export it again.');
    if (this.app !== undefined && !this.#isEnded) {
      throw invalid('The file is cut off: its last line is missing. Copy or export it again.');
    }
    const { withSpace, without } = this.#plainRows;
    if (this.#named === undefined && withSpace === 0 && without > 0) {
      throw new OxbowError('config-invalid', 'The file does not name its space. Give --space, or add `space` to each line.');
    }
  }
}

function mustRepeatNoField(line: string, number: number): void {
  const name = repeatedFieldIn(line);
  if (name === undefined) return;
  throw badLine(number, `has the field ${quoted(name)} twice in one object. Remove one of them.`, 'repeated');
}

/** Returns each space once its items are in `copy`. */
function* spacesIn(
  sorted: Iterable<string>, copy: ScratchList, mistakes: MistakeList,
): Generator<SpaceInFile> {
  let reading: SpaceReading | undefined;
  for (const line of sorted) {
    const blank = line.indexOf(' ');
    // reason: `readExport` has put the name of a space there.
    const space = line.slice(0, blank) as SpaceId;
    const numbered = numberedLineIn(line.slice(blank + 1));
    if (reading?.space !== space) {
      if (reading !== undefined) yield reading.finish();
      reading = new SpaceReading(space, numbered[0], copy, mistakes);
    }
    reading.take(numbered);
  }
  if (reading !== undefined) yield reading.finish();
}

/** What the lines of one space say about it. */
class SpaceReading {
  readonly space: SpaceId;
  readonly #firstLine: number;
  readonly #copy: ScratchList;
  readonly #from: number;
  readonly #mistakes: MistakeList;
  readonly #hash = createHash('sha256');
  readonly #texts = new IdsInTexts();
  readonly #facts = { outcomesSince: 0, items: 0, rows: 0, namesFiles: false };
  /** Only in the file of a group. */
  #version: number | undefined;
  #statedVersion: number | undefined;
  /** Several plain exports may have been joined, or their lines sorted, so these are sums. */
  readonly #counted = { unended: 0, lines: 0 };

  constructor(space: SpaceId, firstLine: number, copy: ScratchList, mistakes: MistakeList) {
    this.space = space;
    this.#firstLine = firstLine;
    this.#copy = copy;
    this.#from = copy.end();
    this.#mistakes = mistakes;
  }

  take([number, text]: NumberedLine): void {
    const line = readExportLine(text, number);
    if (line.kind === 'space') {
      if (number !== this.#firstLine) throw misplaced(number);
      this.#version = 1;
      this.#facts.outcomesSince = line.outcomesSince;
      return;
    }
    invariant(line.kind === 'row' || line.kind === 'ledger', 'a head or an end is in no space');
    this.#copy.add(`${number} ${text}`);
    this.#hash.update(`${text}\n`);
    this.#facts.items += 1;
    if (line.kind === 'row') this.#onRow(line, text, number);
  }

  #onRow(line: RowItem, text: string, number: number): void {
    const facts = this.#facts;
    if (line.key === undefined) this.#onPlainRow(line, number);
    if (!line.table.startsWith('.')) {
      facts.rows += 1;
      facts.namesFiles ||= [...fileIdsIn(text)].length > 0;
      if (!facts.namesFiles) this.#texts.add(line.table, line.row);
    } else if (line.table === FORM_TABLE && line.key !== undefined) {
      this.#version = formIn([{ ...line, key: '' }])?.version ?? this.#version;
    }
  }

  /** A plain export has no other lines, so its rows carry the version and the count. */
  #onPlainRow({ appVersion, isFirst, lines }: RowItem, number: number): void {
    this.#statedVersion ??= appVersion;
    if (appVersion !== undefined && appVersion !== this.#statedVersion) {
      const what = 'begins rows of another version of the app. Open both spaces, and export them again.';
      this.#mistakes.add(badLine(number, what).mistake);
    }
    if (isFirst) this.#counted.unended += 1;
    if (lines !== undefined) {
      this.#counted.unended -= 1;
      this.#counted.lines += lines;
    }
  }

  finish(): SpaceInFile {
    const { space } = this;
    const { items, namesFiles } = this.#facts;
    const { unended, lines } = this.#counted;
    if (unended > 0) this.#lacksLines(`The export for '${space}' is cut off: its last line is missing.`);
    else if (items < lines) this.#lacksLines(`The export for '${space}' has only ${items} of its ${lines} lines.`);
    return {
      ...this.#facts, space, id: this.#hash.digest('hex'), origin: this.#origin(),
      version: this.#version, statedVersion: this.#statedVersion,
      namesFiles: namesFiles || this.#texts.ids().length > 0,
      firstLine: this.#firstLine, extent: [this.#from, this.#copy.end()],
    };
  }

  #origin(): Origin {
    const { unended, lines } = this.#counted;
    const hasVersion = (this.#version ?? this.#statedVersion) !== undefined;
    if (lines > 0 && this.#facts.items > lines) return 'mixed';
    return hasVersion || lines > 0 || unended > 0 ? 'exported' : 'written';
  }

  #lacksLines(problem: string): void {
    this.#mistakes.addOfSpace(this.#firstLine, invalid(`${problem} Copy or export it again. ` +
      "If you have removed rows on purpose, remove the count too, as `jq -c 'del(.first, .lines)'` does."));
  }
}

const invalid = (message: string): OxbowError => new OxbowError('import-invalid', message);

const misplaced = (number: number): OxbowError => invalid(`Line ${number} does not belong there. ` +
  'Lines of the file were moved or removed, or two files were joined. Use it as it was exported.');
