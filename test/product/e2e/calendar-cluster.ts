/**
 * Starts a cluster of three nodes, the calendar's page and a browser for one test file. Each person
 * can connect to any of the nodes.
 */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser } from 'playwright-core';
import { afterAll, beforeAll } from 'vitest';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import { freePorts } from '../../shared/bench/free-ports.js';
import { allowConnections, launchConnectable } from './browser.js';
import { buildCalendarPage } from './calendar-page.js';
import { Person } from './calendar-person.js';
import { newPinnedContext } from './pinned-date.js';
import { PageServer, SyncServer } from './processes.js';

export const SECRET = 'a secret that the three nodes of this test share';
const NAMES = ['a', 'b', 'c'] as const;
const DAY = '2031-05-14';

export interface CalendarCluster {
  readonly nodes: ReadonlyMap<string, SyncServer>;
  dataOf(node: string): string;
  /** Waits until a node leads. */
  leader(): Promise<SyncServer>;
  /** Opens a calendar in a browser profile of the person's own. */
  arrive(name: string, space?: string): Promise<Person>;
  /** Opens another calendar in a new tab of the same browser. */
  openToo(person: Person, space: string): Promise<Person>;
}

/**
 * Call this inside `describe`. `chromium` is the path of a Chromium. `flags` are more options for
 * the nodes.
 */
export function calendarCluster(
  chromium: string | undefined, flags: readonly string[] = [],
): CalendarCluster {
  let folder: string;
  let pages: PageServer;
  let browser: Browser;
  const nodes = new Map<string, SyncServer>();

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'oxbow-cluster-'));
    const outDir = join(folder, 'page');
    await buildCalendarPage(outDir);
    const secretFile = join(folder, 'secret');
    await writeFile(secretFile, SECRET);
    // Asked for one after the other, the same port could come twice.
    const ports = await freePorts(2 * NAMES.length);
    const peers = NAMES.map((name, i) => `${name}=127.0.0.1:${ports[i] ?? 0}`);
    for (const [i, name] of NAMES.entries()) {
      const own = ['--cluster', peers.join(','), '--node', name, '--cluster-secret-file', secretFile];
      const port = ports[NAMES.length + i] ?? 0;
      nodes.set(name, new SyncServer({ port, data: join(folder, name), flags: [...own, ...flags] }));
    }
    await Promise.all([...nodes.values()].map((node) => node.start()));
    pages = await PageServer.start(outDir);
    browser = await launchConnectable(chromium ?? '');
  });

  afterAll(async () => {
    await browser?.close();
    await pages?.stop();
    for (const node of nodes.values()) await node.kill();
    await rm(folder, { recursive: true, force: true });
  });

  async function arrive(name: string, space = 'team-42'): Promise<Person> {
    const url = new URL(pages.url);
    url.searchParams.set('server', [...nodes.values()].map((node) => node.url).join(','));
    url.searchParams.set('space', space);
    const context = await newPinnedContext(browser, { viewport: { width: 1280, height: 900 } });
    await allowConnections(context);
    return Person.arrive(context, name, { url: url.href, day: DAY });
  }

  async function openToo({ name, page }: Person, space: string): Promise<Person> {
    const url = new URL(page.url());
    url.searchParams.set('space', space);
    const person = new Person(name, await page.context().newPage(), DAY);
    await person.page.goto(url.href);
    await person.at('space').waitFor();
    return person;
  }

  async function leader(): Promise<SyncServer> {
    for (;;) {
      for (const node of nodes.values()) {
        if (await leads(node)) return node;
      }
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }

  return { nodes, arrive, openToo, leader, dataOf: (node) => join(folder, node) };
}

async function leads({ url }: SyncServer): Promise<boolean> {
  const status = url.replace('ws:', 'http:').replace('/sync', '/cluster/status');
  const headers = { authorization: `Bearer ${adminTokenOf(SECRET)}` };
  const answer = await fetch(status, { headers }).catch(() => undefined);
  const seen: unknown = await answer?.json();
  return typeof seen === 'object' && seen !== null && 'isLeading' in seen && seen.isLeading === true;
}
