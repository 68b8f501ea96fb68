/** The form, the rule, undo, a guest and a link of the starter, together in a production build. */
import type { Page } from 'playwright-core';
import { expect } from 'vitest';
import {
  accept, add, becomeGuest, click, eachChange, invite, job, makeLink, mustShow, press, production, revokeLink, setOffline, shoot, signUp,
  submit, titles, visit, type MadeApp,
} from './starter-page.js';

const notices = (page: Page) => page.locator('.notices').getByRole('alert');

export async function workTogether(app: MadeApp): Promise<void> {
  const { browser, folder } = app;
  const { origin, start } = await production(app, { DATA: `${folder}/.data/together` });
  const server = await start();
  await (await signUp(await visit(browser, origin), 'Ann')).context().close();

  // Ann plans as a guest, and then signs in to her account.
  const ann = await becomeGuest(await visit(browser, origin));
  const errors: Error[] = [];
  ann.on('pageerror', (error) => errors.push(error));
  for (const title of ['Hall', 'Cake', 'Music']) await add(ann, title);
  await click(ann, 'Hall', 'Edit');
  await ann.getByLabel('Due').fill('2030-05-01');
  await ann.getByLabel('Helper').selectOption({ label: 'Guest' });
  await shoot(ann, 'form');
  await press(ann, 'Save');
  await click(ann, 'Music', 'New shift');
  await ann.getByLabel('Hours').fill('2.5');
  for (const day of ['Sun', 'Sat']) await ann.getByLabel(day, { exact: true }).check();
  await shoot(ann, 'shift');
  await press(ann, 'Save');
  await click(ann, 'Music', 'Done');
  await ann.getByRole('link', { name: 'Sign in' }).click();
  await submit(ann, 'ann@example.com', 'Sign in');
  await press(ann, 'OK');
  await job(ann, 'Hall').getByText('with Ann').waitFor();
  await job(ann, 'Music').getByText('Reopen').waitFor();
  await job(ann, 'Music').getByText('2.5 h on Sat, Sun').waitFor();

  const link = await makeLink(ann);
  await mustShow(ann, 'Ann · Online');
  const vic = await visit(browser, link);
  await job(vic, 'Hall').getByText('with Ann').waitFor();
  expect(await vic.getByLabel('New job').count()).toBe(0);
  await vic.evaluate(() => navigator.serviceWorker.ready.then(() => undefined));
  const ben = await accept(browser, await invite(ann), 'Ben');
  await job(ben, 'Cake').waitFor();

  // Both go offline. They change the same title, and Ben edits a job that Ann locks.
  for (const page of [ann, ben]) await setOffline(page, true);
  await retitle(ann, 'Hall', 'Town hall');
  await click(ann, 'Cake', 'Done');
  await retitle(ben, 'Hall', 'Church hall');
  await retitle(ben, 'Cake', 'Lemon cake');
  await add(ben, 'Lights');
  await retitle(ben, 'Lights', 'Lanterns');
  await press(ben, 'Undo');
  await setOffline(ann, false);
  await mustShow(ann, 'Ann · Online');
  await setOffline(ben, false);
  await mustShow(ben, 'Ben · Online');
  await ben.reload();
  await notices(ben).getByText('2 changes were not saved.').waitFor();
  const changes = await eachChange(ben);
  await expect.poll(() => changes.locator('b').allTextContents()).toEqual([
    '“Town hall” differs from the version you edited.',
    '“Cake” is done, so reopen it first.',
  ]);
  await shoot(ben, 'refused');

  await changes.first().getByRole('button', { name: 'Edit again' }).click();
  await ben.getByText('In the meantime, this has become Town hall').waitFor();
  await shoot(ben, 'clash');
  await press(ben, 'Keep my typing');
  await press(ben, 'Save');
  await notices(ben).getByText('Your change was not saved.').waitFor();
  await press(ben, 'Edit again');
  await press(ben, 'Save');
  await ben.locator('form').getByText('“Cake” is done').waitFor();
  expect(await ben.getByLabel('Title').inputValue()).toBe('Lemon cake');
  await click(ben, 'Cake', 'Reopen');
  await press(ben, 'Save');
  const all = ['Church hall', 'Lemon cake', 'Music', 'Lights'];
  for (const page of [ann, ben, vic]) await expect.poll(() => titles(page)).toEqual(all);
  expect(await notices(ben).count()).toBe(0);
  await shoot(ann, 'shared');

  await server.stop();
  await vic.reload();
  await expect.poll(() => titles(vic)).toEqual(all);
  await shoot(vic, 'visit');
  const again = await start();
  for (const page of [ann, vic]) await page.reload();
  await revokeLink(ann);
  await vic.getByText('This link is not active').waitFor();
  expect(errors).toEqual([]);
  for (const page of [ann, ben, vic]) await page.context().close();
  await again.stop();
}

async function retitle(page: Page, from: string, to: string): Promise<void> {
  await click(page, from, 'Edit');
  await page.getByLabel('Title').fill(to);
  await press(page, 'Save');
  await page.getByLabel('Title').waitFor({ state: 'detached' });
}
