/**
 * The running app of one scene, with its mail server and its users' browsers. A scene begins with
 * `Site.open`, gets empty data, and leaves the machine as it has found it.
 */
import { writeFileSync } from 'node:fs';
import type { Server } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium, type Browser, type Page } from 'playwright-core';
import { expect, onTestFailed, onTestFinished } from 'vitest';
import { findChromium, FLAGS } from '../../../product/e2e/browser.js';
import { startMailbox } from '../../../product/install/mailbox.js';
import { add, createAccount, inSettings, invite, job, mustShow, opened, PLAN, press, submit } from '../../../product/install/starter-page.js';
import type { HostMachine } from '../host-machine.js';
import { codeOf } from './manual.js';

export const ORIGIN = 'https://app.example';
export const PATIENT = { timeout: 90_000, interval: 300 };
/** The address that deploy/Caddyfile has as its example. All other users come from 127.0.0.1. */
export const ADMINS_ADDRESS = '192.0.2.1';

type Mailbox = Awaited<ReturnType<typeof startMailbox>>;

export const addressOf = (name: string): string => `${name.toLowerCase()}@example.com`;

export async function addWithPhoto(page: Page, title: string): Promise<void> {
  await add(page, title);
  await (await opened(page, title)).getByLabel('Attachment').setInputFiles(PLAN);
  await job(page, title).getByRole('link', { name: PLAN.name }).waitFor();
}

/** Keeps adding jobs until `work` has ended. Returns its result, and the titles of the jobs. */
export function whileAdding<Result>(page: Page, work: Promise<Result>, afterEach: () => Promise<void>): Promise<[Result, string[]]> {
  const progress = { isRunning: true };
  async function write(): Promise<string[]> {
    const added: string[] = [];
    while (progress.isRunning) {
      const title = `Chair ${String(added.length).padStart(3, '0')}`;
      await add(page, title);
      added.push(title);
      await afterEach();
      await sleep(200);
    }
    expect(added.length).toBeGreaterThan(1);
    return added;
  }
  return Promise.all([work.finally(() => { progress.isRunning = false; }), write()]);
}

export class Site {
  readonly #browsers = new Map<string, Browser>();
  #mailRelay: Server | undefined;

  private constructor(readonly machine: HostMachine, readonly mailbox: Mailbox) {}

  static async open(machine: HostMachine): Promise<Site> {
    const site = new Site(machine, await startMailbox());
    onTestFinished(() => site.#close());
    onTestFailed(async () => void process.stderr.write(await machine.run('journalctl --lines 60 --unit "my-app*"')));
    await site.setMailServer('up');
    await site.configure();
    await machine.run(codeOf('Start the app', 'systemctl'));
    return site;
  }

  /** Follows the rest of the page's section “Install”. */
  async configure(): Promise<void> {
    const settings = codeOf('Install', 'ORIGIN=').replace(/smtps:.*/, this.mailbox.url);
    this.machine.debian.write('/srv/my-app/app/.env', `${settings}\n`);
    await this.machine.run(codeOf('Install', '/etc/systemd/system'));
    await this.untilCertified(ORIGIN);
  }

  /** Caddy issues its certificates in the background. */
  async untilCertified(origin: string): Promise<void> {
    await expect.poll(() => this.statusOf(origin), PATIENT).toBeTypeOf('number');
  }

  /** Sends a request from the machine itself. */
  curl(url: string, flags = ''): Promise<string> {
    return this.machine.run(`curl --silent --show-error --insecure --connect-to ::127.0.0.1: ${flags} ${url}`);
  }

  async statusOf(url: string, flags = ''): Promise<number> {
    return Number(await this.curl(url, `--output /dev/null --write-out '%{http_code}' ${flags}`));
  }

  async setMailServer(state: 'up' | 'down'): Promise<void> {
    this.#mailRelay?.close();
    const port = Number(new URL(this.mailbox.url).port);
    this.#mailRelay = state === 'up' ? await this.machine.debian.relay(port) : undefined;
  }

  async newDevice(url = ORIGIN, address = '127.0.0.1'): Promise<Page> {
    const browser = this.#browsers.get(address) ?? await this.#launchAt(address);
    this.#browsers.set(address, browser);
    const context = await browser.newContext();
    context.setDefaultTimeout(PATIENT.timeout);
    const page = await context.newPage();
    await page.goto(url);
    return page;
  }

  /** A connection to one of the machine's own addresses also comes from that address. */
  async #launchAt(address: string): Promise<Browser> {
    const { bench, debian } = this.machine;
    await bench.run(bench.folder, 'nsenter', ...debian.inNetwork('ip', 'address', 'replace', address, 'dev', 'lo'));
    const executablePath = join(bench.folder, 'chromium');
    const command = debian.inNetwork(`'${findChromium()}'`).join(' ');
    writeFileSync(executablePath, `#!/bin/sh\nexec nsenter ${command} "$@"\n`, { mode: 0o755 });
    const args = [...FLAGS, '--ignore-certificate-errors', `--host-resolver-rules=MAP *.example ${address}`];
    return chromium.launch({ executablePath, args });
  }

  async confirmAddress(page: Page, name: string): Promise<void> {
    await page.getByRole('heading', { name: 'Check your email' }).waitFor();
    await page.goto(await this.mailbox.nextLink(addressOf(name)));
    await press(page, 'Confirm');
  }

  async signUp(name: string, url?: string): Promise<Page> {
    const page = await this.newDevice(url);
    await createAccount(page, name, addressOf(name));
    await this.confirmAddress(page, name);
    await submit(page, addressOf(name), 'Sign in');
    await mustShow(page, `${name} · Online`);
    return page;
  }

  /** Signs in on a new device. */
  async signIn(name: string, url?: string, address?: string): Promise<Page> {
    const page = await this.newDevice(url, address);
    await submit(page, addressOf(name), 'Sign in');
    await mustShow(page, `${name} · Online`);
    return page;
  }

  /** Signs up and joins the workspace that the admin has open. */
  async newMember(name: string, admin: Page): Promise<Page> {
    const page = await this.signUp(name, await invite(admin));
    await press(page, 'Join');
    await page.getByLabel('New job').waitFor();
    await inSettings(admin, () => admin.getByRole('list', { name: 'Invitations' }).getByRole('listitem').waitFor({ state: 'detached' }));
    return page;
  }

  async #close(): Promise<void> {
    for (const browser of this.#browsers.values()) await browser.close();
    await this.machine.wipe();
    await this.setMailServer('down');
  }
}
