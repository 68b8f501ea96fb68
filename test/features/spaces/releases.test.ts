/** Ships releases of an app to a real server, and takes them back. */
import { defineApp, memory, mutation, table, unchecked, type Receipt } from '@oxbow/sdk/node';
import { fetchQuery, query } from '@oxbow/sdk/queries';
import type { Row } from '@oxbow/sdk/internal';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const Job = z.object({ id: z.string(), title: z.string().optional() });
type AnyJob = { id: string; title?: string | undefined } & Partial<Record<'code' | 'labels' | 'tags' | 'note' | 'time', unknown>>;

interface Release {
  readonly fields?: object;
  readonly migrate?: Record<number, (row: Row) => Row>;
  readonly minVersion?: number | undefined;
  readonly accept?: Record<number, string[]>;
  /** The `version` and `upgrade` of `save`. */
  readonly save?: object;
  readonly hasSchema?: boolean;
}

function release(version: number, { fields = {}, migrate = {}, minVersion, accept, save = {}, hasSchema = true }: Release = {}) {
  const schema: z.ZodType<AnyJob, AnyJob> = Job.extend(fields);
  return defineApp({
    name: 'jobs', version, minVersion, accept, tables: { job: table({ schema: hasSchema ? schema : unchecked<AnyJob>(), key: 'id', indexes: { byTitle: ['title'] }, migrate: Object(migrate) }) },
    queries: { first: query({ run: (tx) => tx.job.get('a') }) },
    mutations: {
      save: mutation({ ...save, args: z.array(schema), apply: (tx, jobs) => jobs.forEach((job) => tx.job.put(job, { overwrite: true })) }),
      patch: mutation({ args: Job.loose(), apply: (tx, patch) => tx.job.update(patch.id, patch) }),
      remove: mutation({
        args: z.string(), apply: (tx, id) => tx.job.delete(id),
        inverse: (id, { before }) => ({ name: 'save', args: [before.job.get(id)] }),
      }),
      removeIn: mutation({
        args: z.tuple([z.string(), z.string()]), spaces: ([space]) => [space],
        apply: (tx, [space, id]) => tx.in(space).job.delete(id),
        inverse: ([space, id], { before }) => ({ name: 'saveIn', args: [space, before.in(space).job.get(id)] }),
      }),
      saveIn: mutation({ args: z.tuple([z.string(), schema]), spaces: ([space]) => [space], apply: (tx, [space, job]) => tx.in(space).job.put(job, { overwrite: true }) }),
      putLikeA: mutation({ args: Job.loose(), apply: (tx, changes) => tx.job.put({ ...tx.job.get('a'), ...changes }, { overwrite: true }) }),
      copyTo: mutation({ args: z.string(), spaces: (space) => [space], apply: (tx, space) => tx.job.all().forEach((job) => tx.in(space).job.put(job, { overwrite: true })) }),
      countTitled: mutation({
        args: z.string(),
        apply: (tx, title) => tx.job.put({ id: 'count', title: String(tx.job.index('byTitle').get(title).count()), tags: [] }, { overwrite: true }),
      }),
      tryToRead: mutation({
        args: z.string(),
        apply(tx, id) {
          try {
            tx.job.get(id);
          } catch {
            tx.job.delete(id);
          }
        },
      }),
      patchIn: mutation({ args: z.string(), spaces: (space) => [space], apply: (tx, space) => tx.in(space).job.update('a', { title: 'far' }) }),
    },
  });
}
type App = ReturnType<typeof release>;

async function open(stage: Stage<App>, app: App, storage = memory()) {
  const replica = await stage.device('ann', { app, storage });
  const team = await replica.open('team');
  return { replica, storage, team, jobs: () => team.read((tx) => tx.job.all(), { timeoutMs: PATIENT.timeout }) };
}

async function deploy(stage: Stage<App>, app: App, storage = memory()) {
  await stage.restart({ app });
  return open(stage, app, storage);
}

async function startWith(app: App, jobs: AnyJob[], options?: Stage<App>['options']) {
  const stage = await Stage.start(app, options);
  const first = await open(stage, app);
  expect(await resultOf(first.team.mutate.save(jobs))).toBe('applied');
  return { stage, first };
}

async function resultOf(receipt: Receipt | undefined): Promise<string | undefined> {
  const outcome = await receipt?.until('decided');
  return outcome?.kind === 'rejected' ? outcome.code : outcome?.kind;
}

const logged = (stage: Stage<App>, name: string) => stage.log.filter(({ event }) => event === name).map(({ fields }) => fields);

async function expectWarning(stage: Stage<App>, code: string): Promise<void> {
  await expect.poll(() => logged(stage, 'release-problem'), PATIENT).toContainEqual(expect.objectContaining({ code, space: 'team' }));
  const headers = { authorization: `Bearer ${stage.access.token}` };
  const get = async (path: string) => (await fetch(`http://127.0.0.1:${stage.port}/${path}`, { headers })).text();
  expect(await get('cluster/doctor')).toContain(`"${code}"`);
  expect(await get('metrics')).toMatch(/^oxbow_release_problems\S* 1$/m);
}

describe('a rollback', () => {
  const migrate = { 2: (row: Row) => row };
  const [older, newer] = [release(2, { migrate }), release(3, { migrate, fields: { code: z.number().optional() } })];

  test('keeps new spaces open, keeps new fields, and commits unsent work', async () => {
    const { stage, first } = await startWith(newer, [{ id: 'a', code: 7 }]);
    await stage.stop();
    first.team.mutate.save([{ id: 'b' }]);
    first.replica.goOffline();
    await first.replica.close({ discard: true });
    const { team, jobs } = await deploy(stage, older, first.storage);
    expect(await resultOf(team.mutate.patch({ id: 'a', title: 'Roof' }))).toBe('applied');
    expect(await jobs()).toEqual([{ id: 'a', code: 7, title: 'Roof' }, { id: 'b' }]);
    expect(stage.reports).toEqual([]);
  });

  test('keeps newer values that a backend transaction edits or moves', async () => {
    const fields = { note: z.enum(['low']), time: z.coerce.number() };
    const wider = release(3, { migrate, fields: { code: z.number(), note: z.enum(['low', 'high']), time: z.number().nullable() } });
    const job = { id: 'a', code: 7, note: 'high', time: null };
    const { stage } = await startWith(wider, [job]);
    const app = release(2, { migrate, fields });
    await stage.restart({ app });
    const backend = await stage.device('backend', { app });
    await backend.transact(['team', 'archive'], { id: 'move' }, (tx) => {
      tx.in('team').job.update('a', { title: 'Roof' });
      tx.in('archive').job.put({ ...tx.in('team').job.get('a'), id: 'b' });
    });
    const rows = await backend.read(['team', 'archive'], (tx) => [tx.in('team').job.get('a'), tx.in('archive').job.get('b')]);
    expect(rows).toEqual([{ ...job, title: 'Roof' }, { ...job, id: 'b', title: 'Roof' }]);
  });

  test('reports an update that must wait, which the user can discard and later retry', async () => {
    const { stage, first } = await startWith(newer, []);
    await stage.stop();
    first.team.mutate.save([{ id: 'a', code: 7 }]);
    await first.replica.close({ discard: true });
    const { replica, team, jobs } = await deploy(stage, older, first.storage);
    const later = team.mutate.save([{ id: 'b' }]);
    await expectWarning(stage, 'update-newer');
    await expect.poll(() => stage.reports.map(({ error }) => error.code), PATIENT).toContain('update-newer');

    await replica.discard('team');
    expect(await resultOf(later)).toBe('applied');
    expect(await jobs()).toEqual([{ id: 'b' }]);
    await replica.close({ discard: true });
    const back = await deploy(stage, newer, first.storage);
    expect(await resultOf(back.team.conflicts[0]?.retry())).toBe('applied');
    expect(await back.jobs()).toEqual([{ id: 'a', code: 7 }, { id: 'b' }]);
  });

  test.each(['saved', 'committed'] as const)('reports that the undo of a %s deletion lacks a newer field', async (until) => {
    const { stage, first } = await startWith(newer, [{ id: 'a', code: 7 }, { id: 'b' }]);
    await first.replica.close({ discard: true });
    const { team, jobs } = await deploy(stage, older);
    await jobs();
    for (const [id, codes] of [['b', []], ['a', ['undo-partial']]] as const) {
      const removal = team.mutate.remove(id);
      await removal.until(until);
      expect(await resultOf(removal.undo())).toBe('applied');
      expect(stage.reports.map(({ error }) => error.code)).toEqual(codes);
    }
  });

  test.each(['saved', 'committed'] as const)('reports the same of a %s deletion in another space', async (until) => {
    const { stage, first } = await startWith(newer, [{ id: 'a', code: 7 }, { id: 'b' }]);
    await first.replica.close({ discard: true });
    const { replica, jobs } = await deploy(stage, older);
    const desk = await replica.open('desk');
    await jobs();
    for (const [id, codes] of [['b', []], ['a', ['undo-partial']]] as const) {
      const removal = desk.mutate.removeIn(['team', id]);
      await removal.until(until);
      expect(await resultOf(removal.undo())).toBe('applied');
      expect(stage.reports.map(({ error }) => error.code)).toEqual(codes);
    }
  });

  test('to before a step closes the space, and tells the operator', async () => {
    const { stage } = await startWith(release(1), [{ id: 'a' }]);
    await (await deploy(stage, older)).jobs();
    await deploy(stage, release(1));
    await expectWarning(stage, 'app-older');
  });
});

test('the operator hears of a forgotten upgrade step', async () => {
  const stage = await Stage.start(release(2, { save: { version: 2 } }));
  const { team } = await open(stage, release(1));
  expect(await resultOf(team.mutate.save([]))).toBe('mutation-outdated');
  await expectWarning(stage, 'mutation-outdated');
});

describe('a row whose step fails', () => {
  const labelled = release(1, { fields: { labels: z.string() } });
  const splitAt = (mark: RegExp) => release(2, {
    fields: { tags: z.array(z.string().regex(/^\w+$/)), rank: z.number().default(0) },
    migrate: { 2: ({ labels, ...rest }) => ({ ...rest, tags: String(labels).split(mark) }) },
  });
  const [faulty, corrected] = [splitAt(/,/), splitAt(/, */)];
  const odd = (id: unknown) => ({ id: String(id), labels: 'x, y' });

  test('cannot be edited, and gets the corrected step unless it was replaced', async () => {
    const { stage } = await startWith(labelled, ['a', 'b', 'c'].map(odd));
    await stage.restart({ app: faulty });
    const { team, jobs } = await open(stage, corrected);
    expect(await jobs()).toEqual(['a', 'b', 'c'].map(odd));
    expect(logged(stage, 'row-not-migrated')).toMatchObject([{ table: 'job', rowKey: 'a' }, { rowKey: 'b' }, { rowKey: 'c' }]);
    await expectWarning(stage, 'row-not-migrated');
    expect(await resultOf(team.mutate.patch({ id: 'a', title: 'Roof' }))).toBe('row-not-migrated');
    expect(await resultOf(team.mutate.save([{ id: 'b', tags: ['put'] }]))).toBe('applied');
    expect(await resultOf(team.mutate.patch({ id: 'c', tags: ['repaired'] }))).toBe('row-not-migrated');

    const after = await deploy(stage, corrected);
    expect(await after.jobs()).toMatchObject([{ tags: ['x', 'y'], rank: 0 }, { tags: ['put'] }, { tags: ['x', 'y'] }]);
    expect(await resultOf(after.team.mutate.patch({ id: 'a', title: 'Roof' }))).toBe('applied');
  });

  test.each(['migrated', 'idle'])('gets the corrected step in a copy that was exported from the %s space', async (state) => {
    const { stage, first } = await startWith(labelled, [odd('a'), { id: 'b', labels: 'z' }]);
    await first.replica.close({ discard: true });
    await stage.restart({ app: faulty });
    if (state === 'migrated') await (await open(stage, faulty)).jobs();
    await stage.oxbow('space', 'export', 'team', '--to', stage.path('team.jsonl'), ...stage.accessFlags);
    await stage.oxbow('space', 'import', stage.path('team.jsonl'), '--space', 'copy', ...stage.accessFlags);
    const copy = await (await deploy(stage, corrected)).replica.open('copy');
    expect(await copy.read((tx) => tx.job.all(), { timeoutMs: PATIENT.timeout })).toMatchObject([{ tags: ['x', 'y'] }, { tags: ['z'] }]);
  });

  test('stops every use of an index of its table until it is deleted, and a mutation that catches the error', async () => {
    const { stage } = await startWith(labelled, [odd('a'), { id: 'b', labels: 'z' }]);
    const { team, jobs } = await deploy(stage, faulty);
    await jobs();
    expect(await resultOf(team.mutate.countTitled('Roof'))).toBe('row-not-migrated');
    expect(await resultOf(team.mutate.tryToRead('a'))).toBe('row-not-migrated');
    expect(await resultOf(team.mutate.patch({ id: 'b', title: 'Roof' }))).toBe('applied');
    expect(team.query((tx) => tx.job.index('byTitle').all())).toHaveLength(2);
    team.mutate.remove('a');
    expect(await resultOf(team.mutate.countTitled('Roof'))).toBe('applied');
  });

  test.each(['the server', 'only the device'])('takes unsent work after the correction, but no old values, if it had failed on %s', async (where) => {
    const { stage, first } = await startWith(labelled, [odd('a')]);
    await first.replica.close({ discard: true });
    const isOnline = where === 'the server';
    await (isOnline ? stage.restart({ app: faulty }) : stage.stop());
    const { team, jobs } = await open(stage, faulty, first.storage);
    if (isOnline) await jobs().then(() => stage.stop());
    const [rename, form] = [team.mutate.patch({ id: 'a', title: 'Roof' }), team.mutate.patch({ id: 'a', title: 'Tap', tags: [] })];
    expect(team.query((tx) => tx.job.all())).toEqual([odd('a')]);

    await stage.restart({ app: corrected });
    expect([await resultOf(rename), await resultOf(form)]).toEqual(['applied', 'row-not-migrated']);
    expect(await jobs()).toEqual([{ id: 'a', title: 'Roof', tags: ['x', 'y'], rank: 0 }]);
    expect(await resultOf(team.conflicts[0]?.retry(Object({ id: 'a', tags: ['z'] })))).toBe('applied');
  });

  test('cannot be copied to another space, where the corrected step would miss it', async () => {
    const { stage } = await startWith(labelled, [odd('a')]);
    const { team, jobs } = await deploy(stage, faulty);
    await jobs();
    expect(await resultOf(team.mutate.copyTo('archive'))).toBe('row-not-migrated');
  });

  test.each([true, false])('cannot be copied or put back if only its unit is old (with a schema: %s)', async (hasSchema) => {
    const fields = { time: z.number() };
    const inMinutes = (hoursMax: number) => release(2, { fields, hasSchema, migrate: {
      2: (row) => {
        if (Number(row['time']) > hoursMax) throw new Error('Too long.');
        return { ...row, time: Number(row['time']) * 60 };
      },
    } });
    const { stage } = await startWith(release(1, { fields }), [{ id: 'a', title: 'Roof', time: 30 }]);
    const { team, jobs } = await deploy(stage, inMinutes(24));
    await jobs();
    expect(await resultOf(team.mutate.copyTo('archive'))).toBe('row-not-migrated');
    expect(await resultOf(team.mutate.putLikeA({ id: 'b', title: 'Copy of Roof' }))).toBe('row-not-migrated');
    expect(await resultOf(team.mutate.putLikeA({ id: 'a', title: 'Tiles' }))).toBe('row-not-migrated');
    expect(await resultOf(team.mutate.putLikeA({ id: 'c', title: 'Door', time: 45 }))).toBe('row-not-migrated');

    const after = await deploy(stage, inMinutes(Infinity));
    await after.jobs();
    expect(await resultOf(after.team.mutate.putLikeA({ id: 'b' }))).toBe('applied');
    expect((await after.jobs()).map(({ time }) => time)).toEqual([1_800, 1_800]);
  });

  test.each(['team', 'desk'])('does not come back unconverted by an undo in the space %s', async (home) => {
    const { stage } = await startWith(labelled, [odd('a'), { id: 'b', labels: 'x' }]);
    const { replica, jobs } = await deploy(stage, faulty);
    const { mutate } = await replica.open(home);
    await jobs();
    const remove = (id: string) => (home === 'team' ? mutate.remove(id) : mutate.removeIn(['team', id]));
    const [failed, sound] = [remove('a'), remove('b')];
    expect(() => failed.undo()).toThrow('migration had failed');
    await sound.until('decided');
    expect(() => failed.undo()).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
    expect(await resultOf(sound.undo())).toBe('applied');
  });

  test('closes its space if very many others fail too, until the step is corrected', async () => {
    const { stage } = await startWith(labelled, Array.from({ length: 1_001 }, (_, id) => odd(id)));
    const { team } = await deploy(stage, faulty);
    await expect.poll(() => team.health.stalled?.code, PATIENT).toBe('migration-stopped');
    await expectWarning(stage, 'migration-stopped');
    const jobs = await (await deploy(stage, corrected)).jobs();
    expect(jobs.filter((job) => String(job.tags) === 'x,y')).toHaveLength(1_001);
  });

  test('is read from the past with the corrected step, like one that a step has harmed', async () => {
    const { stage, first } = await startWith(labelled, [odd('a'), { id: 'b', labels: 'xy' }], { server: { limits: { historyMs: 3_600_000 } } });
    await first.replica.close({ discard: true });
    await stage.restart();
    const at = new Date();
    expect(await (await deploy(stage, splitAt(/(?:)/))).jobs()).toMatchObject([odd('a'), { tags: ['x', 'y'] }]);
    const { replica } = await deploy(stage, corrected);
    const past = await replica.read(['team'], (tx) => tx.in('team').job.all(), { at, timeoutMs: PATIENT.timeout });
    expect(past).toMatchObject([{ tags: ['x', 'y'] }, { tags: ['xy'] }]);
  });
});

describe('an old page that has received migrated rows', () => {
  const older = release(1, { fields: { note: z.string().default('') } });
  const renamed = ({ note, ...rest }: Row): Row => ({ ...rest, details: note });
  const newer = (minVersion?: number) => release(2, {
    minVersion, accept: { 2: ['min-version:job:2'] }, fields: { details: z.string().default('') }, migrate: { 2: renamed },
    save: { version: 2, upgrade: { 1: (jobs: Row[]) => jobs.map(renamed) } },
  });

  test('must be reloaded, but its earlier work commits', async () => {
    const { stage, first: { replica, team, jobs } } = await startWith(older, [{ id: 'a', note: 'key' }]);
    replica.goOffline();
    await (await deploy(stage, newer())).jobs();
    const unsent = team.mutate.save([{ id: 'b', note: 'ladder' }]);
    const told = [team.health.reloadRequired];
    team.health.subscribe(() => told.push(team.health.reloadRequired));
    replica.goOnline();
    expect(await resultOf(unsent)).toBe('applied');
    expect(await jobs()).toEqual([{ id: 'a', details: 'key' }, { id: 'b', details: 'ladder' }]);
    expect([told[0], told.at(-1)]).toEqual([false, true]);
    expect(() => team.mutate.save([{ id: 'a' }])).toThrow(expect.objectContaining({ code: 'app-outdated' }));
  });

  test('writes with a warning in the log, but only while a release has a lower minVersion', async () => {
    const { stage, first: { team, jobs } } = await startWith(older, [{ id: 'a' }]);
    await stage.restart({ app: newer(1) });
    await jobs();
    expect(await resultOf(team.mutate.save([{ id: 'b' }]))).toBe('applied');
    expect(logged(stage, 'old-page-wrote')).toMatchObject([{ mutation: 'save', appVersion: 1 }]);
    await stage.stop();
    const misread = team.mutate.save([{ id: 'a' }]);
    await stage.restart({ app: newer(2) });
    expect(await resultOf(misread)).toBe('app-outdated');
    await stage.restart({ app: newer(1) });
    await jobs();
    expect(await resultOf(team.mutate.save([{ id: 'c' }]))).toBe('applied');
  });

  test('cannot write to them from another space', async () => {
    const { stage, first: { replica, jobs } } = await startWith(older, [{ id: 'a' }]);
    await stage.restart({ app: newer(1) });
    await jobs();
    await stage.stop();
    const misread = (await replica.open('empty')).mutate.patchIn('team');
    await stage.restart({ app: newer(2) });
    expect(await resultOf(misread)).toBe('app-outdated');
  });

  test('writes in no other space, even after it has closed the migrated one', async () => {
    const { stage, first: { replica, team, jobs } } = await startWith(older, [{ id: 'a' }]);
    const early = await replica.open('early');
    const told: boolean[] = [];
    early.health.subscribe(() => told.push(early.health.reloadRequired));
    await stage.restart({ app: newer(2) });
    await jobs();
    await expect.poll(() => told.at(-1)).toBe(true);
    team.close();
    for (const space of [early, await replica.open('late')]) {
      expect(space.health.reloadRequired).toBe(true);
      expect(() => space.mutate.save([{ id: 'a' }])).toThrow(expect.objectContaining({ code: 'app-outdated' }));
    }
  });

  test.for([undefined, 2, 1])('from a named query must be reloaded only if minVersion says so: %s', async (minVersion) => {
    const { stage } = await startWith(older, [{ id: 'a', note: 'key' }]);
    await stage.restart({ app: newer(minVersion) });
    const replica = await stage.device('ben', { app: older });
    const home = await replica.open('empty');
    expect(home.health.reloadRequired).toBe(false);
    expect(await fetchQuery(replica, 'first', { spaces: ['team'] })).toMatchObject({ value: { id: 'a', details: 'key' } });
    expect(home.health.reloadRequired).toBe(minVersion !== 1);
  });
});

describe('a step whose result the schema changes', () => {
  const fields = { labels: z.array(z.string()).default([]), title: z.string().toLowerCase().optional() };
  async function warningsOf(step: (row: Row) => Row): Promise<unknown[]> {
    const { stage, first } = await startWith(release(1), [{ id: 'a', title: 'Roof' }, { id: 'b' }]);
    expect(await resultOf((await first.replica.open('other')).mutate.save([{ id: 'c' }]))).toBe('applied');
    const { replica, jobs } = await deploy(stage, release(2, { fields, migrate: { 2: step } }));
    expect(await jobs()).toEqual([{ id: 'a', title: 'roof', labels: [] }, { id: 'b', labels: [] }]);
    expect(await (await replica.open('other')).read((tx) => tx.job.all())).toEqual([{ id: 'c', labels: [] }]);
    return logged(stage, 'step-relies-on-schema');
  }
  const lowered = (row: Row): Row => ({ ...row, title: Object(row).title?.toLowerCase() });

  test('still works, and is logged once for all rows and spaces', async () => {
    expect(await warningsOf(lowered)).toMatchObject([{ table: 'job', step: 2, field: 'job.labels' }]);
  });

  test('is also logged if it relies on a transform', async () => {
    expect(await warningsOf((row) => ({ ...row, labels: [] }))).toMatchObject([{ field: 'job.title' }]);
  });

  test('is no longer logged once it writes the values itself', async () => {
    expect(await warningsOf((row) => ({ ...lowered(row), labels: [] }))).toEqual([]);
  });
});

test.each([0, 1.5, 3])('an app of version 2 cannot have the minVersion %d', (minVersion) => {
  expect(() => release(2, { minVersion })).toThrow('minVersion must be');
});
