/** A change to several spaces that is undone offline, while a teammate edits the same rows. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import { restoreOverwritten } from '@oxbow/sdk/undo';
import { describe, expect, test } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

interface Card {
  readonly id: string;
  readonly text: string;
}

const app = defineApp({
  name: 'cards', version: 1,
  tables: { card: table<Card>()({ key: 'id' }) },
  mutations: {
    put: mutation({ args: unchecked<Card>(), apply: (tx, card) => tx.card.put(card, { overwrite: true }) }),
    remove: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.card.delete(id) }),
    /** Gives the card a text here and in the space `board`. */
    label: mutation({
      args: unchecked<{ here: string; there: string }>(),
      spaces: () => ['board'],
      apply: (tx, { here, there }) => {
        tx.card.put({ id: 'a', text: here }, { overwrite: true });
        tx.in('board').card.put({ id: 'a', text: there }, { overwrite: true });
      },
      inverse: (_, { before }) => ({
        name: 'label', args: { here: before.card.get('a')?.text ?? '', there: before.in('board').card.get('a')?.text ?? '' },
      }),
    }),
    /** Only reads the board, unless that has a card `copy`. */
    sign: mutation({
      args: unchecked<string>(),
      spaces: () => ['board'],
      apply: (tx, text) => {
        tx.card.put({ id: 'a', text }, { overwrite: true });
        if (tx.in('board').card.has('copy')) tx.in('board').card.put({ id: 'copy', text }, { overwrite: true });
      },
      inverse: (_, { before }) => ({ name: 'sign', args: before.in('board').card.has('a') ? before.card.get('a')?.text ?? '' : '' }),
    }),
    noise: mutation({ args: unchecked<number>(), apply: (tx, n) => tx.card.put({ id: 'x', text: `${n}`.repeat(900_000) }, { overwrite: true }) }),
  },
});

const NEW = { here: 'new', there: 'new' };
const BENS = { id: 'a', text: "Ben's" };

/** The commits of the space that Ann has opened first are also applied first. */
async function office(order = ['team', 'board']) {
  const stage = await Stage.start(app);
  const link = await stage.link();
  const ann = await stage.device('ann', { link });
  const ben = await stage.device('ben');
  for (const name of order) await (await ann.open(name)).mutate.put({ id: 'a', text: 'old' }).until('decided');
  const team = await ann.open('team');
  const bens = { team: await ben.open('team'), board: await ben.open('board') };
  const onServer = (space: keyof typeof bens) => bens[space].read((tx) => tx.card.get('a')?.text);

  /** Ann's work reaches the server, but she hears nothing until she has connected again. */
  async function unanswered(work: () => unknown, meanwhile?: () => unknown): Promise<void> {
    link.holdsAnswers = true;
    await work();
    await team.mutate.put({ id: 'end', text: '' }).until('saved');
    await expect.poll(() => bens.team.read((tx) => tx.card.has('end')), PATIENT).toBe(true);
    ann.goOffline();
    link.cut();
    await meanwhile?.();
    link.holdsAnswers = false;
    ann.goOnline();
    await expect.poll(() => team.health.pending, { ...PATIENT, interval: 10 }).toBe(0);
  }
  return { ann, team, bens, onServer, unanswered };
}

describe('the undo of an update that writes to two spaces', () => {
  test.for([
    ['team', 'team', 'board'], ['board', 'team', 'board'], ['board', 'board', 'team'],
  ] as const)('is a conflict if it erases an edit in %s, with %s applied before %s', async ([edited, ...order]) => {
    const { team, bens, unanswered } = await office(order);
    await unanswered(async () => {
      await bens[edited].mutate.put(BENS).until('decided');
      team.mutate.label(NEW).undo();
    });
    expect(team.conflicts).toMatchObject([{ name: 'label', changed: 'undo', overwritten: undefined }]);
    expect(() => team.conflicts.map((one) => restoreOverwritten(team, one))).toThrow('wrote to several spaces');
  });

  test('is a conflict if a snapshot of the other space hides what it has erased', async () => {
    const { team, bens, unanswered } = await office();
    await unanswered(async () => {
      await bens.board.mutate.put(BENS).until('decided');
      team.mutate.label(NEW).undo();
    }, async () => {
      for (let n = 0; n < 8; n++) await bens.board.mutate.noise(n).until('decided');
    });
    expect(team.conflicts).toMatchObject([{ name: 'label', changed: 'undo' }]);
  });

  test('stays silent if the teammate has edited another row', async () => {
    const { team, bens, unanswered } = await office();
    await unanswered(async () => {
      await bens.board.mutate.put({ ...BENS, id: 'b' }).until('decided');
      for (const there of ['one', 'two']) team.mutate.label({ ...NEW, there }).undo();
    });
    expect(team.conflicts).toEqual([]);
  });

  test('brings back an edit that arrived together with the commit, if it is made afterwards', async () => {
    const { team, bens, onServer, unanswered } = await office();
    const labels: ReturnType<typeof team.mutate.label>[] = [];
    await unanswered(async () => {
      await bens.board.mutate.put(BENS).until('decided');
      labels.push(team.mutate.label(NEW));
    });
    for (const label of labels) await label.undo().until('decided');
    expect(await onServer('board')).toBe("Ben's");
  });

  test('is refused afterwards if a snapshot of the other space hides what the update has replaced', async () => {
    const { team, bens, unanswered } = await office();
    const labels: ReturnType<typeof team.mutate.label>[] = [];
    await unanswered(async () => {
      await bens.board.mutate.put(BENS).until('decided');
      labels.push(team.mutate.label(NEW));
    }, async () => {
      for (let n = 0; n < 8; n++) await bens.board.mutate.noise(n).until('decided');
    });
    expect(() => labels[0]?.undo()).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
  });
});

test('an erased edit is restored if the update only reads the other space', async () => {
  const { ann, team, bens, onServer, unanswered } = await office();
  await unanswered(async () => {
    await bens.team.mutate.put(BENS).until('decided');
    team.mutate.sign('new').undo();
  });
  const [conflict = expect.unreachable()] = team.conflicts;
  const board = await ann.open('board');
  board.mutate.put({ id: 'copy', text: '' });
  expect(() => restoreOverwritten(team, conflict)).toThrow("'sign' would now write to another space");
  board.mutate.remove('copy');
  await restoreOverwritten(team, conflict).until('decided');
  expect([await onServer('team'), team.conflicts]).toEqual(["Ben's", []]);
});
