/**
 * Real servers behind a slow link that keeps breaking. The tests count bytes, so a busy machine
 * only makes them take longer. They spend most of their time waiting, and so run side by side.
 */
import { files } from '@oxbow/sdk/files';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import { describe, test } from 'vitest';
import { bytesFrom, randomFor } from '../../chance.js';
import { TRAIN } from '../../shared/stage/bad-link.js';
import { SERVER_KINDS, Stage } from '../../shared/stage/stage.js';

interface Issue {
  readonly id: string;
  readonly text: string;
}

const app = defineApp({
  name: 'tracker', version: 1, files: {}, tables: { issue: table<Issue>()({ key: 'id' }) },
  mutations: { put: mutation({ args: unchecked<Issue[]>(), apply: (tx, issues) => issues.forEach((issue) => tx.issue.put(issue, { overwrite: true })) }) },
});

const ROWS = 20_000;
const WAIT = { timeout: 900_000, interval: 100 };
const random = randomFor('train');
const noise = (bytes: number): Buffer => Buffer.from(bytesFrom(random, bytes));
const ISSUES = Array.from({ length: ROWS }, () => ({ id: noise(16).toString('hex'), text: noise(110).toString('hex') }));
const [REPORT, PHOTO] = [noise(600_000).toString('base64'), noise(1_200_000)];

describe.concurrent('on a train', { timeout: 1_000_000 }, () => {
  test.for(SERVER_KINDS)('a busy space loads from %s with at most 1.5 times the bytes of a quiet one', async (kind, { annotate, expect, onTestFinished }) => {
    const stage = await Stage.start(app, { kind, onTestFinished });
    const bob = await stage.device('bob', { dev: false });
    const [quiet, busy] = [await bob.open('quiet'), await bob.open('busy')];
    for (let at = 0; at < ROWS; at += 2_000) {
      for (const space of [quiet, busy]) await space.mutate.put(ISSUES.slice(at, at + 2_000)).until('decided');
    }
    let edits = 0;
    const edit = () => busy.mutate.put(ISSUES.slice(edits, ++edits).map(({ id }) => ({ id, text: 'edited' })));
    const teammate = setInterval(edit, 1_000);
    onTestFinished(() => clearInterval(teammate));

    async function load(name: string) {
      const link = await stage.link(TRAIN);
      const space = await (await stage.device('ann', { link, dev: false })).open(name);
      await expect.poll(() => space.health.loaded, WAIT).toBe(true);
      // The commits that were made during the download are part of its price.
      await space.read(() => 0, { timeoutMs: WAIT.timeout });
      expect(link.cuts).toBeGreaterThan(0);
      return { space, cuts: link.cuts, bytes: link.bytes.up + link.bytes.down };
    }
    const [quietLoad, busyLoad] = await Promise.all([load('quiet'), load('busy')]);
    const ratio = busyLoad.bytes / quietLoad.bytes;
    await annotate(`${kind}: ${busyLoad.bytes} / ${quietLoad.bytes} bytes = ${ratio.toFixed(3)}, ${busyLoad.cuts} cuts, ${edits} edits`);
    expect(ratio).toBeLessThanOrEqual(1.5);

    clearInterval(teammate);
    await edit().until('decided');
    expect(await busyLoad.space.read((tx) => tx.issue.all(), { timeoutMs: WAIT.timeout })).toEqual(busy.query((tx) => tx.issue.all()));
  });

  test.for(SERVER_KINDS)('an update and a file that no single link can carry go to %s and back', async (kind, { expect, onTestFinished }) => {
    const stage = await Stage.start(app, { kind, onTestFinished });
    const open = async (user: string) => {
      const link = await stage.link({ roundTripMs: 20, bytesPerSecond: 200_000, cutEveryBytes: 500_000 });
      return (await stage.device(user, { link })).open('team');
    };
    const [anns, bobs] = [await open('ann'), await open('bob')];
    const photo = await files(anns).add(new Blob([new Uint8Array(PHOTO)]));
    await anns.mutate.put([{ id: 'report', text: REPORT }, { id: 'photo', text: photo }]).until('decided');
    await expect.poll(() => bobs.query((tx) => tx.issue.get('report')?.text) === REPORT, WAIT).toBe(true);
    const blob = await files(bobs).blob(photo, { timeoutMs: WAIT.timeout });
    expect(PHOTO.equals(new Uint8Array(await blob.arrayBuffer()))).toBe(true);
  });
});
