import { describe, expect, it } from 'vitest';
import { memory, openReplica } from '../../index.js';
import type { ReplicaId } from '../../protocol/index.js';
import {
  defineApp, execute, mutation, reject, table, Tables, unchecked, withServerRules,
} from '../index.js';
import type { AppDefinition, Invocation } from '../index.js';

const seen: [part: string, context: object][] = [];
const note = <R>(part: string, context: object, result: R): R => {
  seen.push([part, context]);
  return result;
};

/** Its tables have the names of the values in the context. */
const app = defineApp({
  name: 'insurance',
  version: 1,
  needsServerRules: true,
  tables: {
    space: table<{ id: string }>()({ key: 'id' }),
    claims: table<{ id: string; at?: number }>()({ key: 'id' }),
  },
  mutations: {
    file: mutation({
      args: unchecked<string>(),
      spaces: (_id, context) => note('spaces', context, [`${context.space}/archive`]),
      check: (tx, id, context) => note('check', context, !tx.claims.has(id)),
      apply: (tx, id, context) => note('apply', context, tx.claims.put({ id })),
      alternatives: (id, context) => note('alternatives', context, [id.toUpperCase()]),
      merge: (tx, _id, context) => note('merge', context, tx.space.put({ id: context.space })),
      inverse: (_id, { space }) => note('inverse', { space }, { name: 'pay', args: space }),
    }),
    pay: mutation({
      args: unchecked<string>(),
      apply: (tx, id, context) => note('apply', context, tx.claims.put({ id })),
      server: { check: (_tx, id) => id !== 'fraud' || reject('fraud') },
    }),
  },
});

const served = withServerRules(app, {
  pay: {
    authorize: (_tx, _id, { claims }) => claims?.['role'] === 'manager',
    after: (tx, id, { serverNow }) => tx.claims.update(id, { at: serverNow }),
  },
});

function pay(by: AppDefinition, args: string, role?: string, more: Partial<Invocation> = {}) {
  // reason: test data may use any text as an id.
  const update = { id: { replica: 'r' as ReplicaId, seq: 1 }, name: 'pay', version: 1, args, at: 1 };
  const claims = role === undefined ? undefined : { role };
  return execute(by, new Tables(by), {
    update, user: 'ann', side: 'server', dev: true, space: 'team',
    serverContext: { space: 'team', claims, serverNow: 77, isBackend: false }, ...more,
  });
}

describe('the context of a mutation', () => {
  it('names the home in every part that a replica runs', async () => {
    const reports: unknown[] = [];
    const replica = await openReplica({
      app, storage: memory(), dev: true, onReport: (report) => reports.push(report),
    });
    const team = await replica.open('team');
    const archive = await replica.open('team/archive');
    seen.length = 0;
    const receipts = ['a', 'a', 'a'].map((id) => team.mutate.file(id));
    expect(receipts.map(({ outcome }) => outcome.kind)).toEqual(['applied', 'alternative', 'merged']);
    receipts[1]?.undo();
    expect(new Set(seen.map(([part]) => part)))
      .toEqual(new Set(['spaces', 'check', 'apply', 'alternatives', 'merge', 'inverse']));
    for (const [part, context] of seen) {
      const ofMerge = part === 'merge' && { rejection: expect.objectContaining({ code: 'check-failed' }) };
      expect(context, part).toStrictEqual({ space: 'team', ...ofMerge });
    }
    seen.length = 0;
    archive.mutate.file('b');
    expect(seen).toContainEqual(['apply', { space: 'team/archive' }]);
    expect(team.query((tx) => tx.space.all())).toEqual([{ id: 'team' }]);
    expect(reports).toEqual([]);
    await replica.close({ discard: true });
  });

  it('has no claims and no time of the server outside `server`, even on the server', () => {
    pay(served, 'a', 'manager');
    expect(seen.at(-1)).toStrictEqual(['apply', { space: 'team' }]);
  });
});

describe('withServerRules', () => {
  it('adds rules to those that the mutation has', () => {
    expect(pay(served, 'a', 'manager').effects).toMatchObject([{ row: { id: 'a', at: 77 } }]);
    expect(pay(served, 'a', 'clerk').outcome).toMatchObject({ code: 'forbidden' });
    expect(pay(served, 'a').outcome).toMatchObject({ code: 'forbidden' });
    expect(pay(served, 'fraud', 'manager').outcome).toMatchObject({ code: 'fraud' });
  });

  it('leaves the shared app as it was', () => {
    expect(pay(app, 'a', 'clerk').effects).toEqual([{ table: 'claims', key: 'a', row: { id: 'a' } }]);
  });

  it.each([
    ['does not declare `needsServerRules`', {}],
    ['has constraints instead of that declaration', { constraints: { note: () => true } }],
  ])('refuses an app that %s, because a server could run it without the rules', (_what, more) => {
    const tables = { note: table<{ id: string }>()({ key: 'id' }) };
    const undeclared = defineApp({ name: 'notes', version: 1, tables, mutations: {}, ...more });
    expect(() => withServerRules(undeclared, {})).toThrow(
      expect.objectContaining({ code: 'bad-app', message: expect.stringContaining('needsServerRules') }));
  });

  it('refuses an app that has got its rules, because a server could run that one', () => {
    expect(() => withServerRules(served, {})).toThrow('in one call');
  });

  const yes = (): boolean => true;
  it.each([
    [{ pai: { authorize: yes } }, "no mutation 'pai'"],
    [{ pay: { authorise: yes } }, "authorise of 'pay' is not authorize, check or after"],
    [{ pay: { authorize: undefined } }, "authorize of 'pay' must be a function"],
    [{ pay: { check: yes } }, "check of 'pay' is given twice"],
    [{ pay: yes }, "the rules of 'pay' are not an object"],
    [undefined, 'the rules are not an object'],
  ])('refuses %o', (rules, why) => {
    // reason: programs without types may pass anything.
    expect(() => withServerRules(app, rules as never)).toThrow(
      expect.objectContaining({ code: 'bad-app', message: expect.stringContaining(why) }));
  });
});
