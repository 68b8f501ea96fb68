/**
 * `oxbow space import`: loads a file of `group.export()` or `oxbow space export` into a running
 * server. Nothing is written before the whole file and all its spaces have been checked. All spaces
 * stay closed until each has its rows, because the rights to one may lie in another. The spaces
 * record how far they are (space/import-mark.ts), so the command itself remembers nothing.
 */
import { createReadStream, statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { errorMessage, OxbowError, type SpaceId } from '@oxbow/sdk/protocol';
import {
  IMPORT_CHARS_MAX, IMPORT_LINES_MAX,
  type ImportAnswer, type ImportOrder, type ImportProgress, type NumberedLine,
} from '../../group/tasks/import-task.js';
import { askNode, type NodeFlags } from '../asking/ask-node.js';
import { readExport, type ExportedSpace } from './export-file.js';
import { textLines } from './text-lines.js';

export interface ImportFlags extends Pick<ImportOrder, 'dates'> {
  readonly space?: SpaceId | undefined;
  readonly appVersion?: number | undefined;
  readonly unchecked?: boolean | undefined;
  readonly intoDeleted?: boolean | undefined;
}

export interface Imported extends Pick<ExportedSpace, 'rows' | 'namesFiles'> {
  readonly space: SpaceId;
  /** True: an earlier run had imported all of it. */
  readonly wasThere: boolean;
}

/** Gives an order to the leader of a space. */
export type Give = (space: SpaceId, order: ImportOrder) => Promise<ImportProgress>;

interface Target {
  readonly exported: ExportedSpace;
  readonly space: SpaceId;
  progress: ImportProgress;
}

/** Errors: `import-invalid`, `config-invalid`, and those of `give`. */
export async function importFile(
  path: string, flags: ImportFlags, give: Give,
): Promise<readonly Imported[]> {
  const targets = targetsOf(await readExport(linesIn(path)), flags);
  const order = async (
    target: Target, step: ImportOrder['step'], from = 0, lines: readonly NumberedLine[] = [],
  ): Promise<void> => {
    const { id, app, version = flags.appVersion, statedVersion, outcomesSince } = target.exported;
    const { dates, unchecked: isUnchecked, intoDeleted: mayFillDeleted } = flags;
    target.progress = await give(target.space, {
      step, id, app, version, statedVersion, outcomesSince, from, lines,
      dates, isUnchecked, mayFillDeleted,
    });
    const due = step === 'take' ? from + lines.length : 0;
    if (target.progress.items < due || (step === 'end' && !target.progress.isEnded)) {
      throw new OxbowError('space-importing', `'${target.space}' has lost a part of the import. Run the command again.`);
    }
  };

  for (const target of targets) await order(target, 'check');
  const open = targets.filter(({ progress }) => !progress.isEnded);
  if (open.length > 0) {
    await inParts(path, targets, (target, from, lines) => order(target, 'check', from, lines));
    try {
      for (const target of open) await order(target, 'begin');
      await inParts(path, targets, (target, from, lines) => order(target, 'take', from, lines));
      for (const target of open) await order(target, 'end', target.exported.items);
    } catch (cause) {
      if (!(cause instanceof OxbowError)) throw cause;
      throw new OxbowError(cause.code, `${cause.message} ${UNFINISHED}`, { cause });
    }
  }
  return targets.map((target) =>
    ({ ...target.exported, space: target.space, wasThere: !open.includes(target) }));
}

const UNFINISHED = 'The import has begun: its spaces stay closed until the same command has ended it, or they are deleted.';

function targetsOf(spaces: readonly ExportedSpace[], flags: ImportFlags): readonly Target[] {
  const isOfGroup = spaces.every(({ space }) => space !== undefined);
  const { space: named, appVersion, dates, unchecked } = flags;
  if (isOfGroup && (named ?? appVersion ?? dates ?? unchecked) !== undefined) {
    throw new OxbowError('config-invalid', 'The file of a group has its names, versions and types. Leave out --space, --app-version, --dates and --unchecked.');
  }
  return spaces.map((exported) => {
    const space = exported.space ?? named;
    if (space !== undefined) return { exported, space, progress: { items: 0, isEnded: false } };
    throw new OxbowError('config-invalid', 'A file of `oxbow space export` does not name its space. Give --space.');
  });
}

/** Calls `send` with the items that each space lacks, as many at a time as fit into one order. */
async function inParts(
  path: string, targets: readonly Target[],
  send: (target: Target, from: number, lines: readonly NumberedLine[]) => Promise<void>,
): Promise<void> {
  let part = { at: 0, from: 0, chars: 0, lines: new Array<NumberedLine>() };
  const flush = async (): Promise<void> => {
    const { at, from, lines } = part;
    const target = targets[at];
    part = { at, from: from + lines.length, chars: 0, lines: [] };
    if (target === undefined || target.progress.isEnded) return;
    const had = Math.max(0, target.progress.items - from);
    if (had < lines.length) await send(target, from + had, lines.slice(had));
  };
  const found = await readExport(linesIn(path), async (at, line) => {
    const isFull = part.lines.length === IMPORT_LINES_MAX ||
      part.chars + line[1].length > IMPORT_CHARS_MAX;
    if (at !== part.at || isFull) await flush();
    if (at !== part.at) part = { ...part, at, from: 0 };
    part.lines.push(line);
    part.chars += line[1].length;
  });
  const isSame = found.length === targets.length &&
    found.every(({ id }, at) => id === targets[at]?.exported.id);
  if (!isSame) throw new OxbowError('import-invalid', `'${path}' has changed while it was read.`);
  await flush();
}

const linesIn = (path: string): AsyncIterable<NumberedLine> => textLines(bytesIn(path));

async function* bytesIn(path: string): AsyncGenerator<Uint8Array> {
  try {
    if (!statSync(path).isFile()) throw new Error('it must be a file, because it is read several times');
    yield* createReadStream(path);
  } catch (cause) {
    throw new OxbowError('config-invalid', `Cannot read '${path}': ${errorMessage(cause)}.`, { cause });
  }
}

/** These pass: a leader is elected, or the space moves. */
const PASSING = ['not-leader', 'server-busy', 'server-starting'];
const PATIENCE_MS = 60_000;
const PAUSE_MS = 250;

/** Errors: those of `askNode` and of the leader. */
export const giveThrough = (node: NodeFlags): Give => async (space, order) => {
  const path = `/cluster/space/import?name=${encodeURIComponent(space)}`;
  const since = performance.now();
  for (;;) {
    const answer = await askNode<ImportAnswer>(node, { path, method: 'POST', body: order })
      .catch((cause: unknown) => {
        // An older node takes only GET at addresses that it does not know.
        if (!(cause instanceof OxbowError) || cause.code !== 'method-not-allowed') throw cause;
        return { code: 'nodes-outdated', message: 'This node does not know imports. Update all nodes first.' };
      });
    if (!('code' in answer)) return answer;
    if (!PASSING.includes(answer.code) || performance.now() - since > PATIENCE_MS) {
      throw new OxbowError(answer.code, answer.message);
    }
    await sleep(PAUSE_MS);
  }
};
