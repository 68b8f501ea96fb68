/**
 * `oxbow check`: refuses a release that would harm stored rows, unsent calls or open pages. It
 * compares the app with the committed description of the last release, and can try it on a backup.
 */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import type { AppDefinition } from '@oxbow/sdk/model';
import { OxbowError } from '@oxbow/sdk/protocol';
import { inputOf } from './backup.js';
import { loadSource } from './dev/load-source.js';
import { WatchedFiles } from './dev/watched-files.js';
import { withProgress } from './program/progress.js';
import { say } from './program/terminal.js';
import { tryBackup, type BackupTrial } from './check/backup-trial.js';
import { compareReleases, newlyDescribed, rollbackAdvice } from './check/compare.js';
import { countOf, findingText } from './check/finding.js';
import { readRelease, RELEASE_FILE, unrecordedParts, writeRelease } from './check/release-file.js';
import { describeRelease } from './check/release.js';

export interface CheckFlags {
  readonly update?: boolean;
  readonly force?: boolean;
  readonly from?: string;
}

export async function check(module: string, { update, force, from }: CheckFlags): Promise<void> {
  if (force && !update) {
    throw new OxbowError('config-invalid', 'Cannot use --force alone. To accept an unsafe change, give --update --force.');
  }
  const app = await loadSource(resolve(module), new WatchedFiles());
  const { release, gaps } = describeRelease(app);
  const recorded = readRelease(RELEASE_FILE);
  const last = recorded ?? release;
  const trial = from === undefined ? undefined : await tryRows(app, last.version, from);
  const findings = [...compareReleases(last, release), ...trial?.findings ?? []];
  const unrecorded = recorded ? unrecordedParts(recorded, release) : [];
  const unchecked = [...gaps, ...newlyDescribed(last, release), ...trial?.gaps ?? []];

  for (const finding of findings) say(`${findingText(finding)}\n`);
  if (unchecked.length > 0) say(`Not checked:\n${unchecked.map((gap) => `  - ${gap}\n`).join('')}`);
  if (trial) say(trial.summary);
  if (findings.length > 0 && !force) {
    return refuse(`Found ${countOf(findings.length, 'problem')}, so this release is not safe to ship. ` +
      'If nobody uses the app yet, or you accept the risk, run this command with --update --force.');
  }

  if (findings.length === 0 && unrecorded.length > 0) {
    say(`Found no unsafe change since version ${last.version}.`);
    if (!trial) say('To try steps and refinements on real rows, give a backup with --from.');
    say(rollbackAdvice(last, release));
  }
  const subject = `'${app.name}' version ${app.version}`;
  if (update) {
    writeRelease(RELEASE_FILE, release);
    say(`Recorded ${subject} in ${RELEASE_FILE}. Commit that file.`);
  } else if (recorded === undefined) {
    refuse(`There is no ${RELEASE_FILE} in '${process.cwd()}' to compare the app with. ` +
      'Run this command with --update on the code that you last shipped, and commit the file.');
  } else if (unrecorded.length > 0) {
    refuse(`${RELEASE_FILE} lacks the changes to ${unrecorded.join(', ')}. Run this command with --update, and commit the file.`);
  } else say(`${subject} matches ${RELEASE_FILE}.`);
}

function tryRows(app: AppDefinition, released: number, from: string): Promise<BackupTrial> {
  if (statSync(from, { throwIfNoEntry: false })?.isDirectory()) {
    throw new OxbowError('config-invalid', `Cannot check '${from}', which is a folder. Give a file that \`oxbow backup\` has written.`);
  }
  return withProgress({ waiting: 'Trying the rows' }, (progress) => tryBackup(app, released, inputOf(from), progress));
}

function refuse(verdict: string): void {
  say(verdict);
  process.exitCode = 1;
}
