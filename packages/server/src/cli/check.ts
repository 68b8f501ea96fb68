/**
 * `oxbow check`: refuses a release that would harm stored rows, unsent calls or open pages. It
 * compares the app with the committed description of the last release, and can try it on a backup.
 */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { OxbowError, type AppDefinition } from '@oxbow/sdk/internal';
import { mustHaveSoundSchemas } from '../host/schema-mistakes.js';
import { inputOf } from './backup.js';
import { compileApp } from './loading/load-app.js';
import { withProgress } from './program/progress.js';
import { say } from './program/terminal.js';
import { rollbackAdvice, uncheckedChanges } from './check/advice.js';
import { tryBackup, type BackupTrial } from './check/backup-trial.js';
import { compareReleases } from '../releases/compare.js';
import { countOf, findingText, nameOf, quoted, type Finding } from '../releases/finding.js';
import { readRelease, RELEASE_FILE, unrecordedParts, writeRelease } from '../releases/release-file.js';
import { describeRelease, howToAccept, isAccepted } from '../releases/release.js';

export interface CheckFlags {
  readonly update?: boolean;
  readonly accept?: readonly string[];
  readonly force?: boolean;
  readonly from?: string;
}

export async function check(module: string, flags: CheckFlags): Promise<void> {
  const { update, accept = [], force, from } = flags;
  if (force && !update) {
    throw new OxbowError('config-invalid', 'Cannot use --force alone. To accept an unsafe change, give --update --force.');
  }
  const app = await compileApp(resolve(module));
  mustHaveSoundSchemas(app);
  const { release, gaps } = describeRelease(app);
  const recorded = readRelease(RELEASE_FILE);
  const last = recorded ?? release;
  const trial = from === undefined ? undefined : await tryRows(app, last.version, from);
  const all = [...compareReleases(last, release, trial !== undefined), ...trial?.findings ?? []];
  mustBeFound(accept, all);
  const open = all.filter((finding) => !isAccepted(finding, last, release));
  const harmful = open.filter(({ harmsData }) => harmsData);
  const misplaced = harmful.filter((finding) => accept.includes(nameOf(finding)));
  if (misplaced.length > 0) throw onlyInApp(misplaced, howToAccept(misplaced, last, release));
  const findings = open.filter((finding) => !accept.includes(nameOf(finding)));
  const unrecorded = recorded ? unrecordedParts(recorded, release) : [];
  const unchecked = [...gaps, ...uncheckedChanges(last, release), ...trial?.gaps ?? []];

  for (const finding of findings) say(`${findingText(finding)}\n  Name: ${nameOf(finding)}\n`);
  for (const { problem } of all.filter((one) => !findings.includes(one))) say(`Accepted: ${problem}\n`);
  if (unchecked.length > 0) say(`Not checked:\n${unchecked.map((gap) => `  - ${gap}\n`).join('')}`);
  if (trial) say(trial.summary);
  if (findings.length > 0 && !force) {
    const cure = harmful.length > 0
      ? `A server with data would refuse it. ${howToAccept(harmful, last, release)}`
      : 'To take the risk of one finding, add --accept and its name.';
    return refuse(`Found ${countOf(findings.length, 'problem')}, so this release is not safe to ship. ` +
      `${cure} If nobody uses the app yet, add --update --force.`);
  }

  if (findings.length === 0 && unrecorded.length > 0) {
    say(`Found no ${all.length > 0 ? 'other ' : ''}unsafe change since version ${last.version}.`);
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

/** A name that is left in a script would otherwise accept a later finding in silence. */
function mustBeFound(accepted: readonly string[], findings: readonly Finding[]): void {
  const names = new Set(findings.map(nameOf));
  const unknown = accepted.filter((name) => !names.has(name));
  if (unknown.length === 0) return;
  const cure = names.size === 0 ? 'There are no findings, so leave --accept out.' : `The findings are ${quoted(names)}.`;
  throw new OxbowError('config-invalid', `Cannot accept ${quoted(unknown)}, because no finding has that name. ${cure}`);
}

const onlyInApp = (findings: readonly Finding[], cure: string): OxbowError => new OxbowError(
  'config-invalid',
  `Cannot accept ${quoted(new Set(findings.map(nameOf)))} with --accept, because your server would still refuse the release. ${cure}`,
);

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
