/** What a real server does with a release that would lose values in silence. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { defineApp, mutation, table } from '@oxbow/sdk/node';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { BackupReader, verifyBackup } from '../../../packages/server/src/backup/backup-file.js';
import { Stage } from '../../shared/stage/stage.js';

type Contact = { id: string; email?: string | undefined; address?: string | undefined };
const Contact = z.object({ id: z.string(), email: z.string().optional(), address: z.string().optional() });

interface Changes {
  readonly fields?: object;
  readonly args?: z.ZodType<Contact, Contact>;
  /** The `version` and `upgrade` of `save`. */
  readonly save?: object;
  readonly migrate?: Record<number, (contact: Contact) => Contact>;
  readonly accept?: Record<number, string[]>;
}

function release(version: number, { fields = {}, args = Contact, save, migrate = {}, accept }: Changes = {}) {
  const schema: z.ZodType<Contact, Contact> = Contact.extend(fields);
  return defineApp({
    name: 'contacts', version, accept,
    tables: { contact: table({ schema, key: 'id', migrate }) },
    mutations: { save: mutation({ ...save, args, apply: (tx, contact) => tx.contact.put(contact) }) },
  });
}
type App = ReturnType<typeof release>;

const fields = { isArchived: z.boolean().default(false) };
const unsafe = release(2, { fields });
const REFUSAL = { code: 'release-unsafe', message: expect.stringContaining("'contact.isArchived' is now required") };

async function stageWithRow(options?: Stage<App>['options']): Promise<Stage<App>> {
  const stage = await Stage.start(release(1), options);
  const team = await (await stage.device('ann')).open('team');
  await team.mutate.save({ id: 'a' }).until('committed');
  return stage;
}

const logged = (stage: Stage<App>, name: string) => stage.log.filter(({ event }) => event === name).map(({ fields }) => fields);

/** Each start writes its process into the lock. */
const filesIn = (data: string) => readdirSync(data, { recursive: true, withFileTypes: true })
  .filter((entry) => entry.isFile() && entry.name !== 'lock')
  .map(({ parentPath, name }) => [name, readFileSync(join(parentPath, name)).toString('base64')]);

describe('an unsafe release', () => {
  test('is refused without a change to any file, until the app accepts the finding', async () => {
    const stage = await stageWithRow();
    await stage.stop();
    const before = filesIn(stage.data);
    await expect(stage.restart({ app: unsafe })).rejects.toMatchObject(REFUSAL);
    await expect(stage.restart({ app: unsafe })).rejects.toThrow("`accept: { 2: ['field-required:contact.isArchived'] }`");
    expect(filesIn(stage.data)).toEqual(before);
    await stage.restart({ app: release(2, { fields, accept: { 2: ['field-required:contact.isArchived'] } }) });
    expect(logged(stage, 'release-finding')).toEqual([]);
  });

  test('is compared with a safe release that has kept the version', async () => {
    const stage = await stageWithRow();
    await stage.restart({ app: release(1, { fields: { phone: z.string().optional() } }) });
    const retyped = release(1, { fields: { phone: z.number().optional() } });
    await expect(stage.restart({ app: retyped })).rejects.toThrow("'contact.phone' changed from string to number");
  });

  test.each(['missing', 'damaged'])('starts on data whose description is %s, is recorded, and can be rolled back', async (state) => {
    const stage = await stageWithRow();
    await stage.stop();
    const note = join(stage.data, 'served-app.json');
    if (state === 'missing') rmSync(note);
    else writeFileSync(note, '{"form');
    await stage.restart({ app: unsafe });
    expect(logged(stage, 'release-unchecked')).toHaveLength(state === 'missing' ? 0 : 1);
    await expect(stage.restart({ app: release(3) })).rejects.toThrow("'contact.isArchived' is gone");
    await stage.restart({ app: release(1) });
  });

  test.each(['running', 'stopped'])('is refused after the backup of a %s server is restored', async (state) => {
    const stage = await stageWithRow();
    const backup = stage.path('state.backup.gz');
    if (state === 'stopped') await stage.stop();
    await stage.oxbow('backup', '--to', backup, ...state === 'stopped' ? ['--data', stage.data] : stage.accessFlags);
    const data = stage.path('restored');
    await stage.oxbow('restore', '--from', backup, '--data', data);
    await expect(stage.restart({ app: unsafe, data })).rejects.toMatchObject(REFUSAL);
    await stage.restart({ data });
  });
});

describe('a release that follows a rollback', () => {
  const text = { phone: z.string().optional() };
  const number = { phone: z.number().optional() };
  const RETYPED = "'contact.phone' changed from string to number";

  async function stageAfterRollback(withdrawn: App): Promise<Stage<App>> {
    const stage = await stageWithRow();
    await stage.restart({ app: withdrawn });
    await stage.restart({ app: release(1) });
    return stage;
  }

  test.each([1, 2])('is compared with the withdrawn release of version %i', async (version) => {
    const withdrawn = release(version, { fields: text });
    const stage = await stageAfterRollback(withdrawn);
    await stage.restart({ app: release(1) });
    const next = release(3, { fields: number });
    await expect(stage.restart({ app: next })).rejects.toThrow(RETYPED);
    await expect(stage.restart({ app: next })).rejects.toThrow('even if you have rolled it back');
    await stage.restart({ app: withdrawn });
  });

  test('is refused if it has another step with the number of a withdrawn one', async () => {
    const migrate = { 2: (contact: Contact) => contact };
    const stage = await stageAfterRollback(release(2));
    await expect(stage.restart({ app: release(2, { migrate }) })).rejects.toThrow('Give the step the number 3');
  });

  test('can accept a finding under the version that it reuses, and then restarts and can be rolled back', async () => {
    const withdrawn = release(2, { fields: text });
    const stage = await stageAfterRollback(withdrawn);
    await expect(stage.restart({ app: release(2, { fields: number }) })).rejects.toThrow(RETYPED);
    const accepted = release(2, { fields: number, accept: { 2: ['field-changed:contact.phone'] } });
    for (const app of [accepted, accepted, withdrawn, release(1), accepted]) await stage.restart({ app });
  });

  test.each(['running', 'stopped'])('is compared with the withdrawn release in the backup of a %s server', async (state) => {
    const stage = await stageAfterRollback(release(2, { fields: text }));
    const backup = stage.path('state.backup');
    if (state === 'stopped') await stage.stop();
    await stage.oxbow('backup', '--to', backup, ...state === 'stopped' ? ['--data', stage.data] : stage.accessFlags);
    const data = stage.path('restored');
    await stage.oxbow('restore', '--from', backup, '--data', data);
    await stage.restart({ app: release(1), data });
    await expect(stage.restart({ app: release(3), data })).rejects.toThrow("'contact.phone' is gone");
    await stage.restart({ app: release(3, { accept: { 3: ['field-removed:contact.phone'] } }), data });
  });
});

describe('the description in a backup', () => {
  async function releaseIn(path: string): Promise<unknown> {
    const backup = await BackupReader.open(path);
    for await (const chunk of backup.chunks()) void chunk;
    return backup.release?.['name'];
  }

  test('is left out of a backup of the past', async () => {
    const stage = await stageWithRow({ server: { limits: { historyMs: 3_600_000 } } });
    await stage.oxbow('backup', '--to', stage.path('present.backup'), ...stage.accessFlags);
    await stage.oxbow('backup', '--to', stage.path('past.backup'), '--at', new Date().toISOString(), ...stage.accessFlags);
    expect(await releaseIn(stage.path('present.backup'))).toBe('contacts');
    expect(await releaseIn(stage.path('past.backup'))).toBeUndefined();
  });

  test('is checked like the rows', async () => {
    const stage = await stageWithRow();
    const path = stage.path('state.backup');
    await stage.oxbow('backup', '--to', path, ...stage.accessFlags);
    const whole = readFileSync(path);
    const changed = Buffer.concat([whole.subarray(0, -2), Buffer.from('  ')]);
    for (const bytes of [changed, whole.subarray(0, -1), gzipSync(whole).subarray(0, -1)]) {
      writeFileSync(path, bytes);
      await expect(verifyBackup(path)).rejects.toMatchObject({ code: 'bad-snapshot' });
    }
  });
});

describe('an unsent call of an older release', () => {
  const args = Contact.omit({ email: true });
  const renamed = ({ email, ...rest }: Contact): Contact => ({ ...rest, address: email });

  async function resultAfter(next: App, contact: Contact) {
    const stage = await Stage.start(release(1));
    const replica = await stage.device('ann');
    const team = await replica.open('team');
    await stage.stop();
    const receipt = team.mutate.save(contact);
    await stage.restart({ app: next });
    const outcome = await receipt.until('decided');
    const rows = team.query((tx) => tx.contact.all());
    return { stage, outcome, rows, conflicts: team.conflicts.map((conflict) => conflict.args) };
  }

  test('becomes a conflict with its values if the schema would drop one of them', async () => {
    const contact = { id: 'a', email: 'typed offline' };
    const { stage, ...result } = await resultAfter(release(2, { args }), contact);
    expect(result).toMatchObject({ outcome: { code: 'mutation-outdated' }, rows: [], conflicts: [contact] });
    expect(logged(stage, 'release-finding')).toMatchObject([{ finding: 'argument-removed:save.email' }]);
    expect(logged(stage, 'release-problem')).toMatchObject([{ code: 'mutation-outdated' }]);
  });

  test('commits if it has no such argument', async () => {
    expect(await resultAfter(release(2, { args }), { id: 'a' })).toMatchObject({ rows: [{ id: 'a' }] });
  });

  test.each<[string, Changes]>([
    ['an upgrade', { args, save: { version: 2, upgrade: { 1: renamed } } }],
    ['a transform', { args: Contact.transform(renamed) }],
  ])('commits if %s renames the argument', async (_how, changes) => {
    expect(await resultAfter(release(2, changes), { id: 'a', email: 'typed offline' }))
      .toMatchObject({ rows: [{ id: 'a', address: 'typed offline' }] });
  });
});
