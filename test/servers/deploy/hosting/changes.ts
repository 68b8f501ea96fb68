/** The operator changes a running site: its version or its domain. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { add, found, job, mustShow, setOffline } from '../../../product/install/starter-page.js';
import { replaceIn } from '../host-machine.js';
import { codeOf } from './manual.js';
import { ORIGIN, type Site } from './site.js';

export async function upgrade(site: Site): Promise<void> {
  const { machine } = site;
  await machine.release('index.html', '<title>my-app', '<title>The next version');
  const [build = '', restart = ''] = codeOf('Upgrade', 'git pull').split(' && ');
  async function load(): Promise<string> {
    const html = await site.curl(ORIGIN);
    const status = await site.statusOf(ORIGIN + /\/assets\/[^"]+\.js/.exec(html)?.[0]);
    return `${/<title>(.*)<\/title>/.exec(html)?.[1]}: ${status}`;
  }
  const building = { isRunning: true };
  const built = machine.run(build).finally(() => { building.isRunning = false; });
  const seen = new Set<string>();
  while (building.isRunning) {
    seen.add(await load());
    await sleep(300);
  }
  await built;
  expect([...seen, await load()]).toEqual(['my-app: 200', 'my-app: 200']);
  await machine.run(restart);
  expect(await load()).toBe('The next version: 200');
}

export async function changeDomain(site: Site): Promise<void> {
  const { machine } = site;
  const step = (words: string) => codeOf('Change the domain', words, 'docs/operate/deploy.md');
  const phone = await site.signUp('Ann');
  await found(phone, 'Shop');
  await setOffline(phone, true);
  await add(phone, 'Count the stock');

  replaceIn(machine.local('/srv/my-app/app/.env'), /^ORIGIN=.*/m, step('ORIGIN='));
  await machine.release('deploy/Caddyfile', /^app\.example \{/m, step('app.example {'));
  await machine.run(step('git pull'));
  await site.untilCertified('https://new.example');

  await setOffline(phone, false);
  await mustShow(phone, 'Ann · Online');
  for (const origin of ['https://new.example', ORIGIN]) {
    await job(await site.signIn('Ann', origin), 'Count the stock').waitFor();
  }
}
