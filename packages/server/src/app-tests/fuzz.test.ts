import { defineApp, mutation, reject, table, unchecked, withServerRules, type ReadTx, type Tx } from '@oxbow/sdk';
import { textMutation, textOf, textTable } from '@oxbow/sdk/text';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isAtLength, runs as briefly, SEED as seed } from '../../../../test/chance.js';
import { fuzz, textEdits, type CommittedUpdate } from './index.js';

const tables = {
  job: table<{ id: string; owner: string | null }>()({ key: 'id' }),
  member: table<{ user: string }>()({ key: 'user' }),
};
const args = unchecked<{ id: string }>();

const jobsWith = ({ hasCheck = true, newId = (tx: Tx<typeof tables>) => tx.id() } = {}) => defineApp({
  name: 'jobs', version: 1, tables,
  mutations: {
    add: mutation({ apply: (tx) => tx.job.put({ id: newId(tx), owner: null }) }),
    take: mutation({
      args,
      check: (tx, { id }) => tx.job.has(id) && (!hasCheck || tx.job.get(id)?.owner === null || reject('taken')),
      apply: (tx, { id }) => tx.job.update(id, { owner: tx.user }),
    }),
  },
});
type Jobs = ReturnType<typeof jobsWith>;

const team = {
  add: fc.constant(undefined),
  take: fc.nat(1).map((at) => (tx: ReadTx<Jobs>) => {
    const job = tx.job.all()[at];
    return job && { id: job.id };
  }),
};

/** Each user who was told that a job is theirs still has it. */
const hasOneOwner = (ownerOf: (id: string) => unknown, committed: readonly CommittedUpdate<Jobs>[]) =>
  committed.every((update) => update.name !== 'take' || update.outcome.kind !== 'applied' || ownerOf(update.args.id) === update.user);

const fuzzJobs = (app: Jobs, runs = 100) => fuzz({
  app, seed, runs, spaces: { team }, invariant: (tx, { committed }) => hasOneOwner((id) => tx.job.get(id)?.owner, committed),
});
const failureOf = (fuzzing: Promise<void>) => fuzzing.then(() => 'no failure', (error: Error) => error.message);
const stepsOf = (message: string) => message.match(/(?<=^ {2}\d+\. ).*/gm) ?? [];

test('an app with its check passes', () => fuzzJobs(jobsWith(), briefly(15)));

test('without the check, it finds a double owner in three steps, and the same again', async () => {
  const message = await failureOf(fuzzJobs(jobsWith({ hasCheck: false })));
  expect(message).toContain("The invariant does not hold in 'team'.");
  const take: unknown = expect.stringMatching(/^\w+: take\(\{ id: '.+' \}\) -> applied$/);
  expect(stepsOf(message)).toEqual([expect.stringMatching(/^\w+: add\(\) -> applied$/), take, take]);
  if (isAtLength) expect(await failureOf(fuzzJobs(jobsWith({ hasCheck: false })))).toBe(message);
});

test('it finds a fault that needs a device without a connection', async () => {
  const app = defineApp({
    name: 'counter', version: 1, tables: { count: table<{ id: string; value: number }>()({ key: 'id' }) },
    mutations: { set: mutation({ args: unchecked<{ value: number }>(), apply: (tx, { value }) => tx.count.put({ id: 'likes', value }, { overwrite: true }) }) },
  });
  const message = await failureOf(fuzz({
    app, seed,
    spaces: { post: { set: fc.constant((tx: ReadTx<typeof app>) => ({ value: (tx.count.get('likes')?.value ?? 0) + 1 })) } },
    invariant: (tx, { committed }) => expect(tx.count.get('likes')?.value ?? 0).toBe(committed.length),
  }));
  expect(message).toContain('expected 1 to be 2');
  expect(stepsOf(message)).toHaveLength(4);
  expect(message).toMatch(/goes offline[^]*goes online/);
});

test('it edits a shared text, and finds that a limit in `allow` lets one edit too many pass', async () => {
  const texts = { body: textTable() };
  const lengthOf = (tx: ReadTx<typeof texts>): number => textOf(tx.body, 'plan')?.length ?? 0;
  const write = textMutation<typeof texts>()({ table: 'body', initial: () => 'Plan', allow: (tx) => lengthOf(tx) < 10 });
  const app = defineApp({ name: 'notes', version: 1, tables: texts, mutations: { write } });
  const fuzzWith = (lengthMax: number, runs: number) => fuzz({
    app, seed, runs, spaces: { team: { write: textEdits({ ids: ['plan'], words: ['four'] }) } }, invariant: (tx) => lengthOf(tx) <= lengthMax,
  });
  await fuzzWith(13, briefly(15));
  expect(stepsOf(await failureOf(fuzzWith(10, 100))).at(-1)).toMatch(/^\w+: write\('plan'\)\.splice\(\d+, \d, "four"\) -> applied$/);
  expect(() => textEdits({ ids: [] })).toThrow('needs the ids');
});

let counter = 0;
test.each([
  ['reads the clock', () => String(Date.now()), "Mutation 'add' uses Date.now"],
  ['counts in its module', () => String(counter++), 'A mutation is not deterministic'],
  ['throws', () => JSON.parse('{') as string, "Mutation 'add' threw"],
])('it shows a mutation that %s in one step', async (_, newId, expected) => {
  const message = await failureOf(fuzzJobs(jobsWith({ newId })));
  expect(message).toContain(expected);
  expect(stepsOf(message)).toEqual([expect.stringContaining('add()')]);
});

test('it runs setup, access and the rules of the server, and reads other spaces', async () => {
  const app = withServerRules(defineApp({
    name: 'jobs', version: 1, tables, needsServerRules: true,
    access: { tables: ['member'], from: () => 'members', right: (tx, user) => (tx.member.has(user) ? 'rw' : undefined) },
    mutations: { add: mutation({ args, apply: (tx, { id }) => tx.job.put({ id, owner: tx.user }, { overwrite: true }) }) },
  }), { add: { authorize: (_tx, _args, { claims }) => claims?.['sub'] === 'ann' || reject('not-ann') } });
  const seen = new Set<string>();
  await fuzz({
    app, seed, runs: 15,
    setup: async (devices) => (await devices.backend()).transact(['members'], { id: 'members' }, (tx) => {
      for (const user of ['ann', 'bob']) tx.in('members').member.put({ user });
    }),
    spaces: { members: {}, team: { add: fc.record({ id: fc.constantFrom('a', 'b') }) } },
    invariant: (tx, context) => {
      for (const { user, outcome } of context.committed) seen.add(`${user} ${outcome.kind}`);
      return tx.job.all().every(({ owner }) => context.in('members').member.has(owner ?? ''));
    },
  });
  expect([...seen].sort()).toEqual(['ann applied', 'bob rejected']);
});

test('it shows a rule of the server that throws', async () => {
  const app = withServerRules({ ...jobsWith(), needsServerRules: true }, { add: { authorize: () => JSON.parse('{') as boolean } });
  expect(await failureOf(fuzzJobs(app))).toContain("Mutation 'add' threw on the server");
});

test.each([
  [{ spaces: {} }, 'names no mutation'],
  [{ spaces: { team: { fly: fc.nat() } } }, "no mutation 'fly'"],
  [{ spaces: { team: { take: { id: 'a' } } } }, 'no arbitrary'],
  [{ spaces: { team: { take: textEdits({ ids: ['a'] }) } } }, 'no textMutation'],
  [{ runs: 0 }, 'whole numbers'],
  [{ users: [] }, '`users` is empty'],
  [{ invariant: async () => true }, 'Make it synchronous'],
  [{ setup: () => Promise.reject(new Error('no seed data')) }, 'no seed data'],
])('it refuses bad options (%#)', async (options, expected) => {
  const usual = { app: jobsWith(), spaces: { team }, invariant: () => true };
  expect(await failureOf(fuzz({ ...usual, ...options as object }))).toContain(expected);
});
