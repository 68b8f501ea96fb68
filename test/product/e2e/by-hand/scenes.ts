/**
 * People connect their browsers by hand. by-hand.long.test.ts runs this program in a network
 * namespace of its own, because browsers offer no address on loopback and announce their names by
 * multicast. The program prints what came of each scene. The slow scenes wait side by side.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createServer } from '@oxbow/server';
import { addPeersKey } from '../../../../packages/server/src/drivers/peers/peers-file.js';
import { bundleForPage } from '../browser.js';
import { ENGINES } from '../engines/engines.js';
import { SceneServer } from '../engines/scene-server.js';
import type { Profile, Tab } from '../engines/tab.js';
import { notes } from '../notes-app.js';
import type {} from './page.js';

/** Browsers that are left to themselves give up after 5 to 40 seconds. */
const CARRYING_MS = 50_000;

const [folder = '', ...names] = process.argv.slice(2);
const ip = (command: string): unknown => execFileSync('ip', command.split(' '));

class Device {
  readonly tab: Tab;
  readonly user: string;

  constructor(tab: Tab, user: string) {
    this.tab = tab;
    this.user = user;
  }

  async open(): Promise<Device> {
    await this.tab.until(() => 'byHand' in window);
    await this.tab.evaluate((a) => window.byHand.open(a.user, a.url), { user: this.user, url });
    return this;
  }

  /** Opens the replica, and waits for its certificate. */
  async arrive(): Promise<Device> {
    await this.open();
    await this.tab.until((user) => window.byHand.peers(user).isCertified, this.user);
    return this;
  }

  /** Returns the answer of the other device. */
  async invite({ tab, user }: Device): Promise<string> {
    const text = await this.tab.evaluate((own) => window.byHand.peers(own).invite(), this.user);
    return tab.evaluate((a) => window.byHand.peers(a.user).answer(a.text), { user, text });
  }

  /** Takes the answer, and sends a note over the connection. */
  async connect(other: Device, answer: string): Promise<string> {
    const id = crypto.randomUUID();
    const listed = await this.tab.evaluate(async (a) => {
      await window.byHand.peers(a.user).connect(a.answer);
      window.byHand.write(a.user, a.id);
      return window.byHand.peers(a.user).list.length;
    }, { user: this.user, answer, id });
    if (listed === 0) return 'connect() has returned before the other device was listed';
    await other.tab.until((a) => window.byHand.has(a.user, a.id), { user: other.user, id });
    return 'the note has arrived';
  }

  failureOf(call: 'invite' | 'prepare' | 'connect', text = ''): Promise<string> {
    return this.tab.evaluate(
      (a) => window.byHand.failureOf(() => window.byHand.peers(a.user)[a.call](a.text)),
      { user: this.user, call, text });
  }
}

async function play(scene: string, run: () => Promise<string>): Promise<void> {
  process.stdout.write(`${JSON.stringify([scene, await run().catch(String)])}\n`);
}

async function launch(name: string, profile = name): Promise<Profile> {
  const engine = ENGINES.find((one) => one.name === name);
  if (engine === undefined) throw new Error(`There is no engine ${name}.`);
  return engine.launch(join(folder, profile));
}

async function withoutNetwork(name: string): Promise<void> {
  const profile = await launch(name, `${name}-alone`);
  const device = await new Device(await profile.open(pages.url), `${name}-alone`).arrive();
  await play(`${name} without a network`, async () =>
    `${await device.failureOf('invite')} ${await device.failureOf('prepare')}`);
  if (name === 'Chromium') {
    await play('Chromium with 500 connections', async () => {
      await device.tab.evaluate(() => {
        const kept: RTCPeerConnection[] = [];
        Object.assign(window, { kept });
        return window.byHand.failureOf(async () => {
          while (kept.length <= 500) kept.push(new RTCPeerConnection());
        });
      });
      return device.failureOf('invite');
    });
  }
  await profile.close();
}

/** Starts a browser with all the devices that it plays, while the server is there. */
async function cast(name: string) {
  const profile = await launch(name);
  const tab = await profile.open(pages.url);
  const arrive = (role: string, on = tab): Promise<Device> => new Device(on, `${name}-${role}`).arrive();
  const [inviting, answering] = [new Map<string, Device>(), new Map<string, Device>()];
  for (const other of connecting) {
    inviting.set(other, await arrive(`invites-${other}`));
    answering.set(other, await arrive(`answers-${other}`));
  }
  const [stays, waits] = [await arrive('stays'), await arrive('waits')];
  const leaves = await arrive('leaves', await profile.open(pages.url));
  return { name, profile, inviting, answering, stays, waits, leaves };
}

type Cast = Awaited<ReturnType<typeof cast>>;

async function reopen({ name, profile, stays, waits, leaves: first }: Cast): Promise<void> {
  let leaves = first;
  await play(`${name} opened again`, async () => {
    const results = new Set<string>();
    // Chance decides whether the dead connection would win the tie with the new one.
    for (let round = 0; round < 4; round++) {
      if (round > 0) {
        await leaves.tab.crash();
        leaves = await new Device(await profile.open(pages.url), leaves.user).open();
      }
      results.add(await stays.connect(leaves, await stays.invite(leaves)));
    }
    return [...results].join(', ');
  });
  await play(`${name} with a device that is gone`, async () => {
    const answer = await waits.invite(leaves);
    await leaves.tab.close();
    return waits.failureOf('connect', answer);
  });
}

ip('link set lo up');
const file = join(folder, 'peers.json');
addPeersKey(file);
const node = createServer({
  app: notes, data: join(folder, 'data'), port: 0, auth: { devAuth: true },
  logger: { log: () => undefined }, peers: { file },
});
const { url } = await node.listen();
const pages = await SceneServer.start(await bundleForPage(new URL('page.ts', import.meta.url)));
const connecting = names.filter((name) => name !== 'WebKit');

await Promise.all(names.map(withoutNetwork));

ip('link add lan0 type veth peer name lan1');
ip('link set lan1 up');
ip('address add 10.99.0.1/24 dev lan0');
ip('link set lan0 up multicast on');
// Without a default route Chromium offers no address.
ip('route add default via 10.99.0.254 dev lan0');
const casts = await Promise.all(connecting.map(cast));
await node.close();

const carried: (() => Promise<void>)[] = [];
for (const [a, b] of casts.flatMap((one) => casts.map((other) => [one, other] as const))) {
  const [inviting, answering] = [a.inviting.get(b.name), b.answering.get(a.name)];
  if (inviting === undefined || answering === undefined) throw new Error('A device is missing.');
  const answer = await inviting.invite(answering);
  carried.push(() => play(`${b.name} answers ${a.name}`, () => inviting.connect(answering, answer)));
}
await Promise.all([sleep(CARRYING_MS), ...casts.map(reopen)]);
for (const arrive of carried) await arrive();

for (const { profile } of casts) await profile.close();
await pages.close();
