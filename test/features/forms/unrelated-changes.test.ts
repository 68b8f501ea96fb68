/** Open forms and lists of refusals do no work for the changes that don't concern them. */
import { defineForm, openDraft, watchRefusals, type RefusalOptions } from '@oxbow/sdk/forms';
import { testServer } from '@oxbow/server/testing';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { app, toolForm } from './desk-app.js';

/** Ben is offline, and the server has rejected two of his edits of the saw. */
async function start() {
  const server = await testServer({ app, rights: () => ['desk'] });
  onTestFinished(server.close);
  const replica = await server.device('ben');
  const desk = await replica.open('desk');
  for (const id of ['drill', 'saw', 'axe']) desk.mutate.add({ id, name: id, count: 1 });
  for (const count of [8, 9]) desk.mutate.edit({ id: 'saw', from: { count: 7 }, to: { count } });
  await server.settle();
  replica.goOffline();

  async function toEndOfTurn(change: () => unknown): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const stop = desk.subscribe(resolve);
    change();
    await promise;
    stop();
  }
  const lock = (id: string) => toEndOfTurn(() => desk.mutate.lock({ id, isLocked: true }));
  const dismissFirst = () => toEndOfTurn(() => desk.conflicts[0]?.dismiss());
  return { replica, desk, lock, dismissFirst, toEndOfTurn };
}

describe('a draft', () => {
  test('calls its listener for its own row, but not for other rows or their conflicts', async () => {
    const { desk, lock, dismissFirst } = await start();
    const draft = openDraft(desk, toolForm, 'drill');
    const listener = vi.fn();
    draft.subscribe(listener);
    const before = draft.get();
    await lock('axe');
    await dismissFirst();
    expect(listener).not.toHaveBeenCalled();
    expect(draft.get()).toBe(before);
    await lock('drill');
    expect(listener).toHaveBeenCalledOnce();
  });

  test('calls its listener when a conflict of its row goes', async () => {
    const { desk, dismissFirst } = await start();
    const listener = vi.fn();
    openDraft(desk, toolForm, 'saw').subscribe(listener);
    await dismissFirst();
    expect(listener).toHaveBeenCalledOnce();
  });

  test('does not look through the conflicts of other rows while the user types', async () => {
    const { desk } = await start();
    const draft = openDraft(desk, toolForm, 'drill');
    draft.get();
    const reads = vi.spyOn(desk.conflicts[0] ?? expect.unreachable(), 'args', 'get');
    draft.get().set('count', 2);
    expect(draft.get().values.count).toBe(2);
    expect(reads).not.toHaveBeenCalled();
  });
});

test('a conflict is not copied again when another one is dismissed', async () => {
  const { desk, dismissFirst } = await start();
  const [, second] = desk.conflicts;
  await dismissFirst();
  expect(desk.conflicts).toHaveLength(1);
  expect(desk.conflicts[0]).toBe(second);
});

describe('a list of refusals', () => {
  test('stays the same object and reads no row after a write that is not refused', async () => {
    const { replica, desk, lock } = await start();
    const row = vi.fn(toolForm.row);
    const form = defineForm(app, { name: 'count', row, edit: 'edit', fields: ['count'] });
    const refusals = watchRefusals(replica, desk, { forms: [form], sentences: { edit: () => 'Edit' } });
    const before = refusals.get();
    expect(before.list).toHaveLength(2);
    row.mockClear();
    await lock('axe');
    expect(refusals.get()).toBe(before);
    expect(row).not.toHaveBeenCalled();
  });

  test('completes a sentence when a write brings the name that it lacked', async () => {
    const { replica, desk, toEndOfTurn } = await start();
    const options: RefusalOptions<typeof app> = {
      sentences: { edit: (_edit, nameOf) => `Edit ${nameOf('file') ?? 'a tool'}` },
      nameOf: (tx, id) => tx.tool.get(id)?.name,
    };
    const refusals = watchRefusals(replica, desk, options);
    expect(refusals.get().list[0]?.sentence).toBe('Edit a tool');
    await toEndOfTurn(() => desk.mutate.add({ id: 'file', name: 'File', count: 1 }));
    expect(refusals.get().list[0]?.sentence).toBe('Edit File');
  });
});
