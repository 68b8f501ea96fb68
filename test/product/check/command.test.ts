/** `oxbow check` as a process of the built packages. */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRelease } from '../../../packages/server/src/releases/release-file.js';
import { Stage } from '../../shared/stage/stage.js';
import { checkedProject, fillingApp, oxbowCheck } from './project.js';

const ends = (code: number, text: string | RegExp) => ({ code, out: expect.stringMatching(text) });

test('a safe change must be recorded, and an unsafe one is recorded only by force', async () => {
  const { file, edit, check } = checkedProject();
  expect(await check()).toEqual(ends(1, 'There is no oxbow-app.json'));
  expect(existsSync(file)).toBe(false);
  expect(await check('--update')).toEqual(ends(0, "Recorded 'notes' version 1"));
  const first = readFileSync(file, 'utf8');

  edit({ fields: 'due: z.number().optional()' });
  expect(await check()).toEqual(ends(1, /can lose the values of 'note.due'.*lacks the changes to the table 'note'/s));
  edit({ fields: 'due: z.number()' });
  expect(await check('--update')).toEqual(ends(1, /'note.due' is now required.\n {2}Risk: Users.*\n {2}Fix: .*migrate: \{ 2/));
  expect(readFileSync(file, 'utf8')).toBe(first);
  expect(await check('--update', '--force')).toEqual(ends(0, 'Recorded'));
  expect(await check()).toEqual(ends(0, 'matches'));
});

test('a named finding can be accepted without accepting the others', async () => {
  const { edit, check } = checkedProject();
  edit({ names: ['add', 'copy'] });
  await check('--update');
  edit({ fields: 'due: z.number()' });
  expect(await check('--update', '--accept', 'mutation-removed:cpy')).toEqual(ends(1, /no finding has that name.*'mutation-removed:copy'/));
  expect(await check('--update', '--accept', 'mutation-removed:copy')).toEqual(ends(1, /Name: field-required:note.due\n.*Accepted: The mutation 'copy' is gone.*Found 1 problem/s));
  edit({});
  expect(await check('--accept', 'mutation-removed:copy')).toEqual(ends(1, "lacks the changes to the mutation 'copy'"));
  expect(await check('--update', '--accept', 'mutation-removed:copy')).toEqual(ends(0, 'Recorded'));
});

test('a finding that the server would refuse is accepted in the app, where the server sees it', async () => {
  const { edit, check } = checkedProject();
  const options = "accept: { 2: ['table-removed:tag'] },";
  edit({ tables: "tag: table({ schema: Note, key: 'id' })" });
  await check('--update');
  edit({});
  expect(await check('--update', '--accept', 'table-removed:tag')).toEqual(ends(1, /server would still refuse.*`version` to 2.*`accept: \{ 2: \['table-removed:tag'] \}`/));
  edit({ version: 2, options });
  expect(await check('--update')).toEqual(ends(0, /Accepted: The table 'tag' is gone.*Recorded/s));
  expect(await check()).toEqual(ends(0, 'matches'));
});

test('an app that throws while it loads is refused with the file and line', async () => {
  const { save, check } = checkedProject();
  save('mark.ts', 'type Mark = string;\nexport const mark: Mark = document.title;');
  expect(await check()).toEqual(ends(1, /document is not defined\n.*mark\.ts:2:/));
});

test('an app whose index names a field that the schema lacks is refused', async () => {
  const { edit, check } = checkedProject();
  edit({ tables: "tag: table({ schema: Note, key: 'id', indexes: { byName: ['nmae'] } })" });
  expect(await check('--update')).toEqual(ends(1, "The index 'byName' of table 'tag' names the field 'nmae'"));
});

test('git stops the merge of two branches that take the same version, and the later step gets the next one', async () => {
  const { root, file, edit, check } = checkedProject();
  const git = (...args: string[]) => spawnSync(
    'git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', '-c', 'commit.gpgsign=false', ...args], { cwd: root }).status;
  const step = (version?: number) => (version ? `migrate: { ${version}: (row) => row }` : '');
  const release = (version: number, note?: number, tag?: number) =>
    edit({ version, table: step(note), tables: `tag: table({ schema: Note, key: 'id', ${step(tag)} })` });
  async function commit(...parts: Parameters<typeof release>): Promise<void> {
    release(...parts);
    expect(await check('--update')).toEqual(ends(0, 'Recorded'));
    expect([git('add', file), git('commit', '-m', 'Release')]).toEqual([0, 0]);
  }
  git('init', '-b', 'main');
  await commit(1);
  git('checkout', '-b', 'later');
  await commit(2, undefined, 2);
  git('checkout', 'main');
  await commit(2, 2);

  expect(git('merge', 'later')).toBe(1);
  release(2, 2, 2);
  // Choosing one side of the conflict keeps both steps, which have merged cleanly.
  writeFileSync(file, readFileSync(file, 'utf8').replace(/<{7}.*\n|={7}[^>]*>{7}.*\n/g, ''));
  expect(await check()).toEqual(ends(1, /doesn't match its fingerprint.*take the whole file from the branch that ships first/));
  git('checkout', 'main', '--', file);
  expect(await check()).toEqual(ends(1, /step 2 of the table 'tag' is new.*Give the step the number 3/s));
  await commit(3, 2, 3);
});

test('the file means the same however it was saved, and a damaged one is refused with the cause', async () => {
  const { file, check } = checkedProject();
  await check('--update');
  const [text, release] = [readFileSync(file, 'utf8'), readRelease(file)];
  const onWindows = `\uFEFF${text.replaceAll('\n', '\r\n')}`;
  const withoutFingerprint = JSON.stringify({ ...JSON.parse(text), fingerprint: undefined });
  for (const saved of [onWindows, Buffer.from(onWindows, 'utf16le'), JSON.stringify(JSON.parse(text)), withoutFingerprint]) {
    writeFileSync(file, saved);
    expect(readRelease(file)).toEqual(release);
  }
  for (const [saved, cause] of [
    ['', 'JSON'], [`<<<<<<< HEAD\n${text}`, 'merge conflict'], [text.replace('"key"', '"id"'), "'key' is missing"],
    [text.replace('"format": 1', '"format": 2'), 'newer version of Oxbow'],
  ] as const) {
    writeFileSync(file, saved);
    expect(() => readRelease(file)).toThrow(cause);
  }
  expect(await check('--update')).toEqual(ends(1, 'release-file-invalid'));
});

test('a backup reveals the rows that a refinement or a step rejects, and nothing is changed', async () => {
  const stage = await Stage.start(fillingApp());
  const team = await (await stage.device('ann')).open('team');
  team.mutate.fill({ from: 0, count: 9, text: 'fine' });
  await team.mutate.fill({ from: 9, count: 1, text: '' }).until('decided');
  const backup = await stage.backUp();
  const { root, file, edit, check } = checkedProject();
  expect(await check('--update', '--from', backup)).toEqual(ends(0, 'Tried 10 rows in 1 space'));
  const state = () => [readdirSync(root), readFileSync(file), readFileSync(backup)];
  const before = state();

  edit({ fields: "text: z.string().refine((text) => text !== '', 'is blank')" });
  expect(await check('--from', backup)).toEqual(ends(1, /^1 row of the table 'note'.*\n.*id 'n9' in the space 'team'.*'text' \(is blank\)/));
  edit({ fields: 'text: z.string().transform((text) => text.length)' });
  expect(await check('--from', backup)).toEqual(ends(1, "transforms 'text' into a value that it refuses"));
  edit({ version: 2, fields: 'initial: z.string()', table: 'migrate: { 2: (row) => ({ ...row, initial: row.text[0].trim() }) }' });
  expect(await check('--from', backup, '--update')).toEqual(ends(1, /^1 row .* fail to migrate:\n.*'n9'.*Found 1 problem/s));
  edit({ version: 2, options: 'minVersion: 1,', table: 'migrate: { 2: (row) => ({ ...row, text: btoa(row.text) }) }' });
  expect(await check('--from', backup)).toEqual(ends(1, "stored values of 'note.text', but `minVersion` is below 2"));
  edit({ version: 2, fields: 'due: z.number().default(0)', table: 'migrate: { 2: (row) => row }' });
  expect(await check('--from', backup)).toEqual(ends(1, /step 2 of the table 'note' relies on the schema to fill in or change 'note.due'.*Found 1 problem/s));
  expect(state()).toEqual(before);

  writeFileSync(backup, readFileSync(backup).subarray(0, -100));
  expect(await check('--from', backup)).toEqual(ends(1, 'bad-snapshot'));
});

test('a new constraint is reported, and a backup shows the rows that break it in their own space', async () => {
  const stage = await Stage.start(fillingApp());
  const ann = await stage.device('ann');
  const fill = async (space: string, from: number, count: number, text: string) =>
    (await ann.open(space)).mutate.fill({ from, count, text }).until('decided');
  await fill('team', 0, 1, 'n1');
  await fill('team', 1, 1, 'n0');
  await fill('other', 1, 1, 'n1');
  const sound = await stage.backUp();
  await fill('team', 2, 12, 'n1');
  await fill('other', 2, 1, 'n0');
  const broken = await stage.backUp();
  const { edit, check } = checkedProject();
  await check('--update');

  const table = "indexes: { byText: ['text'] }, unique: ['byText'], references: { text: 'note' },";
  edit({ table });
  expect(await check()).toEqual(ends(1, /stricter rule.*Name: constraint-added:note:references:text:note\n.*Name: constraint-added:note:unique:text\n/s));
  const { code, out } = await check('--from', broken);
  expect(code).toBe(1);
  expect(out).toContain("1 row of the table 'note' would break the reference from 'text' to 'note':\n  - id 'n2' in the space 'other'\n");
  expect(out).toContain("12 rows of the table 'note' would break the unique index 'byText', for example:\n  - id 'n10' in the space 'team' has the same values as id 'n0'\n");
  expect(out).toContain('Found 2 problems');
  expect(await check('--from', sound, '--update')).toEqual(ends(0, 'Recorded'));
  expect(await check()).toEqual(ends(0, 'matches'));

  edit({ table: `${table} migrate: { 2: (row) => ({ ...row, text: 'n1' }) }`, version: 2 });
  expect(await check('--from', sound)).toEqual(ends(1, /^1 row .* would break the unique index 'byText':\n.*id 'n1' in the space 'team'/));
});

test('a backup shows the rows that a function in `constraints` refuses, among those of their own space', async () => {
  const stage = await Stage.start(fillingApp());
  const ann = await stage.device('ann');
  for (const [space, count] of [['full', 3], ['light', 2], ['other', 2]] as const) {
    await (await ann.open(space)).mutate.fill({ from: 0, count, text: 'a' }).until('decided');
  }
  const backup = await stage.backUp();
  const { edit, check } = checkedProject();
  await check('--update');
  const withRule = (rule: string) => edit({ options: `constraints: { note: (tx, { before, after }) => ${rule} },` });

  withRule("after.id !== 'n0' || tx.note.all().length <= 2");
  expect(await check('--from', backup)).toEqual(ends(1,
    /^1 row of the table 'note' would break its function.*\n {2}- id 'n0' in the space 'full': the function rejects it with 'check-failed'\n/));
  withRule('after.missing.length > 0');
  expect(await check('--from', backup)).toEqual(ends(1, /^7 rows .*the function throws \(Cannot read/s));
  withRule('before.text === after.text && after.text === tx.user');
  expect(await check('--from', backup, '--update')).toEqual(ends(0, 'Recorded'));
});

test('a step is tried only on the rows that still need it, including one for which it has failed', async () => {
  const stage = await Stage.start(fillingApp());
  const ann = await stage.device('ann');
  for (const space of ['opened', 'dormant']) await (await ann.open(space)).mutate.fill({ from: 0, count: 5, text: '' }).until('decided');
  await ann.close({ discard: true });
  const app = fillingApp((note) => {
    if (note.id === 'n3') throw new Error('an odd row');
    return { ...note, due: 0 };
  });
  await stage.restart({ app });
  await (await (await stage.device('ben', { app })).open('opened')).mutate.fill({ from: 0, count: 0, text: '' }).until('decided');
  const { edit, check } = checkedProject();
  edit({ version: 2, fields: 'due: z.number()', table: 'migrate: { 2: (row) => ({ ...row, due: 0 }) }' });
  expect(await check('--update', '--from', await stage.backUp())).toEqual(ends(0, /Tried 10 rows.*convert 6 rows/));
});

test('the starter matches its own oxbow-app.json, with nothing left unchecked', async () => {
  expect(await oxbowCheck(join(import.meta.dirname, '../../../packages/create-oxbow/template'), 'src/app/app.ts'))
    .toEqual({ code: 0, out: "'oxbow-app' version 1 matches oxbow-app.json.\n" });
});
