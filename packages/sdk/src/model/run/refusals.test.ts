/** A rule that has refused an update can't be got around, by mistake or on purpose. */
import { describe, expect, it } from 'vitest';
import { query } from '../define/query.js';
import { defineApp, mutation, reject, table, Tables } from '../index.js';
import { failedWith, MODES, runOnce } from '../testing/run-once.js';
import { answerQuery } from './named-query.js';

const tables = { item: table<{ id: string }>()({ key: 'id' }) };
type Writing = { item: { put(row: { id: string }): void } };
const write = (tx: Writing) => tx.item.put({ id: 'a' });

const appWith = (options: object, constraints = {}) => defineApp({
  name: 'test', version: 1, tables, constraints,
  mutations: { run: mutation<typeof tables>()({ apply: write, ...options }) },
});

function forgetful(): true {
  reject('admins-only');
  return true;
}

describe.each(MODES)('in %s', (_mode, dev) => {
  it.each([
    ['check', appWith({ check: forgetful })],
    ['apply', appWith({ apply: () => void reject('admins-only') })],
    ['apply', appWith({ apply: () => !reject('admins-only') })],
    ['merge', appWith({ check: () => false, merge: () => void reject('admins-only') })],
    ['authorize', appWith({ server: { authorize: forgetful } })],
    ['check', appWith({ server: { check: forgetful } })],
    ['server.after', appWith({ server: { after: () => void reject('admins-only') } })],
    ['constraints.item', appWith({}, { item: forgetful })],
  ])('an update fails if %s calls `reject` without returning it', (rule, app) => {
    const execution = runOnce(app, { dev });
    expect(execution).toMatchObject(failedWith('rejection-unused'));
    expect(execution.outcome).toMatchObject({
      detail: { message: expect.stringContaining(`${rule} has called reject('admins-only')`) },
    });
  });

  it("a query fails for an outsider if its `authorize` calls `reject` without returning it", () => {
    const app = defineApp({
      name: 'test', version: 1, tables, mutations: {},
      queries: { all: query({ run: (tx) => tx.item.all(), server: { authorize: forgetful } }) },
    });
    const call = { name: 'all', args: undefined, space: 'team', user: 'eve', outsider: { claims: undefined } };
    expect(answerQuery(app, new Tables(app), call)).toMatchObject({ ok: false, error: { code: 'query-failed' } });
  });

  it('a rejection that a check has returned is not held against the merge that resolves it', () => {
    const app = appWith({ check: () => reject('busy'), merge: write });
    expect(runOnce(app, { dev }).outcome).toEqual({ kind: 'merged' });
  });

  it('a rejection that was made outside the mutation is not held against it', () => {
    const closed = reject('closed');
    const app = appWith({ check: (_tx: unknown, isOpen: boolean) => isOpen || closed });
    expect(runOnce(app, { dev, args: true }).outcome).toEqual({ kind: 'applied' });
  });

  it('a function that has made two rejections ends with the one that it returns', () => {
    const app = appWith({ apply: () => reject('full') && reject('late') });
    expect(runOnce(app, { dev }).outcome).toEqual({ kind: 'rejected', code: 'late' });
  });

  it.each([
    ['passes', () => true],
    ['fails', () => false],
  ])("`merge` writes nothing for a user whom `server.check` refuses, if the mutation's own check %s", (_what, check) => {
    const app = appWith({ check, merge: write, server: { check: () => reject('banned') } });
    expect(runOnce(app, { dev })).toMatchObject({ outcome: { kind: 'rejected', code: 'banned' }, effects: [] });
  });

  it('`merge` runs if `server.check` accepts the original arguments', () => {
    const app = appWith({ check: () => false, merge: write, server: { check: () => true } });
    expect(runOnce(app, { dev }).outcome).toEqual({ kind: 'merged' });
  });

  it('an alternative that passes `server.check` is applied, although the original arguments fail it', () => {
    const check = (_tx: unknown, room: string) => room === 'red';
    const app = appWith({ alternatives: () => ['green', 'red'], merge: write, server: { check } });
    expect(runOnce(app, { dev, args: 'blue' }).outcome).toEqual({ kind: 'alternative', index: 1 });
  });
});
