/**
 * A real server on an old or an empty data folder. test/servers/ways covers every kind of server.
 */
import { cpSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { feed, liveReport } from '@oxbow/sdk/backend';
import * as sdk from '@oxbow/sdk/node';
import { fetchQuery } from '@oxbow/sdk/queries';
import { describe, expect, onTestFinished, test } from 'vitest';
import { app as releasedApp } from '../../product/released/app.js';
import { releasedSdk } from '../../product/released/builds.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { add, app, lostIn, notesIn, untilStalled } from './app.js';

const timeoutMs = PATIENT.timeout;
const start = () => Stage.start(app, {
  server: { dev: false, limits: { historyMs: 3_600_000 } }, rightsOf: (user) => ({ '*': user === 'guest' ? 'ask' : 'all' }),
});
const teamOf = async (stage: Stage<typeof app>, user: string) => (await stage.device(user)).open('team');

describe('on an empty folder', () => {
  test('even a user without a right keeps the rows, and goes on when the data is back', async () => {
    const stage = await start();
    await add(await teamOf(stage, 'ann'), 'invite guest');
    const guest = await teamOf(stage, 'guest');
    await add(guest, 'a');
    const { data } = stage;
    await stage.restartOn(stage.path('empty'));
    await untilStalled(guest);
    expect(notesIn(guest)).toEqual(['a', 'invite guest']);
    await stage.restartOn(data);
    await add(guest, 'b');
    expect([notesIn(guest), guest.conflicts]).toEqual([['a', 'b', 'invite guest'], []]);
  });

  test.each(['accepted', 'meant to reset them', 'filled by an import'])('devices take over data that is %s', async (how) => {
    const stage = await start();
    const ann = await teamOf(stage, 'ann');
    await add(ann, 'a');
    await stage.restartOn(stage.path('empty'));
    await untilStalled(ann);
    if (how === 'accepted') await stage.accept();
    else if (how === 'meant to reset them') await stage.restart({ resetsDevices: true });
    else {
      writeFileSync(stage.path('rows.jsonl'), '{"table":"note","row":{"id":"b"}}\n');
      await stage.oxbow('space', 'import', stage.path('rows.jsonl'), '--space', 'team', ...stage.accessFlags);
      await stage.restart();
    }
    await add(ann, 'b');
    expect(notesIn(ann)).toEqual(['b']);
  });
});

describe('on an old copy', () => {
  test('devices stall if the copy is from before the last new history', async () => {
    const stage = await start();
    await stage.accept();
    const copy = await stage.copyData();
    await stage.accept();
    const ann = await teamOf(stage, 'ann');
    await add(ann, 'a');
    await stage.restartOn(copy);
    await untilStalled(ann);
  });

  test('a feed waits instead of skipping commits, and delivers all rows once the data is accepted', async () => {
    const stage = await start();
    const [ann, backend] = [await teamOf(stage, 'ann'), await stage.device('backend')];
    const [end, notes] = [new AbortController(), new Set<unknown>()];
    const running = feed(backend, { name: 'copy', spaces: 'team', signal: end.signal, leaseMs: 600_000 }, (change) => {
      if (change.kind === 'rows') notes.clear();
      for (const { key } of change.kind === 'rows' ? change.rows : change.commits.flatMap(({ writes }) => writes)) notes.add(key);
    });
    await add(ann, 'a');
    await expect.poll(() => [...notes], PATIENT).toEqual(['a']);
    const copy = await stage.copyData();
    await add(ann, 'lost');
    await expect.poll(() => [...notes], PATIENT).toEqual(['a', 'lost']);
    await stage.restartOn(copy);
    await add(await teamOf(stage, 'bob'), 'b', 'c');
    await expect.poll(() => stage.reports.map(({ error }) => error.code), PATIENT).toContain('history-ahead');
    expect([...notes]).toEqual(['a', 'lost']);
    await stage.accept();
    await expect.poll(() => [...notes], PATIENT).toEqual(['a', 'b', 'c']);
    end.abort();
    await running;
  });

  test('a live report forgets the results with lost commits', async () => {
    const stage = await start();
    const ann = await teamOf(stage, 'ann');
    await add(ann, 'a');
    const copy = await stage.copyData();
    await add(ann, 'lost');
    const counts: unknown[] = [];
    for await (const { values } of liveReport(await stage.device('boss'), 'count', { spaces: 'team', everyMs: 0 })) {
      if (counts.push(values.get('notes')) === 2) break;
      await stage.restartOn(copy);
    }
    expect(counts).toEqual([2, 1]);
  });

  test('a client of the last release stalls while it has more commits, as on an empty folder', async () => {
    const old = await releasedSdk<typeof sdk & { readonly app: typeof releasedApp }>();
    const stage = await Stage.start(releasedApp, { server: { dev: false } });
    const copy = await stage.copyData();
    const device = await old.openReplica({
      app: old.app, storage: old.memory(), onReport: () => undefined, sync: [old.server(stage.url, { token: 'ann' })],
    });
    onTestFinished(() => device.close({ discard: true }));
    const team = await device.open('team');
    await team.mutate.cancel({ id: 'a' }).until('committed');
    for (const data of [copy, stage.path('empty')]) {
      await stage.stop();
      await expect.poll(() => team.health.stalled?.code, PATIENT).not.toBe('history-ahead');
      await stage.restartOn(data);
      await untilStalled(team);
    }
    await stage.accept('--recover');
    const { health } = await (await stage.device('bob')).open('team');
    await expect.poll(() => [health.csn, team.conflicts.map(({ outcome }) => outcome.kind)], PATIENT)
      .toEqual([1, []]);
  });
});

describe('oxbow accept', () => {
  test('refuses a running server and a folder without data', async () => {
    const stage = await start();
    await expect(stage.oxbow('accept', '--data', stage.data)).rejects.toThrow('data-in-use');
    await expect(stage.oxbow('accept', '--data', stage.path('misspelt'))).rejects.toThrow('There is no state');
  });

  test('keeps the commits that a snapshot of a running server has only in its log', async () => {
    const stage = await start();
    const ann = await teamOf(stage, 'ann');
    const copy = stage.path('snapshot');
    cpSync(join(stage.data, 'state'), join(copy, 'state'), { recursive: true });
    await add(ann, 'a');
    for (const part of ['log', 'member.json']) cpSync(join(stage.data, part), join(copy, part), { recursive: true });
    await add(ann, 'lost');
    stage.data = copy;
    await stage.accept();
    await expect.poll(() => lostIn(ann), PATIENT).toEqual(['lost']);
    expect(notesIn(ann)).toEqual(['a']);
  });

  test('finishes its work after an interruption, and no server starts before that', async () => {
    const stage = await start();
    await add(await teamOf(stage, 'ann'), 'a');
    await stage.stop();
    await stage.oxbow('accept', '--data', stage.data);
    renameSync(join(stage.data, 'state'), join(stage.data, 'accepted'));
    mkdirSync(join(stage.data, 'log'));
    await expect(stage.restart()).rejects.toThrow('was interrupted');
    await stage.accept();
    expect(await (await teamOf(stage, 'bob')).read((tx) => tx.note.has('a'), { timeoutMs })).toBe(true);
  });
});

test('a query over several spaces starts over if the server is restored between their answers', async () => {
  const stage = await start();
  const [spaces, copy, ann] = [['first', 'second'], await stage.copyData(), await stage.device('ann')];
  for (const space of spaces) await add(await ann.open(space), 'lost');
  const transport = sdk.server(stage.url, { token: 'bob' });
  let answers = 0;
  const losingOneAnswer: sdk.Transport = {
    ...transport,
    connect: (events, ...rest) => transport.connect({
      ...events,
      received: (frame) => {
        if (!frame.startsWith('{"kind":"answer"') || ++answers === 1 || stage.data === copy) events.received(frame);
      },
    }, ...rest),
  };
  const bob = await sdk.openReplica({ app, storage: sdk.memory(), onReport: () => undefined, sync: [losingOneAnswer] });
  onTestFinished(() => bob.close({ discard: true }));
  const fetched = fetchQuery(bob, 'count', { spaces, timeoutMs });
  await expect.poll(() => answers, PATIENT).toBeGreaterThan(1);
  await stage.stop();
  stage.data = copy;
  await stage.accept();
  expect([...(await fetched).parts.values()]).toEqual([0, 0]);
});
