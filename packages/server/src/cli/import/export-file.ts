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
import { badLine, canonical, readExportLine } from '../../space/import/export-lines.js';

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
  const whole = createHash('sha256');
  const spaces: SpaceReading[] = [];
  let app: string | undefined;
  let statedVersion: number | undefined;
  let isEnded = false;
  // Several exports may have been joined, or their lines sorted.
  const counted = { unended: 0, lines: 0 };
  for await (const [number, text] of lines) {
    const line = readExportLine(text, number);
    const misplaced = (): OxbowError => badLine(number, 'does not belong there. ' +
      'Lines of the file were moved or removed, or two files were joined. Use it as it was exported.');
    if (isEnded) throw misplaced();
    if (line.kind === 'end') {
      if (app === undefined) throw misplaced();
      if (line.sha256 !== whole.digest('hex')) throw changed();
      isEnded = true;
      continue;
    }
    const hashed = canonical(text);
    whole.update(hashed);
    if (line.kind === 'head') {
      if (app !== undefined || spaces.length > 0) throw misplaced();
      ({ app } = line);
    } else if (line.kind === 'space') {
      const isTwice = spaces.some(({ facts }) => facts.space === line.space);
      if (app === undefined || isTwice || spaces.length === SPACES_MAX) throw misplaced();
      spaces.push(reading({ ...line, app, version: 1 }));
    } else {
      const isPlain = line.kind === 'row' && line.key === undefined;
      if (isPlain && app === undefined && spaces.length === 0) spaces.push(reading(PLAIN));
      const present = spaces.at(-1);
      if (present === undefined || isPlain !== (app === undefined)) throw misplaced();
      const { facts, hash, texts } = present;
      hash.update(hashed);
      facts.items += 1;
      if (isPlain && line.appVersion !== undefined) {
        statedVersion ??= line.appVersion;
        if (line.appVersion !== statedVersion) throw badLine(number, 'begins rows of another version of the app. Open both spaces, and export them again.');
      }
      if (isPlain && line.isFirst) counted.unended += 1;
      if (isPlain && line.lines !== undefined) {
        counted.unended -= 1;
        counted.lines += line.lines;
      }
      if (line.kind === 'row' && !line.table.startsWith('.')) {
        facts.rows += 1;
        facts.namesFiles ||= [...fileIdsIn(hashed)].length > 0;
        if (!facts.namesFiles) texts.add(line.table, line.row);
      } else if (line.kind === 'row' && line.table === FORM_TABLE) {
        facts.version = formIn([{ ...line, key: '' }])?.version ?? facts.version;
      }
      await take(spaces.length - 1, [number, hashed.trimEnd()]);
    }
  }
  if (app !== undefined && !isEnded) throw invalid('The file is cut off: its last line is missing. Copy or export it again.');
  if (app === undefined && spaces.length === 0) throw invalid('The file is empty. Copy or export it again.');
  const found = spaces[0]?.facts.items ?? 0;
  if (counted.unended > 0) throw incomplete('The file is cut off: its last line is missing.');
  if (found < counted.lines) throw incomplete(`The file has only ${found} of its ${counted.lines} lines.`);
  return spaces.map(({ facts, hash, texts }) => ({
    ...facts, statedVersion, id: hash.digest('hex'),
    namesFiles: facts.namesFiles || texts.ids().length > 0,
  }));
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

const incomplete = (problem: string): OxbowError => invalid(`${problem} Copy or export it again. ` +
  "If you have removed rows on purpose, remove the count too, as `jq -c 'del(.first, .lines)'` does.");

const changed = (): OxbowError =>
  invalid('The file does not match its checksum: it is damaged, or was edited. Use it as it was exported.');
