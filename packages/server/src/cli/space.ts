/**
 * `oxbow space …`: commands for single spaces, on a running server (`--url`), on the data of a
 * stopped one (`--data`), or on a database (`--engine`).
 */
import { createWriteStream, existsSync } from 'node:fs';
import { createInterface } from 'node:readline/promises';
import { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command, Option } from 'commander';
import {
  errorMessage, isSpaceId, OxbowError, type FileId, type SpaceId,
} from '@oxbow/sdk/internal';
import { importingAmong, importingText } from '../admin/import-doctor.js';
import type { NodeErased, CommandResult, SpaceCommand } from '../cluster/command.js';
import { withStoppedStore } from '../backup/backup-data.js';
import { commitLines } from '../backup/commit-lines.js';
import { throughPartialFile } from '../backup/partial-backup.js';
import {
  detailsOf, listSpaces, readSpace, rowLines, spaceUnknown, type SpaceDetails, type SpaceFigures,
  type SpacePart,
} from '../backup/space-figures.js';
import { printable } from '../drivers/process/printable.js';
import type { ClusterStatus } from '../cluster/status/cluster-status.js';
import { isOnDatabase, type ServerStatus } from '../cluster/status/database-status.js';
import { DatabaseData } from '../engine/postgres/backup/database-data.js';
import type { DatabaseUrl } from '../engine/postgres/sql/url.js';
import { askNode, readNode, URL_FLAG, type NodeFlags } from './asking/ask-node.js';
import { exportPast } from './backup.js';
import { openFolder } from './files/backup-files.js';
import { eraseFiles, sweepKept, sweepStopped } from './files/erase-files.js';
import { exportFiles, filesNamedIn, notingFiles } from './files/export-files.js';
import { importFiles } from './files/import-files.js';
import { filesOf } from './files/sources.js';
import { folderOption, withStore, withStoreOptions, type StoreFlags } from './files/store-flags.js';
import { withCount } from './import/counted-lines.js';
import { abandonImports, giveThrough, importFile, type ImportFlags } from './import/import-file.js';
import { omittedText } from './import/omissions.js';
import { withDatabaseOptions } from './asking/database-flags.js';
import { AT_FLAG, AT_HELP, readMoment } from './moment.js';
import { rewind } from './rewind.js';
import { exportBackedUp, listBackedUp } from './space-in-backup.js';
import { findCommits, logText, reachOf, type LogFilter, type ReadLog } from './space-log.js';
import { nodeIn, placeOf, type Place, type PlaceFlags } from './space-place.js';
import { table } from './table.js';
import { complain, say } from './program/terminal.js';

interface SpaceFlags extends StoreFlags, PlaceFlags, LogFilter {
  readonly backup?: string;
  readonly files?: string;
  readonly json?: boolean;
  readonly to?: string;
  readonly at?: string;
  readonly yes?: boolean;
}

interface SpaceImportFlags extends SpaceFlags, Omit<ImportFlags, 'space' | 'appVersion' | 'files'> {
  readonly space?: string;
  readonly appVersion?: string;
}

/**
 * The exit code if the command has done its work, but something may be missing or left. It has
 * printed a warning then.
 */
const EXIT_CAREFUL = 2;
const BACKUP_FLAG = '--backup <file>';
const BACKUP_HELP = 'a backup, instead of a server';
const POLL_MS = 300;
const OTHER_COPIES = 'Backups that were made before still have it: delete them when they are no longer needed.';
const DATABASE_COPIES = 'The rows are deleted in the database, but Oxbow cannot scrub its files, its write-ahead log, its ' +
  'standbys or its backups. See docs/operate/erasing.md, "On a database".';

export function spaceCommand(): Command {
  const command = new Command('space').description('Lists, shows, exports, imports, rewinds and erases single spaces.');
  command.addCommand(part('list', 'Prints all spaces: rows, size, last change.')
    .option(BACKUP_FLAG, BACKUP_HELP)
    .option('--json', 'prints one line of JSON for each')
    .action((flags: SpaceFlags) => list(flags)));
  command.addCommand(part('show', 'Prints what is in one space, by table, and which node leads it.')
    .argument('<space>', 'its name')
    .option('--json', 'prints it as JSON')
    .action((name: string, flags: SpaceFlags) => show(mustName(name), flags)));
  command.addCommand(part('log', 'Prints the recent commits of a space: who has changed which rows, and when.')
    .argument('<space>', 'its name')
    .option('--row <table/key>', 'only the commits that wrote this row, or any row of a table')
    .option('--user <user>', 'only the commits of this user')
    .option('--json', 'prints one line of JSON for each')
    .action((name: string, flags: SpaceFlags) => log(mustName(name), flags)));
  command.addCommand(withStoreOptions(part('export', 'Writes all rows of a space, one line of JSON for each.'))
    .argument('<space>', 'its name')
    .option('--to <file>', 'file to write; nothing is overwritten (default: standard output)')
    .option(AT_FLAG, AT_HELP)
    .option(BACKUP_FLAG, `${BACKUP_HELP}; give its folder of files as --files-store`)
    .addOption(folderOption('OXBOW_EXPORT_FILES', 'also saves the files that the rows name, in this folder'))
    .action((name: string, flags: SpaceFlags) => exportSpace(mustName(name), flags)));
  command.addCommand(ofNode(new Command('import'))
    .description('Loads rows that you have converted, or a file of `oxbow space export` or `group.export()`. It overwrites nothing, and may be repeated.')
    .argument('<file>', 'the file')
    .option('--space <name>', 'the space to fill, if the lines of the file name none')
    .addOption(folderOption('OXBOW_IMPORT_FILES', 'also uploads the files that the rows name, from this folder of export --files'))
    .option('--dry-run', 'checks the whole file against the server, and writes nothing')
    .option('--app-version <n>', 'the version of the app that wrote the rows (default: what the file says, or that of the server)')
    .addOption(new Option('--dates <as>', 'what texts like dates are, if neither the file nor a schema says it').choices(['dates', 'text']))
    .option('--unchecked', 'takes the rows as they are, even if they break their schemas or constraints')
    .option('--into-deleted', 'also fills spaces that an operator has deleted')
    .option('--start-over', 'first deletes what an unfinished import has written into these spaces')
    .action((path: string, flags: SpaceImportFlags) => importSpaces(path, flags)));
  command.addCommand(ofNode(new Command('abandon-imports'))
    .description('Empties and opens all spaces that unfinished imports keep closed.')
    .option('--yes', 'does not ask whether you are sure')
    .action((flags: SpaceFlags) => abandon(flags)));
  command.addCommand(ofNode(new Command('rewind'))
    .description('Sets the rows of spaces back to a moment of the past. A second rewind can take that back.')
    .argument('<spaces...>', 'their names; `acme/*` stands for all that begin with acme/')
    .requiredOption(AT_FLAG, AT_HELP)
    .option('--with-rights', 'also rewinds the tables that give rights, which lets removed members back in')
    .option('--yes', 'does not ask whether you are sure')
    .action((names: string[], flags: RewindFlags) => rewindSpaces(names, flags)));
  command.addCommand(erasing('delete', 'Deletes a space for good: here, on all nodes, and on the devices that hold it.')
    .action((name: string, flags: SpaceFlags) => erase({ kind: 'delete-space', name: mustName(name) }, flags)));
  command.addCommand(erasing('forget-history', 'Keeps the rows of a space, and erases all that was deleted or overwritten in it.')
    .action((name: string, flags: SpaceFlags) => erase({ kind: 'forget-history', name: mustName(name) }, flags)));
  return command;
}

const part = (name: string, description: string): Command => ofNode(new Command(name)
  .description(description)
  .option('--data <folder>', 'data directory of a server that is stopped'));

const ofNode = (command: Command): Command => withDatabaseOptions(command, 'a database; changes go through one of its nodes')
  .option(URL_FLAG, 'a running server, any node: http://127.0.0.1:8787')
  .option('--admin-token-file <file>', 'the token of its operators, for --url')
  .option('--cluster-secret-file <file>', 'the cluster\'s secret, instead of that token');

const erasing = (name: string, description: string): Command =>
  withStoreOptions(part(name, description))
    .argument('<space>', 'its name')
    .option('--yes', 'does not ask whether you are sure');

async function list(flags: SpaceFlags): Promise<void> {
  const backup = backupIn(flags);
  const spaces = await (backup === undefined ? figuresAt(placeOf(flags)) : listBackedUp(backup));
  if (flags.json === true) await print(linesOf(spaces));
  else say(table(HEADS, spaces.map(rowOf)));
  const closed = importingAmong(spaces);
  if (closed.length > 0 && flags.json !== true) say(`\n${importingText(closed)}`);
}

function backupIn({ backup, data, url, engine, at }: SpaceFlags): string | undefined {
  if (backup === undefined || (data ?? url ?? engine ?? at) === undefined) return backup;
  throw invalid('with --backup, leave out --data, --url, --engine and --at');
}

function figuresAt(place: Place): Promise<readonly SpaceFigures[]> {
  if ('node' in place) return figuresFrom(place.node);
  if ('database' in place) return new DatabaseData(place.database).listSpaces();
  return withStoppedStore(place.data, async ({ snapshot }) => listSpaces(await snapshot()));
}

async function figuresFrom(node: NodeFlags, query = ''): Promise<readonly SpaceFigures[]> {
  const chunks: Uint8Array[] = [];
  const answer = await readNode(node, { path: `/cluster/spaces${query}`, waitMs: Infinity });
  for await (const chunk of answer) chunks.push(chunk);
  const lines = Buffer.concat(chunks).toString().split('\n').filter((line) => line !== '');
  // reason: a node of the same version writes each line as `SpaceFigures`.
  return lines.map((line) => JSON.parse(line) as SpaceFigures);
}

async function show(space: SpaceId, flags: SpaceFlags): Promise<void> {
  const details = await detailsIn(placeOf(flags), space);
  say(flags.json === true ? JSON.stringify(details, undefined, 2) : textOf(details));
}

async function partIn(database: DatabaseUrl, space: SpaceId, part: SpacePart): Promise<Lines> {
  const lines = await new DatabaseData(database).readSpace(space, part);
  if (lines === undefined) throw unknown(space);
  return lines;
}

async function detailsIn(place: Place, space: SpaceId): Promise<SpaceDetails> {
  if ('node' in place) return askNode<SpaceDetails>(place.node, { path: pathOf('', space) });
  if ('database' in place) {
    // reason: these lines are `SpaceDetails`.
    return await json(Readable.from(await partIn(place.database, space, 'details'))) as SpaceDetails;
  }
  return withStoppedStore(place.data, async ({ store }) => {
    const stored = await readSpace(store, space);
    if (stored === undefined) throw unknown(space);
    return detailsOf(space, stored);
  });
}

async function log(space: SpaceId, flags: SpaceFlags): Promise<void> {
  const found = await withLogs(placeOf(flags), (read) => findCommits(read, space, flags));
  if (found === undefined) throw unknown(space);
  await print(flags.json === true ? linesOf(found.commits) : [`${logText(found, flags)}\n`]);
  complain(reachOf(found));
}

async function withLogs<T>(place: Place, use: (read: ReadLog) => Promise<T>): Promise<T> {
  if ('database' in place) {
    return use((space) => new DatabaseData(place.database).readSpace(space, 'log'));
  }
  if ('node' in place) return use((space) => logFrom(place.node, space));
  return withStoppedStore(place.data, ({ store, isWhole }) => {
    if (!isWhole) warnOfKill('run the command again');
    return use(async (space) => {
      const stored = await readSpace(store, space);
      return stored && commitLines(space, stored.entries);
    });
  });
}

async function logFrom(node: NodeFlags, space: SpaceId): ReturnType<ReadLog> {
  try {
    return await readNode(node, { path: pathOf('/log', space), waitMs: Infinity });
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'space-unknown') return undefined;
    throw error;
  }
}

function warnOfKill(cure: string): void {
  process.exitCode = EXIT_CAREFUL;
  complain('CAREFUL: the server on these data was killed, or failed. What it acknowledged last may be missing: ' +
    `start the server, and ${cure} with --url.`);
}

async function exportSpace(space: SpaceId, flags: SpaceFlags): Promise<void> {
  const { at, files, to } = flags;
  const backup = backupIn(flags);
  if (backup !== undefined) return exportFromBackup(backup, space, flags);
  const place = placeOf(flags);
  if (files === undefined) return exportRows(place, space, at, (lines) => write(lines, to));
  openFolder(files, { isMade: true });
  const ids = new Set<FileId>();
  await exportRows(place, space, at, (lines) => write(notingFiles(textIn(lines), ids), to));
  // Only a leader knows where the bytes of a file are.
  complain(await exportFiles(await writablePlace(flags), space, ids, { ...flags, files }));
}

async function exportFromBackup(backup: string, space: SpaceId, flags: SpaceFlags): Promise<void> {
  const { files, filesStore, to } = flags;
  if (files === undefined) {
    await exportBackedUp(backup, space, (lines) => write(lines, to));
    return;
  }
  if (filesStore === undefined) {
    throw invalid('give the folder with the files of the backup as --files-store, such as ./backups/files');
  }
  openFolder(files, { isMade: true });
  const ids = new Set<FileId>();
  const report = await exportBackedUp(backup, space, (lines) => write(notingFiles(lines, ids), to));
  complain(await exportFiles({ backedUp: report.files }, space, ids, { ...flags, files }));
}

async function exportRows(
  place: Place, space: SpaceId, at: string | undefined, take: (lines: Lines) => Promise<void>,
): Promise<void> {
  if (at !== undefined) return exportPast(place, space, at, take);
  if ('database' in place) return take(await partIn(place.database, space, 'rows'));
  if ('node' in place) {
    await take(await readNode(place.node, { path: pathOf('/rows', space), waitMs: Infinity }));
    return;
  }
  await withStoppedStore(place.data, async ({ store, isWhole }) => {
    const stored = await readSpace(store, space);
    if (stored === undefined) throw unknown(space);
    await take(rowLines(stored));
    if (!isWhole) warnOfKill('export again');
  });
}

async function importSpaces(path: string, flags: SpaceImportFlags): Promise<void> {
  const { space: name, appVersion, files } = flags;
  if (files !== undefined) openFolder(files, { isMade: false });
  const node = await runningNode(flags);
  const given = {
    ...flags, space: name === undefined ? undefined : mustName(name),
    appVersion: appVersion === undefined ? undefined : mustVersion(appVersion),
  };
  const imported = flags.dryRun === true ? 'would be imported' : 'imported';
  const total = { spaces: 0, filled: 0, rows: 0 };
  await importFile(path, given, giveThrough(node), async (done, lines) => {
    const { space, rows, wasThere, namesFiles } = done;
    total.spaces += 1;
    if (wasThere) say(`'${space}' was imported before, and stays as it is.`);
    else {
      total.filled += 1;
      total.rows += rows;
      say(`'${space}': ${rows} rows ${imported}.`);
    }
    for (const omitted of done.omitted) {
      process.exitCode = EXIT_CAREFUL;
      complain(`CAREFUL: ${omittedText(space, omitted)}`);
    }
    if (namesFiles && files !== undefined && flags.dryRun !== true) {
      say(await importFiles(node, space, await filesNamedIn(lines), files));
    } else if (namesFiles && files === undefined && !wasThere) {
      process.exitCode = EXIT_CAREFUL;
      complain(`CAREFUL: rows of '${space}' name files. To bring their bytes, run the command again with --files.`);
    }
  });
  if (total.spaces === 0) say('The group has no spaces, so there is nothing to import.');
  if (total.spaces > 1) say(`In all, ${total.rows} rows ${imported} into ${total.filled} spaces.`);
  if (flags.dryRun === true) say('The file has no mistakes. Nothing was written, because this is a dry run.');
}

async function abandon(flags: SpaceFlags): Promise<void> {
  const node = await runningNode(flags);
  const spaces = importingAmong(await figuresFrom(node, '?importing')).map(mustName);
  const [first] = spaces;
  if (first === undefined) return say('No import is unfinished.');
  await mustBeSure(`This deletes the rows that unfinished imports have written into ${spaces.length} spaces, such as '${first}'.`, first, flags);
  await abandonImports(spaces, giveThrough(node));
  say(`${spaces.length} spaces are empty and open again.`);
}

type RewindFlags = SpaceFlags & { readonly at: string; readonly withRights?: boolean };

async function rewindSpaces(names: string[], flags: RewindFlags): Promise<void> {
  const atUs = readMoment(flags.at, Date.now());
  const node = await runningNode(flags);
  const known = (await figuresFrom(node)).map(({ space }) => mustName(space));
  const spaces = names.map(mustName).flatMap((name) => {
    const found = known.filter((space) =>
      (name.endsWith('*') ? space.startsWith(name.slice(0, -1)) : space === name));
    if (found.length === 0) throw unknown(name);
    return found;
  });
  const target = { atUs, withRights: flags.withRights === true };
  await rewind(node, [...new Set(spaces)], target, (what) => mustBeSure(what, names[0] ?? '', flags));
}

function mustVersion(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw invalid(`cannot use --app-version '${text}': give a whole number from 1`);
}

async function erase(command: SpaceCommand, flags: SpaceFlags): Promise<void> {
  const place = await writablePlace(flags);
  const details = await detailsIn(place, command.name).catch(async (error: unknown) => {
    const isUnknown = error instanceof OxbowError && error.code === 'space-unknown';
    if (!isUnknown || !('node' in place)) throw error;
    // In a recovery, a device may bring back a space that the backup lacks.
    const { endsAt } = await askNode<{ endsAt?: number }>(place.node, { path: '/cluster/recovery' });
    if (endsAt === undefined) throw error;
    return undefined;
  });
  if (details === undefined) {
    complain(`Warning: the server has no space '${command.name}', so check the name. ` +
      'The command still applies, because devices could bring such a space back in a recovery.');
  }
  const { space, rows } = details ?? { space: command.name, rows: 0 };
  const what = command.kind === 'delete-space'
    ? `This deletes '${space}' with ${rows} rows, also on all devices that hold it. It cannot be taken back.`
    : `This erases all that was deleted or overwritten in '${space}'. Its ${rows} rows stay.`;
  await mustBeSure(what, space, flags);
  if ('node' in place) {
    // The rows of files go first, so that the history forgets them, too.
    if (command.kind === 'forget-history') await eraseFiles(place.node, 'collect', command.name);
    await eraseOnline(place.node, command);
    await eraseFiles(place.node, 'sweep', command.name);
  } else await eraseStopped(place.data, command, flags);
  const done = command.kind === 'delete-space' ? 'is deleted' : 'has forgotten its history';
  say(`'${command.name}' ${done}. ${OTHER_COPIES}`);
  if (command.kind === 'forget-history') say('Take a backup now, because devices can no longer bring back its earlier work.');
}

async function eraseStopped(data: string, command: SpaceCommand, flags: StoreFlags): Promise<void> {
  await withStore(flags, async (s3) => {
    const hadFiles = (await filesOf(data, command.name)).rows.some(({ state }) => state === 'stored');
    complain('Erasing: the state is written anew, and the log goes on in a new file.');
    await (await import('../host/lone-node.js')).eraseOffline(data, command);
    await sweepStopped(data, command.name, s3, hadFiles);
    if (command.kind === 'delete-space') await sweepKept(data, command.name);
  }, data);
  const { setAsideIn } = await import('../engine/embedded/open.js');
  for (const folder of setAsideIn(data)) {
    process.exitCode = EXIT_CAREFUL;
    complain(`CAREFUL: '${folder}' holds a damaged state or log from before. Delete it if nobody needs it.`);
  }
}

async function mustBeSure(what: string, space: string, { yes }: SpaceFlags): Promise<void> {
  if (yes === true) return;
  if (!process.stdin.isTTY) throw invalid(`${what} If you are sure, say --yes`);
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    const answer = await terminal.question(`${what}\nType ${space} to go on: `);
    if (answer.trim() !== space) throw invalid('that is not its name, and nothing was changed');
  } finally {
    terminal.close();
  }
}

/**
 * Gives the command to a running node. The data is gone for all users at once. Then waits until
 * each node has also removed it from its disk.
 */
async function eraseOnline(node: NodeFlags, command: SpaceCommand): Promise<void> {
  const status = await askNode<ServerStatus>(node, { path: '/cluster/status' });
  const word = command.kind === 'delete-space' ? '/delete' : '/forget-history';
  const { code, message, slot = 0, group } =
    await askNode<CommandResult>(node, { path: pathOf(word, command.name), method: 'POST' });
  if (code !== 'done') throw new OxbowError(code, message);
  if (isOnDatabase(status)) return complain(DATABASE_COPIES);
  const look = (): Promise<readonly NodeErased[]> => (group === undefined
    ? erasedInGroupZero(node, slot)
    : askNode(node, { path: `/cluster/erased?group=${group}&slot=${slot}` }));
  const told = new Set<string>();
  const tell = (text: string): void => {
    if (!told.has(text)) complain(text);
    told.add(text);
  };
  for (;;) {
    const members = await look();
    const busy = members.filter(({ hasErased }) => !hasErased);
    for (const { name, hasErased } of members) if (hasErased) tell(`${name}: erased`);
    const up = busy.filter(({ isUp }) => isUp);
    for (const { name } of up) tell(`${name}: writes its state anew, and goes on in a new log file …`);
    if (up.length > 0) {
      await sleep(POLL_MS);
      continue;
    }
    for (const { name } of busy) {
      process.exitCode = EXIT_CAREFUL;
      tell(`CAREFUL: ${name} is down, and still has it on its disk. It erases it when it is started.`);
    }
    return;
  }
}

/** The space belongs to no partition, so all nodes have copies. */
async function erasedInGroupZero(node: NodeFlags, slot: number): Promise<readonly NodeErased[]> {
  const { nodes } = await askNode<ClusterStatus>(node, { path: '/cluster/status' });
  return nodes.filter(({ role }) => role === 'leader' || role === 'voter' || role === 'learner')
    .map(({ name, isUp, appliedSlot = 0, isPurging }) =>
      ({ name, isUp, hasErased: isUp && appliedSlot >= slot && !isPurging }));
}

const pathOf = (what: string, space: SpaceId): string =>
  `/cluster/space${what}?name=${encodeURIComponent(space)}`;

/** For a command that writes. */
async function writablePlace(flags: SpaceFlags): Promise<Exclude<Place, { database: unknown }>> {
  const place = placeOf(flags);
  return 'database' in place ? { node: await nodeIn(place.database, flags) } : place;
}

async function runningNode(flags: SpaceFlags): Promise<NodeFlags> {
  const place = (flags.url ?? flags.engine) === undefined ? undefined : await writablePlace(flags);
  if (place !== undefined && 'node' in place) return place.node;
  throw invalid('give --url or --engine: this command needs a running server');
}

type Lines = AsyncIterable<Uint8Array | string> | Iterable<string>;

/** An export has no last line that shows it to be complete, so a part of one must not remain. */
async function write(rows: Lines, to: string | undefined): Promise<void> {
  const lines = withCount(textIn(rows));
  const refusal = (why: string): OxbowError => new OxbowError(
    'backup-failed', `Cannot write the export: ${why}. Name a new file in a folder that exists and has room.`);
  if (to !== undefined && existsSync(to)) throw refusal(`'${to}' exists already`);
  try {
    if (to === undefined) return await print(lines);
    await throughPartialFile(to, (partial) =>
      pipeline(Readable.from(textIn(lines)), createWriteStream(partial, { mode: 0o600 })));
  } catch (cause) {
    const { code, syscall } = Object(cause);
    if (code === 'ECONNRESET') {
      const message = 'The connection broke before the export was complete. Run the command again.';
      throw new OxbowError('backup-failed', message, { cause });
    }
    throw syscall === undefined ? cause : refusal(errorMessage(cause));
  }
}

/**
 * Writes the lines to standard output, and leaves it open. It is no error if the reader stops
 * early, as `head` does.
 */
async function print(lines: Lines): Promise<void> {
  try {
    await pipeline(Readable.from(textIn(lines)), process.stdout, { end: false });
  } catch (error) {
    const isUnread = error instanceof Error && 'code' in error && error.code === 'EPIPE';
    if (!isUnread) throw error;
  }
}

async function* textIn(lines: Lines): AsyncGenerator<string> {
  const decoder = new TextDecoder();
  for await (const part of lines) {
    yield printable(typeof part === 'string' ? part : decoder.decode(part, { stream: true }));
  }
}

function* linesOf(items: readonly object[]): Generator<string> {
  for (const item of items) yield `${JSON.stringify(item)}\n`;
}

const HEADS = ['space', 'rows', 'bytes', 'kept log bytes', 'replicas', 'last change'];
const rowOf = (of: SpaceFigures): readonly string[] =>
  [of.space, ...[of.rows, of.bytes, of.keptBytes, of.replicas].map(String), of.changedAt];

function textOf(details: SpaceDetails): string {
  const { space, rows, bytes, replicas, keptCommits, keptBytes, commits, changedAt } = details;
  const byTable = Object.entries(details.tables)
    .map(([name, of]) => [name, String(of.rows), String(of.bytes)]);
  return [
    `'${space}': ${rows} rows, ${bytes} bytes. ${replicas} replicas have written to it.`,
    `Last change: ${changedAt}. Of ${commits} commits the newest ${keptCommits} are kept: ${keptBytes} bytes.`,
    ...leaderText(details),
    ...(details.isImporting ? [importingText([space])] : []),
    '', table(['table', 'rows', 'bytes'], byTable),
  ].join('\n');
}

function leaderText({ leader }: SpaceDetails): string[] {
  if (leader === undefined) return [];
  return [leader === null ? 'No node leads it at the moment.' : `The node '${leader}' leads it.`];
}

function mustName(name: string): SpaceId {
  if (isSpaceId(name)) return name;
  throw new OxbowError('bad-space', `'${name}' is not a valid space name: use 1 to 128 printable ASCII characters without blanks.`);
}

const unknown = (space: SpaceId): OxbowError => {
  const { code, message } = spaceUnknown(space);
  return new OxbowError(code, message);
};

const invalid = (what: string): OxbowError =>
  new OxbowError('config-invalid', `${what.replace(/^./u, (first) => first.toUpperCase())}.`);
