/**
 * `oxbow check --from`: tries a release on the rows of a backup. Only real rows reveal what a
 * refinement refuses or what a step does. A million rows may fail for the same reason, so failures
 * are counted by their cause, with a few examples of each.
 */
import { inspect } from 'node:util';
import { sameValue, type AppDefinition } from '@oxbow/sdk/internal';
import { BackupReader, type BackupInput, type Progress } from '../../backup/backup-file.js';
import { hasFields, type LeftToSchema } from '../../space/running/left-to-schema.js';
import { minVersionOf } from '../../space/running/migrate.js';
import { ConstraintTrial } from './constraint-trial.js';
import { FunctionTrial } from './function-trial.js';
import { countOf, needsMinVersion, quoted, type Finding } from '../../releases/finding.js';
import { StoredRows, tryRow, type Misfit, type StoredRow } from './row-trial.js';

export interface BackupTrial {
  readonly summary: string;
  readonly findings: readonly Finding[];
  /** What could not be checked. */
  readonly gaps: readonly string[];
}

/**
 * `released` is the version of the last release. Errors: `bad-snapshot`, `backup-failed`, and
 * `config-invalid` if the temporary folder is unusable.
 */
export async function tryBackup(
  app: AppDefinition, released: number, from: BackupInput, progress: Progress,
): Promise<BackupTrial> {
  const constraints = new ConstraintTrial(app);
  try {
    return await tryRows(app, released, await BackupReader.open(from, progress), constraints);
  } finally {
    constraints.close();
  }
}

async function tryRows(
  app: AppDefinition, released: number, backup: BackupReader, constraints: ConstraintTrial,
): Promise<BackupTrial> {
  const rows = new StoredRows();
  const failures = new Failures();
  const functions = new FunctionTrial(app);
  const misread = new Map<string, Finding>();
  const incomplete = new Map<string, Finding>();
  const otherTables = new Set<string>();
  const next = Math.max(released + 1, app.version);
  // Steps that shipped before this version have already met their old pages.
  const settled = Math.max(Math.min(released, app.version - 1), minVersionOf(app));
  let [tried, converted] = [0, 0];

  for await (const { records } of backup.chunks()) {
    for (const stored of rows.among(records)) {
      const { table, row, version } = stored;
      const shape = app.shapes.get(table);
      if (shape === undefined) {
        otherTables.add(table);
        continue;
      }
      tried += 1;
      const trial = tryRow(app, shape, stored, next);
      const migrated = trial.kind === 'fits' ? trial.migrated : undefined;
      constraints.add(stored, migrated);
      functions.add(stored, migrated);
      if (trial.kind !== 'fits') failures.add(stored, shape.key, trial);
      if (trial.kind !== 'fits' || trial.migrated === row) continue;
      converted += 1;
      if (trial.left && !incomplete.has(table)) incomplete.set(table, incompleteStep(trial.left));
      const steps = [...shape.steps.keys()].filter((step) => step > version);
      if (misread.has(table) || steps.some((step) => step <= settled)) continue;
      const path = changedPath(row, trial.migrated);
      if (path === undefined) continue;
      misread.set(table, needsMinVersion(table, `The migration changes stored values of '${table}${path}'`, Math.max(...steps)));
    }
  }

  const { takenAt, spaces, damaged, caution } = backup.report();
  const findings = [
    ...failures.findings(), ...constraints.findings(), ...functions.findings(),
    ...incomplete.values(), ...misread.values(),
  ];
  if (tried === 0) findings.push(untried('backup-empty', 'The backup has no rows in any table of this app.'));
  if (damaged.length > 0) findings.push(untried('backup-damaged', `The backup has damaged records in ${quoted(damaged)}.`));
  const gaps = [...otherTables].map((table) => `The backup's table '${table}': the app doesn't have it.`);
  if (caution !== undefined) gaps.push(`What the backup may lack: ${caution}`);
  const summary = `Tried ${countOf(tried, 'row')} in ${countOf(spaces, 'space')} from the backup of ${takenAt}. ` +
    `The steps would convert ${countOf(converted, 'row')}.`;
  return { summary, findings, gaps };
}

const incompleteStep = ({ table, step, field }: LeftToSchema): Finding => ({
  name: `step-relies-on-schema:${table}:${step}`,
  problem: `The \`migrate\` step ${step} of the table '${table}' relies on the schema to fill in or change '${field}'.`,
  harm: 'Only the newest schema is applied, so users whose space stays closed until a later step would get other values.',
  cure: 'Let the step return that value itself. Keep its number, even if it has shipped.',
});

const untried = (name: string, problem: string): Finding => ({
  name, problem,
  harm: 'The release would reach rows of your users on which it has not been tried.',
  cure: 'Use a complete backup of the server that runs this app.',
});

/** The path of the first value that a step has removed or replaced. Added ones don't count. */
function changedPath(before: unknown, after: unknown): string | undefined {
  if (before === undefined || sameValue(before, after)) return undefined;
  if (!hasFields(before) || !hasFields(after)) return '';
  for (const [name, value] of Object.entries(before)) {
    const inner = changedPath(value, after[name]);
    if (inner !== undefined) return `${Array.isArray(before) ? '[]' : `.${name}`}${inner}`;
  }
  return undefined;
}

const EXAMPLES_MAX = 3;
const EXAMPLE_CHARS_MAX = 400;
/** A message may quote the row, so beyond this many causes, those of a table are counted as one. */
const CAUSES_MAX = 10;

const HARM: Readonly<Record<Misfit['kind'], string>> = {
  newer: 'The server would refuse these spaces with `app-older`, so their users could not sync.',
  key: 'Users could no longer find or edit these rows.',
  step: 'These rows would stay in their old form, and users\' edits of them would be rejected.',
  schema: 'Pages would get rows that contradict their schema, and users\' edits of them could be rejected.',
};

class Failures {
  readonly #byCause =
    new Map<string, { table: string; misfit: Misfit; count: number; examples: string[] }>();

  add({ space, table, row }: StoredRow, keyField: string, misfit: Misfit): void {
    const exact = `${table} ${misfit.problem.replace(/"[^"]*"|\d+/gu, '')}`;
    const hasRoom = this.#byCause.has(exact) || this.#byCause.size < CAUSES_MAX;
    const cause = hasRoom ? exact : `${table} ${misfit.kind}`;
    const group = this.#byCause.get(cause) ?? { table, misfit, count: 0, examples: [] };
    this.#byCause.set(cause, group);
    group.count += 1;
    if (group.count > EXAMPLES_MAX) return;
    const problem = misfit.problem.slice(0, EXAMPLE_CHARS_MAX).replace(/\s+/gu, ' ');
    group.examples.push(`${keyField} ${inspect(row[keyField])} in the space '${space}': ${problem}`);
  }

  findings(): readonly Finding[] {
    const groups = [...this.#byCause.values()];
    return groups.map(({ table, misfit: { kind, cure }, count, examples }) => ({
      name: `rows-${kind}:${table}`,
      problem: `${countOf(count, 'row')} of the table '${table}' would ${kind === 'step' ? 'fail to migrate' : 'not fit the app'}` +
        `${count > examples.length ? ', for example' : ''}:`,
      examples, harm: HARM[kind], cure,
    }));
  }
}
