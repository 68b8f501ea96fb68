/** Three releases that a team might make of the starter, each as edits of the one before. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';

type Edit = readonly [file: string, from: string, to: string];

const withMutation = (name: string, changes: string): Edit => ['app.ts', '    giveBack:', `    ${name}: mutation({
      args: z.object({ id }),
      apply: (tx, { id }) => tx.job.update(id, ${changes}),
    }),
    giveBack:`];
const withSentence = (name: string): Edit => ['sentences.ts', '  giveBack:', `  ${name}: () => 'Change the flag.',\n  giveBack:`];
const withButton = (name: string, label: string): Edit =>
  ['JobRow.tsx', '{owner !== null &&', `<button onClick={() => team.mutate.${name}({ id })}>${label}</button>\n{owner !== null &&`];

export interface StarterRelease {
  readonly edits: readonly Edit[];
  /** What `oxbow check` says about the edits alone. */
  readonly refusal: string;
  readonly cure: readonly Edit[];
}

export const RELEASES: readonly StarterRelease[] = [
  // Version 2 adds a field.
  {
    edits: [
      ['app.ts', '  rank: z.string(),', '  rank: z.string(),\n  isUrgent: z.boolean().optional(),'],
      withMutation('flag', '{ isUrgent: true }'), withSentence('flag'), withButton('flag', "{job.isUrgent ? 'Urgent' : 'Flag'}"),
    ],
    refusal: "The mutation 'flag' is new",
    cure: [['app.ts', 'version: 1,', 'version: 2,']],
  },
  // Version 3 renames `title` to `label`.
  {
    edits: [
      ['app.ts', '  title,\n', '  label: title,\n'], ['app.ts', '{ id, title }', '{ id, label: title }'],
      ['app.ts', 'job.title', 'job.label'], ['Details.tsx', 'job.title', 'job.label'],
      ['List.tsx', 'title: text', 'label: text'], ['JobRow.tsx', 'id, title,', 'id, label: title,'],
      ['Shifts.tsx', 'job.title', 'job.label'], ['forms.ts', "'title'", "'label'"],
      ['JobForm.tsx', '{ title, due', '{ label: title, due'], ['JobForm.tsx', "set('title'", "set('label'"],
      ['JobForm.tsx', '"title" now={job?.title}', '"label" now={job?.label}'], ['copy.ts', 'id, title', 'id, label'],
      ['app.test.ts', 'title:', 'label:'], ['sentences.ts', 'title', 'label'], ['JobForm.tsx', 'job?.title', 'job?.label'],
    ],
    refusal: "The field 'job.title' is gone",
    cure: [
      ['app.ts', 'version: 2,', 'version: 3,'],
      ['app.ts', 'const tables =', 'const renamed = ({ title, ...rest }: { title: string }) => ({ ...rest, label: title });\nconst tables ='],
      ['app.ts', 'schema: Job,', 'schema: Job, migrate: { 3: renamed },'],
      ['app.ts', 'add: mutation({', 'add: mutation({ version: 2, upgrade: { 1: renamed },'],
      ['app.ts', 'const tables =', `type Old = { title?: string };
const inEdit = ({ title, ...rest }: Old) => (title === undefined ? rest : { ...rest, label: title });
const renamedEdit = (edit: { id: string; from: Old; to: Old }) => ({ ...edit, from: inEdit(edit.from), to: inEdit(edit.to) });
const tables =`],
      ['app.ts', 'edit: mutation({', 'edit: mutation({ version: 2, upgrade: { 1: renamedEdit },'],
    ],
  },
  // Version 4 has another mutation, and a bug that makes the server reject every new job.
  {
    edits: [
      withMutation('unflag', '{ isUrgent: false }'), withSentence('unflag'), withButton('unflag', 'Unflag'),
      ['app.ts', 'add: mutation({', 'add: mutation({ server: { after: (_tx, { label }) => void JSON.parse(label) },'],
    ],
    refusal: "The mutation 'unflag' is new",
    cure: [['app.ts', 'version: 3,', 'version: 4,']],
  },
];

export function applyEdits(folder: string, edits: readonly Edit[]): void {
  for (const [file, from, to] of edits) {
    const source = readFileSync(join(folder, 'src/app', file), 'utf8');
    expect(source).toContain(from);
    writeFileSync(join(folder, 'src/app', file), source.replaceAll(from, to));
  }
}
