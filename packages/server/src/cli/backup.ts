/** The commands `oxbow backup` and `oxbow restore`. */
import { Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/protocol';
import { backupData, restoreData } from '../backup/backup-data.js';
import {
  backupName, saveBackup, verifyBackup, type BackupReport, type SavedBackup,
} from '../backup/backup-file.js';
import type { ProofFlags } from './admin-token.js';
import { readNode, URL_FLAG } from './ask-node.js';
import { complain, say } from './program/terminal.js';

interface BackupFlags {
  readonly to: string;
  readonly data?: string;
  readonly url?: string;
  readonly adminTokenFile?: string;
  readonly clusterSecretFile?: string;
}

interface RestoreFlags {
  readonly from: string;
  readonly data: string;
}

/** The exit code for a backup that was made, but may lack the last commits. */
const EXIT_CAREFUL = 2;

export function backupCommand(): Command {
  return new Command('backup')
    .description('Writes all state into one file, checked by reading it back: of a running server (--url) or a stopped one (--data).')
    .option('--to <path>', 'file to write (its name has an ending), or a folder to make one in; nothing is overwritten')
    .option('--data <folder>', 'data directory of a server that is stopped')
    .option(URL_FLAG, 'a running server: http://127.0.0.1:8787')
    .option('--admin-token-file <file>', 'the token of its operators, for --url')
    .option('--cluster-secret-file <file>', 'the cluster\'s secret, instead of that token')
    .action((flags: BackupFlags) => backup(flags))
    .addCommand(new Command('verify')
      .description('Reads a backup to its end and checks all of it.')
      .argument('<file>', 'the backup')
      .action(async (file: string) => say(sentence(await verifyBackup(file)))));
}

export function restoreCommand(): Command {
  return new Command('restore')
    .description('Fills a new data directory from a backup. The server that starts on it founds a new cluster; clients notice.')
    .requiredOption('--from <file>', 'the backup')
    .requiredOption('--data <folder>', 'a data directory without state; created if missing')
    .action(async (flags: RestoreFlags) => {
      const report = await restoreData(flags.from, flags.data);
      say(`${sentence(report)}\nRestored into '${flags.data}'. Start one node on it; others join with empty directories.`);
    });
}

async function backup(flags: BackupFlags): Promise<void> {
  if (flags.to === undefined) throw invalid('say where to write it: --to <path>');
  const takenAt = new Date().toISOString();
  if (flags.data !== undefined && flags.url === undefined) {
    const saved = await backupData(flags.data, flags.to, takenAt);
    tell(saved);
    for (const name of saved.lost) complain(`missing: ${name}`);
    if (saved.report.caution === undefined) return;
    if (saved.partitionsElsewhere > 0) {
      complain('Start the nodes of the cluster, and make another backup with --url. It has all partitions.');
    } else complain('If the server still starts on these data, start it, stop it, and make another backup, which has all.');
  } else if (flags.url !== undefined && flags.data === undefined) {
    const bytes = await fetchBackup(flags.url, flags);
    tell(await saveBackup(bytes, flags.to, backupName(takenAt)));
  } else {
    throw invalid('give either --data (a stopped server) or --url (a running one)');
  }
}

function tell({ path, report }: SavedBackup): void {
  say(`${sentence(report)}\n${path}`);
  if (report.caution !== undefined) process.exitCode = EXIT_CAREFUL;
}

/** Errors: `backup-failed`, and those of the server, such as `backup-incomplete`. */
async function fetchBackup(url: string, proof: ProofFlags): Promise<AsyncIterable<Uint8Array>> {
  try {
    return await readNode({ ...proof, url }, { path: '/cluster/backup', waitMs: Infinity });
  } catch (cause) {
    // No node has answered. Released programs know only one code for that.
    const isAway = cause instanceof OxbowError && ['node-unreachable', 'not-found'].includes(cause.code);
    throw isAway ? new OxbowError('backup-failed', cause.message, { cause: cause.cause }) : cause;
  }
}

function sentence(report: BackupReport): string {
  const { slot, takenAt, records, spaces, bytes, digest, caution } = report;
  return `${caution === undefined ? 'Whole' : 'Perhaps not complete'}: slot ${slot}, taken ${takenAt}, ${spaces} spaces, ${records} records, ` +
    `${bytes} bytes, SHA-256 ${digest}${caution === undefined ? '' : `\nCAREFUL: ${caution}`}`;
}

function invalid(what: string): OxbowError {
  return new OxbowError('config-invalid', `Cannot make a backup: ${what}.`);
}
