/**
 * `useDraft` and `useRefusals` in React, Vue and Svelte. test/features/forms covers their logic.
 */
import './page-globals.js';
import { memory, openReplica } from '@oxbow/sdk';
import type { Draft } from '@oxbow/sdk/forms';
import { describe, expect, onTestFinished, test } from 'vitest';
import { app, forms, toolForm } from '../forms/desk-app.js';
import { FRAMEWORKS } from './frameworks.js';

describe.each(Object.entries(FRAMEWORKS))('in %s', (_name, mount) => {
  test('a draft keeps its typing until it gets another ID, and a refusal appears', async () => {
    const replica = await openReplica({ app, storage: memory() });
    const desk = await replica.open('desk');
    desk.mutate.add({ id: 'drill', name: 'Drill', count: 1 });
    desk.mutate.add({ id: 'saw', name: 'Saw', count: 5 });
    const element = document.createElement('div');
    const errors: unknown[] = [];
    let draft: Pick<Draft<object, { name: string }>, 'set'> | undefined;
    const page = mount(element, ({ useDraft, useRefusals }, props) => {
      const space = () => (props().isOpen ? desk : undefined);
      const opened = useDraft(space, toolForm, () => props().id);
      const refusals = useRefusals(() => replica, space, { forms });
      return () => {
        draft = opened();
        const { name = 'none', count = 0 } = opened()?.values ?? {};
        return [name, count, ...refusals().list.map(({ kind }) => kind)].join(' ');
      };
    }, { id: 'drill', isOpen: false }, (error) => errors.push(error));
    onTestFinished(async () => {
      page.unmount();
      await replica.close();
    });
    const mustShow = (text: string) => expect.poll(() => element.textContent).toBe(text);

    await mustShow('none 0');
    page.set({ id: 'drill', isOpen: true });
    await mustShow('Drill 1');
    draft?.set('name', 'Mine');
    await mustShow('Mine 1');
    page.set({ id: 'drill', isOpen: true });
    desk.mutate.edit({ id: 'drill', from: { count: 1 }, to: { count: 2 } });
    await mustShow('Mine 2');
    desk.mutate.add({ id: 'second', name: 'Saw', count: 1 });
    await mustShow('Mine 2 pending');
    page.set({ id: 'saw', isOpen: true });
    await mustShow('Saw 5 pending');
    expect(errors).toEqual([]);
  });
});
