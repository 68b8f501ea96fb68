/**
 * Runs `npm run cluster`, walks through its guided page in a real browser, and compares what the
 * page shows with what the servers and the operating system say.
 */
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { createRequire } from 'node:module';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { Snapshot } from '../../../packages/examples/calendar/src/cluster/snapshot.js';
import type { SpaceDetails } from '../../../packages/server/src/backup/space-figures.js';
import type { ClusterStatus } from '../../../packages/server/src/cluster/status/cluster-status.js';
import { chromiumFor, launchBrowser } from './browser.js';
import { portForNodes, runClusterDemo } from './cluster-demo.js';
import { freePort, printed } from './processes.js';

const chromium = chromiumFor('the demo of the cluster');
const axeFile = createRequire(import.meta.url).resolve('axe-core/axe.min.js');
const NODES = ['a', 'b', 'c', 'd'];
const WAIT = { timeout: 60_000 };

describe.runIf(chromium !== undefined)('the demo of the cluster', { timeout: 240_000 }, () => {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-cluster-demo-'));
  const errors: string[] = [];
  const neighbour = createServer();
  let [port, pagePort, url, token, terminal] = [0, 0, '', '', ''];
  let script: ReturnType<typeof run>;
  let browser: Browser;
  let page: Page;

  const run = () => runClusterDemo(data, port, pagePort);
  async function start(): Promise<void> {
    script = run();
    script.child.stdout?.on('data', (text) => { terminal += text; });
    [, url = '', token = ''] = await printed(script.child, /Open the demo: +(\S+)[^]*#token=(\w+)\n/);
  }
  function stop(): Promise<unknown> {
    script.child.kill('SIGINT');
    return script.exitCode;
  }

  const ask = (path: string, node = 'a') =>
    fetch(`http://127.0.0.1:${port + NODES.indexOf(node)}${path}`, { headers: { authorization: `Bearer ${token}` } });
  const status = async (): Promise<ClusterStatus> => (await ask('/cluster/status')).json();
  const details = async (space: string | null, node?: string): Promise<SpaceDetails> =>
    (await ask(`/cluster/space?name=${space}`, node)).json();
  const snapshot = async (): Promise<Snapshot> => (await fetch(`${url}snapshot`)).json();
  async function repeats(): Promise<number> {
    const all = await Promise.all(NODES.map(async (node) => (await ask('/metrics', node)).text()));
    return all.reduce((sum, text) => sum + Number(/^oxbow_two_phase_repeats_total\S* (\d+)/m.exec(text)?.[1]), 0);
  }

  const narration = (tab = page) => tab.getByTestId('narration').innerText();
  const numberIn = (text: string, pattern: RegExp) => Number(pattern.exec(text)?.[1]);
  const pidOf = async (node: string) => numberIn(await page.getByTestId(`node-${node}`).innerText(), /PID (\d+)/);
  const meetings = () => Promise.all(['ann', 'ben', 'cleo'].map((who) => page.getByTestId(`meeting-${who}`).allInnerTexts()));
  async function press(name: string, clickCount = 1): Promise<void> {
    await page.getByRole('button', { name }).click({ clickCount });
    await page.locator('[data-testid=next-step][aria-disabled=false]').waitFor();
    expect(await narration()).not.toContain('failed');
  }
  async function expectAccessible(): Promise<void> {
    await page.evaluate(readFileSync(axeFile, 'utf8'));
    expect(await page.evaluate(`axe.run().then(({ violations }) =>
      violations.map(({ id, nodes }) => id + ': ' + nodes.map(({ target }) => target)))`)).toEqual([]);
    await page.setViewportSize({ width: 360, height: 740 });
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBeLessThanOrEqual(360);
    await page.setViewportSize({ width: 1366, height: 768 });
  }

  beforeAll(async () => {
    [port, pagePort] = [await portForNodes(), await freePort()];
    // This takes the port that the guided page would prefer.
    await once(neighbour.listen(pagePort + 1, '127.0.0.1'), 'listening');
    // An interrupted start has left this file without its key.
    writeFileSync(join(data, 'peers.json'), '{ "vouchers": ["*"] }');
    browser = await launchBrowser(chromium ?? '');
    await start();
    page = await browser.newPage({ reducedMotion: 'reduce' });
    page.setDefaultTimeout(120_000);
    page.on('pageerror', (error) => errors.push(error.message));
    await page.goto(url);
  }, 120_000);
  afterAll(async () => {
    neighbour.close();
    await Promise.all([browser.close(), stop()]);
    rmSync(data, { recursive: true, force: true });
  }, 60_000);

  test('ignores other origins, other hosts, unknown chapters and stale clicks', async () => {
    const { turn } = await snapshot();
    const { origin } = new URL(url);
    const codeOf = (method: string, path: string, headers: Record<string, string>) => new Promise((resolve, reject) => {
      request(url + path, { method, headers }, (answer) => resolve(answer.resume().statusCode)).on('error', reject).end();
    });
    const path = `press?turn=${turn}&chapter=Failover`;
    expect(await codeOf('POST', path, {})).toBe(403);
    expect(await codeOf('POST', path, { origin: `http://localhost:${pagePort}` })).toBe(403);
    expect(await codeOf('GET', 'snapshot', { host: 'other.example' })).toBe(403);
    expect(await codeOf('GET', path, {})).toBe(404);
    expect(await codeOf('POST', `${path}s`, { origin })).toBe(400);
    expect(await codeOf('POST', 'press?turn=old&chapter=Failover', { origin })).toBe(204);
    expect(await snapshot()).toMatchObject({ turn, chapter: 'start' });
  });

  test('says what to do if its ports are taken', async () => {
    const second = run();
    await printed(second.child, /Cannot use port \d+: it is in use[^]*npm run cluster -- --port/);
    expect(await second.exitCode).toBe(1);
  });

  test('kills the real leader and loses no booking, despite a double click, a reload and a second tab', async () => {
    await press('Start the first act');
    const space = await page.getByTestId('bookings').getAttribute('data-space');
    await expect.poll(async () => (await details(space)).leader, WAIT).toBeTruthy();
    const victim = (await details(space)).leader ?? '';
    expect(await narration()).toContain(`node ${victim} leads`);
    const pid = await pidOf(victim);

    await press('Kill the leader', 2);
    expect(() => process.kill(pid, 0)).toThrow('ESRCH');
    const { leader } = await details(space, victim === 'a' ? 'b' : 'a');
    const told = await narration();
    expect(told).toContain(`elected node ${leader}.`);
    await page.reload();
    const tab = await browser.newPage();
    await tab.goto(url);
    expect([await narration(), await narration(tab)]).toEqual([told, told]);
    expect(await page.locator('[data-state=down] .node-mark').allInnerTexts()).toEqual([victim]);

    await press(`Restart node ${victim}`);
    await expect.poll(() => narration(tab), WAIT).toBe(await narration());
    await tab.close();
    const made = numberIn(await narration(), /made (\d+) bookings, and a new client finds all \1 /);
    await expect.poll(async () => (await details(space, victim)).tables['booking']?.rows, WAIT).toBe(made);
    const group = Number(await page.getByTestId('log').getAttribute('data-group'));
    await expect.poll(async () => {
      const shown = await page.getByTestId('log').locator('small').allInnerTexts();
      return (await status()).nodes.map(({ logs }, index) =>
        shown[index] === `at entry ${logs?.find((log) => log.group === group)?.chosenSlot}`);
    }, WAIT).toEqual([true, true, true]);
    await expectAccessible();
  });

  test('links to a status page that counts the log entries of the partitions', async () => {
    const tab = await browser.newPage();
    await tab.goto(await page.getByRole('link', { name: 'Status page' }).getAttribute('href') ?? '');
    await expect.poll(async () => {
      const shown = await tab.locator('#nodes dd:first-of-type').allInnerTexts();
      return (await status()).nodes.map(({ chosenSlot = 0, logs = [] }, index) =>
        shown[index] === logs.reduce((sum, log) => sum + log.chosenSlot, chosenSlot).toLocaleString('en'));
    }, WAIT).toEqual([true, true, true]);
    await tab.close();
  });

  test('adds a node, and shows the partitions that have moved', async () => {
    const leaders = async () => ((await status()).partitions?.map ?? [])
      .flatMap(({ partitions, leader }) => partitions.map((partition) => `${partition} ${leader}`));
    await press('On to the next act');
    const before = await leaders();
    const progress = page.getByRole('button', { name: /^Node d (is starting|stores|leads)/ });
    await Promise.all([progress.waitFor(), press('Add node d')]);
    const moved = (await leaders()).filter((each) => !before.includes(each));
    expect(await page.locator('.ring .total').textContent()).toBe(`${moved.length}`);
    const shares = (await status()).partitions?.moves?.nodes ?? [];
    expect(shares.map(({ leads }) => leads)).toEqual([64, 64, 64, 64]);
    expect((await page.locator('.ring td b').allInnerTexts()).map(Number))
      .toEqual(shares.flatMap(({ leads, copies }) => [leads, copies]));
    expect(await narration()).toMatch(/stored all \d+ bookings/);
    await expectAccessible();
  });

  test('writes a meeting to two shards or to none, and repeats one of two that collide', async () => {
    await press('On to the next act');
    await press('Let Ann invite Ben');
    expect(await meetings()).toEqual([['Kick-off'], ['Kick-off'], []]);
    await press('Let Cleo invite Ben');
    expect(await meetings()).toEqual([['Kick-off'], ['Kick-off'], []]);
    expect(await narration()).toContain('runs this race up to 5 times');
    const before = await repeats();
    await press('Send both');
    const [, winner, loser] = /In race [1-5], “(\w+)” was validated.*“(\w+)” collided/.exec(await narration()) ?? [];
    const shown = await meetings();
    expect(shown).toEqual([['Kick-off', 'Planning'], ['Kick-off', winner, loser], ['Review']]);
    const attempts = (await page.getByTestId('attempts').allInnerTexts()).slice(2).map(Number);
    expect(attempts[1]).toBeGreaterThan(1);
    expect(attempts.reduce((sum, count) => sum + count - 1, 0)).toBe(await repeats() - before);

    const heads = page.getByTestId('calendars').locator('[data-space]');
    const spaces = await Promise.all((await heads.all()).map((head) => head.getAttribute('data-space')));
    const stored = () => Promise.all(spaces.map((space) => details(space)));
    await expect.poll(async () => (await stored()).map(({ tables }) => tables['engagement']?.rows), WAIT)
      .toEqual(shown.map(({ length }) => length));
    const leaders = (await stored()).map(({ leader }) => leader);
    expect(await heads.locator('.node-mark').allInnerTexts()).toEqual(leaders);
    expect(new Set(leaders).size).toBe(3);
    await expectAccessible();
  });

  test('reads all calendars on both sides of a commit, and ends with the clocks', async () => {
    await page.emulateMedia({ colorScheme: 'dark' });
    await press('On to the next act');
    await press('Read just before', 2);
    expect(await meetings()).toEqual([[], [], []]);
    await press('Read one millisecond later');
    expect(await meetings()).toEqual([['Kick-off'], ['Kick-off'], []]);
    await press('How uncertain');
    await expect.poll(async () => (await page.getByTestId('uncertainty').allInnerTexts())
      .map((text) => parseFloat(text) > 0), WAIT).toEqual([true, true, true, true]);
    await expectAccessible();
    await press('What next?');
    const [calendar] = await Promise.all([page.waitForEvent('popup'), press('Open the calendar')]);
    await calendar.getByTestId('welcome').waitFor();
    await calendar.close();
    expect(errors).toEqual([]);
  });

  test('explains its planned acts in the terminal, without their warnings', () => {
    expect(terminal.match(/Anybody can sign in|was killed by the demo/g)).toHaveLength(2);
    expect(terminal).not.toMatch(/warn: (insecure|peer-cut|peer-refused)/);
  });

  test('names a node that was killed by hand during an act, and can try again', async () => {
    await press('3 Meetings');
    const [, victim = ''] = /Node (\w) leads Ann/.exec(await narration()) ?? [];
    const { turn } = await snapshot();
    process.kill(await pidOf(victim), 'SIGKILL');
    // On a busy machine, the node could be back before a click in the browser has arrived.
    await fetch(`${url}press?turn=${turn}`, { method: 'POST', headers: { origin: new URL(url).origin } });
    await expect.poll(() => narration(), WAIT).toContain(`Node ${victim} didn’t answer`);
    await expect.poll(() => terminal, WAIT).toContain(`warn: peer-cut (peer ${victim}`);
    await press('Try again');
    await press('Let Ann invite Ben');
    expect(await meetings()).toEqual([['Kick-off'], ['Kick-off'], []]);
  });

  test('leaves no process behind after Ctrl-C', async () => {
    const pids = await Promise.all(NODES.map(pidOf));
    expect(await stop()).toBe(0);
    for (const pid of pids) expect(() => process.kill(pid, 0)).toThrow('ESRCH');
    await expect(fetch(`http://127.0.0.1:${pagePort}/`)).rejects.toThrow();
    await expect.poll(() => narration(), WAIT).toContain('The cluster has stopped');
  });

  test('works again on the same data, with the acts in another order', async () => {
    await start();
    await press('Start the first act');
    await press('Kill the leader');
    await press('4 Time');
    await press('Read just before');
    expect(await meetings()).toEqual([[], [], []]);
    await press('2 Shards');
    await press('Drain node d');
    await press('Add node d');
    expect(await narration()).toContain('Node d now leads 64 partitions');
  });
});
