/**
 * The part of `npm run fixtures` that uses board-app.ts: the stores of peers whose pending updates
 * follow each other across homes.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Replica } from '@oxbow/sdk/node';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import type { board } from './board-app.js';
import { DESKS, startBoards, type Boards } from './board.js';
import { packFolder } from './packed-folder.js';
import { until } from './until.js';

type Device = Replica<typeof board>;

export async function writeBoard(temporary: string, into: string): Promise<void> {
  const folder = join(temporary, 'board');
  mkdirSync(folder);
  addPeersKey(join(folder, 'peers.json'));

  const node = await startBoards(folder);
  const ann = await certified(node, 'ann', ['private', 'todo', 'doing']);
  const bob = await certified(node, 'bob', ['todo', 'doing']);
  const cem = await certified(node, 'cem', ['inbox', ...DESKS]);
  const dan = await certified(node, 'dan', ['inbox', ...DESKS]);
  const eve = await certified(node, 'eve', ['inbox', ...DESKS]);
  await connect(ann, bob);
  await connect(cem, dan);
  await connect(eve, dan);
  await node.close();

  await writePredecessor(ann, bob);
  await writeIncompleteOrder({ cem, eve }, dan);
  for (const device of [ann, bob, cem, dan, eve]) await device.close({ discard: true });
  packFolder(folder, join(into, 'board.gz'));
  writeFileSync(join(into, 'board.json'), `${JSON.stringify({ writtenAt: Date.now() })}\n`);
}

async function certified(node: Boards, user: string, names: readonly string[]): Promise<Device> {
  const device = await node.device(user);
  const spaces = await Promise.all(names.map((name) => device.open(name)));
  await Promise.all(spaces.map((space) => space.read(() => undefined, { timeoutMs: 60_000 })));
  await device.peers.prepare();
  return device;
}

async function connect(one: Device, other: Device): Promise<void> {
  await one.peers.connect(await other.peers.answer(await one.peers.invite()));
}

/** Bob renames a card of Ann's. He can't deliver that, because it follows her private update. */
async function writePredecessor(ann: Device, bob: Device): Promise<void> {
  const privateList = await ann.open('private');
  const todo = await ann.open('todo');
  const doing = await bob.open('doing');
  privateList.mutate.send({ id: 'idea', title: 'Idea', list: 'todo' });
  todo.mutate.send({ id: 'roof', title: 'Roof', list: 'doing' });
  await until(() => doing.query((tx) => tx.card.has('roof')));
  await doing.mutate.rename({ id: 'roof', title: 'New roof' }).until('saved');
}

/** Dan counts the cards that others have sent from more homes than his update can name. */
async function writeIncompleteOrder(senders: Record<string, Device>, dan: Device): Promise<void> {
  for (const [user, sender] of Object.entries(senders)) {
    for (const name of DESKS) {
      const desk = await sender.open(name);
      desk.mutate.send({ id: `${user} ${name}`, title: 'Note', list: 'inbox' });
    }
  }
  const inbox = await dan.open('inbox');
  await until(() => inbox.query((tx) => tx.card.all().length) === 2 * DESKS.length);
  await inbox.mutate.count('total').until('saved');
}
