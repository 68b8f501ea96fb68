/** Runs the todo list of each framework's guide with the commands that it prints, in Chromium. */
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFailed, onTestFinished, test } from 'vitest';
import { exampleProject } from '../../features/frameworks/example-project.js';
import { commandsOf, EXAMPLES, SHORT_GUIDES } from '../../features/frameworks/guide.js';
import { chromiumFor, launchBrowser } from './browser.js';

const chromium = chromiumFor('the examples for frameworks');
const TEST_MS = 900_000;
const PATIENT = { timeout: 60_000, interval: 200 };
const SOURCES = {
  nextjs: { component: 'app/todos/todos.tsx', app: 'lib/app.ts' },
  sveltekit: { component: 'src/routes/todos/+page.svelte', app: 'src/lib/app.ts' },
  nuxt: { component: 'app/pages/todos.vue', app: 'shared/app.ts' },
  'react-router': { component: 'app/routes/todos.tsx', app: 'app/lib/app.ts' },
};

const press = (page: Page, name: string) => page.getByRole('button', { name }).first().click();
const untilLive = (page: Page) => page.locator('fieldset:enabled:visible').waitFor();
/** This includes the rows of hidden routes. */
const mustList = (page: Page, titles: string[]) => expect.poll(
  () => page.locator('fieldset [type=checkbox]').evaluateAll((boxes) => boxes.map((box) => box.ariaLabel)), PATIENT).toEqual(titles);
const htmlFor = async (page: Page) => (await page.request.get(page.url())).text();
const openReplicas = (page: Page) => page.evaluate(async () =>
  (await navigator.locks.query()).held?.filter(({ name }) => name?.includes(':seat:')).length);

/** The URL of each cached response, and the text of all except scripts. */
const cached = (page: Page) => page.evaluate(async () => {
  let all = '';
  for (const name of await caches.keys()) {
    for (const response of await (await caches.open(name)).matchAll()) {
      all += `${response.url} ${response.url.includes('.js') ? '' : await response.text()}\n`;
    }
  }
  return all;
});

async function logIn(page: Page, user: string): Promise<void> {
  await page.getByRole('textbox', { name: 'User' }).fill(user);
  await press(page, 'Log in');
  await untilLive(page);
}

async function add(page: Page, title: string): Promise<void> {
  await page.getByRole('textbox', { name: 'New todo' }).fill(title);
  await press(page, 'Add');
  await page.getByRole('checkbox', { name: title }).waitFor();
}

/** Runs in the page, and notes each change of the number of visible rows. */
function countRows(): void {
  const counts = [0];
  Object.assign(window, { counts });
  new MutationObserver(() => {
    const { length } = [...document.querySelectorAll('fieldset p')].filter((row) => row.checkVisibility());
    if (length !== counts.at(-1)) counts.push(length);
  }).observe(document, { subtree: true, childList: true, attributes: true });
}

describe.runIf(chromium).each([...EXAMPLES, ...SHORT_GUIDES])('the %s example', (example) => {
  let project: Awaited<ReturnType<typeof exampleProject>>;
  let browser: Browser;
  beforeAll(async () => {
    project = await exampleProject(example);
    browser = await launchBrowser(chromium ?? '');
  }, TEST_MS);
  afterAll(async () => {
    await browser?.close();
    project?.close();
  });

  async function newDevice(user: string) {
    const context = await browser.newContext();
    onTestFinished(() => context.close());
    context.setDefaultTimeout(2 * PATIENT.timeout);
    // A dev server compiles the page when it is first asked for.
    context.setDefaultNavigationTimeout(TEST_MS);
    await context.addInitScript(countRows);
    await context.addCookies([{ name: 'user', value: user, url: project.origin }]);
    const page = await context.newPage();
    const problems: string[] = [];
    page.on('pageerror', ({ message }) => problems.push(message));
    page.on('console', (message) => {
      const isOfNetwork = /Failed to load resource|Failed to fetch RSC payload|WebSocket connection/.test(message.text());
      if ((message.type() === 'error' && !isOfNetwork) || /hydrat/i.test(message.text())) problems.push(message.text());
    });
    onTestFailed(() => void process.stderr.write(`${problems.join('\n')}\n`));
    await page.goto(`${project.origin}/todos`);
    await untilLive(page);
    return { page, problems };
  }

  async function mustKeepUsersApart(): Promise<void> {
    const { page } = await newDevice('dee');
    const context = page.context();
    const becomes = (value: string) => context.addCookies([{ name: 'user', value, url: project.origin }]);
    await add(page, 'Dees secret');
    await expect.poll(() => htmlFor(page), PATIENT).toContain('Dees secret');
    await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
    await page.reload();
    await expect.poll(() => cached(page), PATIENT).toContain('Dees secret');
    await context.clearCookies();
    await page.goto(`${project.origin}/login`);
    await expect.poll(() => cached(page), PATIENT).not.toContain('Dees');

    // Eve has the session by the time that Dee's page asks for its token.
    await becomes('dee');
    await context.route('**/token', async (route) => {
      await becomes('eve');
      await route.fulfill({ response: await context.request.post(route.request().url(), { headers: { origin: project.origin } }) });
    });
    await page.goto(`${project.origin}/todos`, { waitUntil: 'commit' });
    await page.waitForFunction(() => Object(performance.getEntriesByType('navigation')[0]).type === 'reload');
    await add(page, 'Eves secret');
    await context.unrouteAll({ behavior: 'wait' });
    await mustList(page, ['Eves secret']);
    expect(await cached(page)).not.toContain('Dees');

    await expect.poll(() => htmlFor(page), PATIENT).toContain('Eves secret');
    for (const visit of [1, 2]) await page.goto(`${project.origin}/todos?visit=${visit}`);
    await untilLive(page);
    await press(page, 'Log out');
    await page.waitForURL('**/login');
    await Promise.all([page.waitForEvent('load'), page.evaluate('history.go(-2)')]);
    expect(await page.content()).not.toContain('Eves');
  }

  test('syncs in development, and keeps one replica open across saves', async () => {
    await Promise.all(commandsOf(example, 'Run it').map(project.start));
    const { page, problems } = await newDevice('cy');
    await add(page, 'Milk');
    await expect.poll(() => htmlFor(page), PATIENT).toContain('aria-label="Milk"');

    const { component, app } = SOURCES[example];
    await page.evaluate('window.isSamePage = true');
    for (let save = 1; save <= 10; save++) {
      const write = () => project.edit(component, (text) => text.replace(/>Add.*?</, `>Add ${save}<`));
      write();
      // React Router now and then misses a quick save, even of a route that doesn't use Oxbow.
      const again = example === 'react-router' ? setInterval(write, 5_000) : undefined;
      await page.getByRole('button', { name: `Add ${save}` }).waitFor().finally(() => clearInterval(again));
    }
    expect([await page.evaluate('window.isSamePage'), await openReplicas(page)]).toEqual([true, 1]);

    project.edit(app, (text) => text.replace('.all()', ".all().map((todo) => ({ ...todo, title: todo.title + '!' }))"));
    onTestFinished(() => project.edit(app, (text) => text.replace(/\.map\(.*\)/, '')));
    await page.getByRole('checkbox', { name: 'Milk!' }).waitFor();
    await add(page, 'Tea');
    await expect.poll(() => htmlFor(page), PATIENT).toContain('aria-label="Tea!"');
    await mustList(page, ['Milk!', 'Tea!']);
    expect(await openReplicas(page)).toBe(1);
    expect(problems).toEqual([]);
  }, TEST_MS);

  test('tells the user about a tick on a todo that another device has removed', async () => {
    await Promise.all(commandsOf(example, 'Run it').map(project.start));
    const { page: phone } = await newDevice('flo');
    const { page, problems } = await newDevice('flo');
    let delivery = Promise.resolve();
    await page.routeWebSocket(({ pathname }) => pathname === '/sync', (socket) => {
      socket.connectToServer().onMessage((message) => void delivery.then(() => socket.send(message)));
    });
    await page.reload();
    await untilLive(page);
    await add(page, 'Milk');
    await mustList(phone, ['Milk']);

    let deliver = (): void => {};
    delivery = new Promise((resolve) => { deliver = resolve; });
    await press(phone, 'Remove');
    await expect.poll(() => htmlFor(phone), PATIENT).not.toContain('aria-label="Milk"');
    await page.getByRole('checkbox', { name: 'Milk' }).click();
    deliver();

    const notice = page.getByRole('alert').filter({ hasText: 'A change to a todo was not saved.' });
    await notice.getByRole('button', { name: 'Discard' }).click();
    await notice.waitFor({ state: 'detached' });
    await mustList(page, []);
    expect(problems).toEqual([]);
  }, TEST_MS);

  const isShort = SHORT_GUIDES.some((guide) => guide === example);

  if (isShort) test('in production keeps a private list that opens offline, and is gone after the logout', async () => {
    const [build = '', ...servers] = commandsOf(example, 'Deploy');
    await project.run(build);
    const stops = await Promise.all(servers.map(project.start));
    const [{ page, problems }, { page: phone }, { page: bens }] = await Promise.all([newDevice('ann'), newDevice('ann'), newDevice('ben')]);
    await add(page, 'Anns milk');
    await page.getByRole('checkbox').click();
    await phone.getByRole('checkbox', { name: 'Anns milk', checked: true }).waitFor();
    expect(await htmlFor(page)).toContain('aria-label="Anns milk"');
    await add(bens, 'Bens bread');
    await mustList(bens, ['Bens bread']);

    await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
    await expect.poll(() => cached(page), PATIENT).toContain(`${project.origin}/todos `);
    await Promise.all([...stops.map((stop) => stop()), page.context().setOffline(true)]);
    // The browser's own cache would hide a script that the service worker lacks.
    await (await page.context().newCDPSession(page)).send('Network.clearBrowserCache');
    await page.reload();
    await add(page, 'Anns jam');
    for (const name of ['Account', 'All todos']) await page.getByRole('link', { name }).click();
    await mustList(page, ['Anns milk', 'Anns jam']);
    const shots = process.env['OXBOW_SHOTS'];
    if (shots !== undefined) await page.screenshot({ path: join(shots, `${example}-offline.png`) });

    await Promise.all(servers.map(project.start));
    await page.context().setOffline(false);
    await expect.poll(() => htmlFor(page), PATIENT).toContain('Anns jam');
    await page.reload();
    await expect.poll(() => cached(page), PATIENT).toContain('Anns jam');
    await untilLive(page);
    await press(page, 'Log out');
    await page.waitForURL('**/login');
    expect(await cached(page)).not.toContain('Anns');
    expect(await page.evaluate(async () => JSON.stringify(await indexedDB.databases()))).not.toContain('todos-ann');
    await page.goto(`${project.origin}/todos`);
    await page.waitForURL('**/login');
    expect(problems).toEqual([]);
    await mustKeepUsersApart();
  }, TEST_MS);

  if (!isShort) test('in production renders rows, opens every route offline, and shows the next user nothing of the last', async () => {
    const [build = '', serve = '', site = ''] = commandsOf(example, 'Deploy');
    await project.run(build);
    const [stopSync, stopSite] = await Promise.all([project.start(serve), project.start(site)]);
    const [{ page, problems }, { page: phone }] = await Promise.all([newDevice('ann'), newDevice('ann')]);
    for (const title of ['Mistake', 'Anns milk']) await add(page, title);
    await press(page, 'Remove');
    await mustList(page, ['Anns milk']);
    await page.getByRole('checkbox').click();
    await phone.getByRole('checkbox', { name: 'Anns milk', checked: true }).waitFor();
    await phone.close();

    await page.waitForFunction(() => navigator.serviceWorker.controller !== null);
    await expect.poll(async () => {
      await page.reload();
      await untilLive(page);
      return cached(page);
    }, { ...PATIENT, interval: 2_000 }).toContain('aria-label="Anns milk"');
    await page.waitForLoadState('networkidle');
    await add(page, 'Anns tea');
    expect(await page.evaluate('counts')).toEqual([0, 1, 2]);
    await expect.poll(() => htmlFor(page), PATIENT).toContain('aria-label="Anns tea"');
    expect(await cached(page)).not.toMatch(/Anns tea|\/token |eyJhbGci/);

    // The browser's offline mode alone would not cut off the service worker.
    await Promise.all([stopSync(), stopSite(), page.context().setOffline(true)]);
    await page.reload();
    await mustList(page, ['Anns milk', 'Anns tea']);
    await add(page, 'Anns jam');
    // This route was never visited online, and the server has never seen the row.
    await page.getByRole('link', { name: 'Anns jam' }).click();
    await page.getByRole('heading', { name: 'Anns jam' }).waitFor();
    await page.reload();
    await page.getByRole('heading', { name: 'Anns jam' }).waitFor();
    await page.getByRole('link', { name: 'All todos' }).click();
    await mustList(page, ['Anns milk', 'Anns tea', 'Anns jam']);
    await page.goto(`${project.origin}/todos?utm_source=pwa`);
    await mustList(page, ['Anns milk', 'Anns tea', 'Anns jam']);
    const asked = page.waitForEvent('dialog').then((dialog) => dialog.dismiss().then(() => dialog.message()));
    await press(page, 'Log out');
    expect(await asked).toContain('You may lose changes');
    const shots = process.env['OXBOW_SHOTS'];
    if (shots !== undefined) await page.screenshot({ path: join(shots, `${example}-offline.png`) });

    await project.start(site);
    await page.context().setOffline(false);
    expect((await page.request.get(page.url())).status()).toBe(200);
    await page.reload();
    await mustList(page, ['Anns milk', 'Anns tea', 'Anns jam']);
    await project.start(serve);
    await page.reload();
    await expect.poll(() => htmlFor(page), PATIENT).toContain('Anns jam');

    const otherTab = await page.context().newPage();
    await otherTab.goto(page.url());
    await untilLive(otherTab);
    await page.evaluate('window.isSamePage = true');
    await press(page, 'Log out');
    await page.waitForURL('**/login');
    for (const tab of [page, otherTab]) await mustList(tab, []);
    expect(await cached(page)).not.toContain('Anns');
    await logIn(page, 'ben');
    await add(page, 'Bens bread');
    await mustList(page, ['Bens bread']);
    await expect.poll(() => htmlFor(page), PATIENT).toContain('aria-label="Bens bread"');
    await expect.poll(() => cached(page), PATIENT).toContain('/todos ');
    expect(await cached(page)).not.toContain('Anns');
    expect(await page.evaluate(async () => JSON.stringify(await indexedDB.databases()))).not.toContain('todos-ann');

    await press(page, 'Log out');
    await logIn(page, 'ben');
    await mustList(page, ['Bens bread']);
    expect([await page.evaluate('window.isSamePage'), await openReplicas(page)]).toEqual([true, 1]);
    expect(problems).toEqual([]);
    await mustKeepUsersApart();
  }, TEST_MS);

  // `next build` checks the types itself.
  if (example !== 'nextjs') test('has no type errors', () => project.run('npm run check'), TEST_MS);
});
