/**
 * Reads a file for `oxbow space import` (space/import/export-lines.ts), and checks that it is
 * whole. Only the characters of shared texts stay in memory, to find the files that they name, so
 * the command reads the file once for each of its steps.
 */
import { createHash } from 'node:crypto';
import { IdsInTexts } from '@oxbow/sdk/internal';
import { FORM_TABLE, formIn } from '@oxbow/sdk/model';
import { fileIdsIn, OxbowError, type SpaceId } from '@oxbow/sdk/protocol';
import type { NumberedLine } from '../../group/tasks/import-task.js';
import {
  badLine, canonical, readExportLine, type ExportLine, type RowItem,
} from '../../space/import/export-lines.js';

export interface ExportedSpace {
  /** Undefined: the file is of `oxbow space export`, which does not name its space. */
  readonly space: SpaceId | undefined;
  /** See `ImportOrder`. */
  readonly id: string;
  readonly app: string | undefined;
  readonly version: number | undefined;
  readonly statedVersion: number | undefined;
  readonly outcomesSince: number;
  /** The number of its rows and lines of the ledger. */
  readonly items: number;
  /** The number of rows in the app's tables. */
  readonly rows: number;
  readonly namesFiles: boolean;
}

/** Gets each row and each line of the ledger, with the position of its space in the file. */
export type TakeItem = (space: number, line: NumberedLine) => Promise<void> | void;

const SPACES_MAX = 10_000;

/** Errors: `import-invalid`, and those of `take`. */
export async function readExport(
  lines: AsyncIterable<NumberedLine>, take: TakeItem = () => undefined,
): Promise<readonly ExportedSpace[]> {
  const file = new FileReading();
  for await (const [number, text] of lines) {
    const line = readExportLine(text, number);
    if (file.isEnded) throw misplaced(number);
    if (line.kind === 'end') {
      file.onEnd(line.sha256, number);
      continue;
    }
    const hashed = canonical(text);
    file.checksum.update(hashed);
    if (line.kind === 'head') {
      file.onHead(line.app, number);
    } else if (line.kind === 'space') {
      file.onSpace(line, number);
    } else {
      const position = file.onItem(line, hashed, number);
      await take(position, [number, hashed.trimEnd()]);
    }
  }
  return file.finish();
}

type LineOf<Kind> = Extract<ExportLine, { readonly kind: Kind }>;

/**
 * What the lines so far have said. The export of a group has a head, its spaces and an end. A plain
 * export, which `oxbow space export` writes, has only the rows of one space.
 */
class FileReading {
  readonly checksum = createHash('sha256');
  readonly #spaces: SpaceReading[] = [];
  /** Only the export of a group names its app. */
  #app: string | undefined;
  #isEnded = false;
  #statedVersion: number | undefined;
  /** Several plain exports may have been joined, or their lines sorted, so these are sums. */
  readonly #counted = { unended: 0, lines: 0 };

  get isEnded(): boolean {
    return this.#isEnded;
  }

  onHead(app: string, number: number): void {
    if (this.#app !== undefined || this.#spaces.length > 0) throw misplaced(number);
    this.#app = app;
  }

  onSpace(line: LineOf<'space'>, number: number): void {
    const app = this.#app;
    const isTwice = this.#spaces.some(({ facts }) => facts.space === line.space);
    if (app === undefined || isTwice || this.#spaces.length === SPACES_MAX) throw misplaced(number);
    this.#spaces.push(reading({ ...line, app, version: 1 }));
  }

  /** Returns the position of the item's space in the file. */
  onItem(line: LineOf<'row' | 'ledger'>, hashed: string, number: number): number {
    const isPlain = line.kind === 'row' && line.key === undefined;
    if (isPlain !== (this.#app === undefined)) throw misplaced(number);
    if (isPlain) this.#onPlainRow(line, number);
    const space = this.#spaces.at(-1);
    if (space === undefined) throw misplaced(number);
    space.hash.update(hashed);
    space.facts.items += 1;
    if (line.kind === 'row') noteRow(space, line, hashed);
    return this.#spaces.length - 1;
  }

  /** A plain export has no other lines, so its rows carry the version and the count. */
  #onPlainRow({ appVersion, isFirst, lines }: RowItem, number: number): void {
    if (this.#spaces.length === 0) this.#spaces.push(reading(PLAIN));
    this.#statedVersion ??= appVersion;
    if (appVersion !== undefined && appVersion !== this.#statedVersion) {
      throw badLine(number, 'begins rows of another version of the app. Open both spaces, and export them again.');
    }
    if (isFirst) this.#counted.unended += 1;
    if (lines !== undefined) {
      this.#counted.unended -= 1;
      this.#counted.lines += lines;
    }
  }

  onEnd(sha256: string, number: number): void {
    if (this.#app === undefined) throw misplaced(number);
    if (sha256 !== this.checksum.digest('hex')) throw changed();
    this.#isEnded = true;
  }

  /** Checks that no line is missing, and returns the spaces of the file. */
  finish(): readonly ExportedSpace[] {
    const isOfGroup = this.#app !== undefined;
    if (isOfGroup && !this.#isEnded) throw invalid('The file is cut off: its last line is missing. Copy or export it again.');
    if (!isOfGroup && this.#spaces.length === 0) throw invalid('The file is empty. Copy or export it again.');
    const { unended, lines } = this.#counted;
    const found = this.#spaces[0]?.facts.items ?? 0;
    if (unended > 0) throw incomplete('The file is cut off: its last line is missing.');
    if (found < lines) throw incomplete(`The file has only ${found} of its ${lines} lines.`);
    return this.#spaces.map(({ facts, hash, texts }) => ({
      ...facts, statedVersion: this.#statedVersion, id: hash.digest('hex'),
      namesFiles: facts.namesFiles || texts.ids().length > 0,
    }));
  }
}

function noteRow({ facts, texts }: SpaceReading, line: RowItem, hashed: string): void {
  if (!line.table.startsWith('.')) {
    facts.rows += 1;
    facts.namesFiles ||= [...fileIdsIn(hashed)].length > 0;
    if (!facts.namesFiles) texts.add(line.table, line.row);
  } else if (line.table === FORM_TABLE) {
    facts.version = formIn([{ ...line, key: '' }])?.version ?? facts.version;
  }
}

type Start = Pick<ExportedSpace, 'space' | 'app' | 'version' | 'outcomesSince'>;
type SpaceReading = ReturnType<typeof reading>;

const PLAIN: Start = { space: undefined, app: undefined, version: undefined, outcomesSince: 0 };

const reading = ({ space, app, version, outcomesSince }: Start) => ({
  hash: createHash('sha256'),
  texts: new IdsInTexts(),
  facts: { space, app, version, outcomesSince, items: 0, rows: 0, namesFiles: false },
});

const invalid = (message: string): OxbowError => new OxbowError('import-invalid', message);

const misplaced = (number: number): OxbowError => badLine(number, 'does not belong there. ' +
  'Lines of the file were moved or removed, or two files were joined. Use it as it was exported.');

const incomplete = (problem: string): OxbowError => invalid(`${problem} Copy or export it again. ` +
  "If you have removed rows on purpose, remove the count too, as `jq -c 'del(.first, .lines)'` does.");

const changed = (): OxbowError =>
  invalid('The file does not match its checksum: it is damaged, or was edited. Use it as it was exported.');
