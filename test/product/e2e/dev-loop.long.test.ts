/** The dev loop as a developer sees it: a page of Vite in Chromium, and files that are saved. */
import { expect, onTestFinished, test } from 'vitest';
import { chromiumFor, launchBrowser } from './browser.js';
import { appSource, newProject, startVite } from '../dev/project.js';

const chromium = chromiumFor('the overlay of the dev loop');

const PAGE = `<!doctype html><main></main><output></output>
<script type="module" src="/main.ts"></script>`;

/** Shows a button for each mutation, and the outcome of the last one. */
const MAIN = `import { indexedDb, openReplica, server } from '@oxbow/sdk';
import app from './app';

const sync = [server('ws://' + location.host + '/sync', { token: 'dev:ann' })];
const replica = await openReplica({ app, storage: indexedDb('notes'), sync });
const home = await replica.open('home');
for (const name of app.definitions.keys()) {
  const button = Object.assign(document.createElement('button'), { textContent: name });
  button.onclick = async () => {
    const { kind, code } = await home.mutate[name]({ id: name }).until('decided');
    document.querySelector('output').textContent = name + ' ' + (code ?? kind);
  };
  document.querySelector('main').append(button);
}
`;

/** Only the server loads this module, so Vite does not know when it changes. */
const rulesSource = (verdict: string): string => `import { withServerRules } from '@oxbow/sdk';
import app from './app';
export default withServerRules({ ...app, needsServerRules: true }, { add: { authorize: () => ${verdict} } });
`;

test.runIf(chromium !== undefined)('a page shows a mistake in the overlay, and uses new code after the next save', async () => {
  const { root, save } = newProject();
  save('index.html', PAGE);
  save('main.ts', MAIN);
  save('rules.ts', rulesSource('true'));
  const optimizeDeps = { noDiscovery: true, include: ['@oxbow/sdk', 'zod'] };
  const dev = await startVite(root, { app: 'rules.ts' }, { optimizeDeps });
  const browser = await launchBrowser(chromium ?? '');
  onTestFinished(() => browser.close());
  const page = await browser.newPage();
  const overlay = page.locator('vite-error-overlay');
  async function press(name: string, outcome: string): Promise<void> {
    await page.getByRole('button', { name }).click();
    await page.getByText(`${name} ${outcome}`).waitFor();
  }
  async function saveAndReload(name: string, source: string): Promise<void> {
    const loaded = page.waitForEvent('load');
    save(name, source);
    await loaded;
  }
  await page.goto(dev.page);
  await press('add', 'applied');

  save('rules.ts', rulesSource('?'));
  await overlay.getByText('Cannot load the app: Unexpected "?"').waitFor();
  await overlay.getByText('rules.ts:3:').waitFor();
  await page.reload();
  await overlay.getByText('Cannot load the app').waitFor();

  await saveAndReload('rules.ts', rulesSource('false'));
  await press('add', 'forbidden');
  expect(await overlay.count()).toBe(0);

  await saveAndReload('app.ts', appSource({ names: ['add', 'pin'] }));
  await press('pin', 'applied');

  save('app.ts', appSource({ fields: 'due: z.number()' }));
  await overlay.getByText("Raise the app's `version` to 2").waitFor();
});
