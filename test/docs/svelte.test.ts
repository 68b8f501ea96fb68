// @vitest-environment happy-dom
/**
 * Compiles and mounts the Svelte component of docs/frameworks.md as it is printed there.
 * frameworks.long.test.ts runs the whole recipe in a browser.
 */
import { memory, openReplica, type Space } from '@oxbow/sdk';
import { compileModule } from 'svelte/compiler';
import { expect, onTestFinished, test } from 'vitest';
import app from '../../packages/create-oxbow/template/src/app.js';
import { loaded } from './framework-recipes.js';

const PAGE = `
  import { flushSync, mount, unmount } from 'svelte';
  import Jobs from './Jobs.svelte';
  export const show = (target, first) => {
    const props = $state({ team: first });
    const page = mount(Jobs, { target, props });
    return { goTo: (team) => { props.team = team; }, settle: () => flushSync(), end: () => unmount(page) };
  };`;

type Team = Space<typeof app>;
interface Page {
  show(target: Element, team: Team): { goTo(team: Team): void; settle(): void; end(): Promise<void> };
}

test('the Svelte example lists new jobs, and follows a change of its space', async () => {
  const replica = await openReplica({ app, storage: memory(), offline: true });
  onTestFinished(() => replica.close());
  const party = await replica.open('party');
  const office = await replica.open('office');
  const { show } = await loaded<Page>('Svelte', compileModule(PAGE, { filename: 'page.svelte.js' }).js.code);
  const shown = show(document.body, party);
  party.mutate.add({ id: 'x', title: 'Cake' });
  await office.mutate.add({ id: 'y', title: 'Printer' }).until('saved');
  shown.settle();
  expect(document.body.textContent).toContain('Cake');
  shown.goTo(office);
  shown.settle();
  expect(document.body.textContent).toContain('Printer');
  expect(document.body.textContent).not.toContain('Cake');
  await shown.end();
});
