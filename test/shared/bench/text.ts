/**
 * `npm run bench -- text` replays typing against a real server, and beside Yjs. `--trace FILE`
 * takes a recorded trace instead of generated typing. Times are processor times.
 */
import { join } from 'node:path';
import { setImmediate as turn } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { file, memory, openReplica, type Storage } from '@oxbow/sdk/node';
import { openText, type SharedText } from '@oxbow/sdk/text';
import { zlibReader } from '../../../packages/sdk/src/drivers/transport/inflate-node.js';
import { socketTransport } from '../../../packages/sdk/src/drivers/transport/transport-websocket.js';
import { withServer, type OwnServer } from './own-server.js';
import { heapBytes, ownMs, startClock } from './processor-time.js';
import { median } from './statistics.js';
import { storedSizes } from './text/stored.js';
import { app } from './text/text-app.js';
import { after, generated, recorded, type Keystroke, type Typing } from './text/typing.js';
import { loadYjs, meetInYjs, replayInYjs } from './text/yjs.js';

type Figures = Record<string, number>;

/** So many keystrokes are sent together. */
const BURST = 500;
/** The last keystrokes wait for their commits, as those of a person do. */
const SLOW = 400;
/** The stores are measured after at most so many keystrokes. */
const STORED_KEYS_MAX = 30_000;

export function measureText({ isQuick, trace }: { readonly isQuick: boolean; readonly trace?: string | undefined }): Promise<Figures> {
  const scale = isQuick ? 0.02 : 1;
  const typing = trace === undefined ? generated(170_000 * scale) : recorded(trace);
  const Y = loadYjs();
  return withServer(new URL('text/text-app.ts', import.meta.url), async (site) => {
    const figures = {
      ...replayInYjs(Y, typing), ...await replay(site, typing), ...await storesAfter(site, typing),
      'oxbow.collected_us': await typeOffline(site, [], typing.keys, 5).then(({ us }) => us),
    };
    for (const chars of [10_000, 100_000]) Object.assign(figures, await atLength(site, chars, scale));

    // Ann edits the first half of a text offline, and Bob the second one online.
    const half = generated(40_000 * scale).end;
    const own = generated(5_000 * scale, half, 2).keys;
    const theirs = generated(5_000 * scale, half, 3).keys.map(([at, ...rest]): Keystroke => [at + half.length + 1, ...rest]);
    const yjs = meetInYjs(Y, `${half}|${half}`, own, theirs);
    for (const per of [1, 5]) {
      const rounds = [];
      while (rounds.length < (isQuick ? 1 : 3)) rounds.push(await meet(site, `${half}|${half}`, [own, theirs], per));
      if (rounds.some(({ text }) => text !== yjs.text)) throw new Error('the merged text differs from that of Yjs');
      for (const name of ['ms', 'mb', 'pause_ms'] as const) {
        Object.assign(figures, { [`oxbow.meet_${per}_${name}`]: median(rounds.map((round) => round[name])) });
      }
    }
    return { ...figures, 'yjs.meet_ms': yjs.ms, 'yjs.meet_mb': yjs.mb };
  });
}

let spaces = 0;

async function device({ url }: OwnServer, name: string, storage: Storage = memory()) {
  const bytes = { up: 0, down: 0 };
  // Counts the payloads of the WebSocket's frames, as they are on the link.
  const open = (to: string, protocol: string): WebSocket => {
    const socket = new WebSocket(to, protocol, { perMessageDeflate: false });
    const send = socket.send.bind(socket);
    socket.send = (frame: string) => {
      bytes.up += Buffer.byteLength(frame);
      send(frame);
    };
    return socket.on('message', (data: Buffer | ArrayBuffer) => (bytes.down += data.byteLength));
  };
  const counted = socketTransport(url, { token: 'dev:ann' }, open, zlibReader);
  const replica = await openReplica({ app, storage, sync: [counted], dev: false, user: 'ann' });
  const space = await replica.open(name);
  const current = () => space.read(() => undefined, { timeoutMs: 120_000 });
  await current();
  return { replica, space, bytes, current, text: openText(space, 'write', 't') };
}

/** `per` keystrokes make one update. Returns a promise of the last commit. */
function type(text: SharedText, keys: readonly Keystroke[], per: number): () => Promise<unknown> {
  let last;
  for (const [index, [at, deleted, added]] of keys.entries()) {
    text.splice(at, deleted, added);
    if ((index + 1) % per === 0) last = text.flush() ?? last;
  }
  const receipt = text.flush() ?? last;
  return async () => receipt?.until('decided');
}

async function replay(site: OwnServer, { keys, end }: Typing): Promise<Figures> {
  const name = `s${spaces++}`;
  const ann = await device(site, name);
  const quick = keys.slice(0, -SLOW);
  const [since, serverTime] = [ownMs(), startClock(site.pid)];
  let inCallMs = 0;
  for (let at = 0; at < quick.length; at += BURST) {
    const start = ownMs();
    const committed = type(ann.text, quick.slice(at, at + BURST), 1);
    inCallMs += ownMs() - start;
    await committed();
  }
  const figures: Figures = {
    'oxbow.key_us': 1_000 * inCallMs / quick.length, 'oxbow.device_us': 1_000 * (ownMs() - since) / quick.length,
    'oxbow.server_us': serverTime().allUs / quick.length,
  };

  const bob = await device(site, name);
  for (const [per, slow] of [[1, keys.slice(-SLOW, -SLOW / 2)], [2, keys.slice(-SLOW / 2)]] as const) {
    [ann.bytes.up, bob.bytes.down] = [0, 0];
    for (let at = 0; at < slow.length; at += per) await type(ann.text, slow.slice(at, at + per), per)();
    await bob.current();
    figures[`oxbow.up_${per}_bytes`] = ann.bytes.up / slow.length;
    figures[`oxbow.down_${per}_bytes`] = bob.bytes.down / slow.length;
  }
  bob.text.flush();
  if (ann.text.toString() !== end || bob.text.toString() !== end) throw new Error('the replay ends with another text');
  const rows = ann.space.query((tx) => tx.body.all());
  await Promise.all([ann.replica, bob.replica].map((one) => one.close({ discard: true })));

  const path = join(site.folder, name);
  await (await device(site, name, file(path))).replica.close({ discard: true });
  const opens = [];
  while (opens.length < 5) {
    const start = ownMs();
    const replica = await openReplica({ app, storage: file(path), dev: false });
    if (openText(await replica.open(name), 'write', 't').toString() !== end) throw new Error('the store has another text');
    opens.push(ownMs() - start);
    await replica.close();
  }
  return {
    ...figures, keys: keys.length, chars: end.length, 'oxbow.rows': rows.length,
    'oxbow.text_kb': Buffer.byteLength(JSON.stringify(rows)) / 1_000, 'oxbow.open_ms': median(opens),
  };
}

/** What the author and a reader who was online have on disk after the typing. */
async function storesAfter(site: OwnServer, { keys }: Typing): Promise<Figures> {
  const name = `s${spaces++}`;
  const pathOf = (who: string): string => join(site.folder, `${name}-${who}`);
  const ann = await device(site, name, file(pathOf('author')));
  const bob = await device(site, name, file(pathOf('reader')));
  const typed = keys.slice(0, STORED_KEYS_MAX);
  for (let at = 0; at < typed.length; at += BURST) await type(ann.text, typed.slice(at, at + BURST), 1)();
  await bob.current();
  await Promise.all([ann.replica.close(), bob.replica.close()]);
  const figures: Figures = {};
  for (const who of ['author', 'reader']) {
    for (const [size, kb] of Object.entries(await storedSizes(pathOf(who)))) figures[`${who}.${size}`] = kb;
  }
  return figures;
}

/**
 * The time in the call, and the memory that stays, for each keystroke of a device that is offline.
 */
async function typeOffline(site: OwnServer, start: readonly Keystroke[], keys: readonly Keystroke[], per: number) {
  const { replica, text } = await device(site, `s${spaces++}`);
  await type(text, start, 50)();
  replica.goOffline();
  const heap = heapBytes();
  let ms = 0;
  for (let at = 0; at < keys.length; at += BURST) {
    const since = ownMs();
    type(text, keys.slice(at, at + BURST), per);
    ms += ownMs() - since;
    await turn();
  }
  const bytes = (heapBytes() - heap) / keys.length;
  await replica.close({ discard: true });
  return { us: 1_000 * ms / keys.length, bytes };
}

async function atLength(site: OwnServer, chars: number, scale: number): Promise<Figures> {
  const { keys: start, end } = generated(Math.round(chars * scale / 0.6));
  const rounds = [];
  while (rounds.length < (scale < 1 ? 1 : 5)) rounds.push(await typeOffline(site, start, generated(4_000 * scale, end, 4).keys, 1));
  return { [`at_${chars}.us`]: median(rounds.map(({ us }) => us)), [`at_${chars}.bytes`]: median(rounds.map(({ bytes }) => bytes)) };
}

async function meet(site: OwnServer, start: string, [own = [], theirs = []]: readonly (readonly Keystroke[])[], per: number) {
  const name = `s${spaces++}`;
  const [ann, bob] = [await device(site, name), await device(site, name)];
  await type(bob.text, [[0, 0, start]], 1)();
  await ann.current();
  ann.replica.goOffline();
  ann.text.flush();
  const committed = type(ann.text, own, per);
  if (ann.text.toString() !== after(start, own)) throw new Error('Ann has another text');
  await type(bob.text, theirs, per)();
  await bob.replica.close({ discard: true });
  heapBytes();

  let [pause, tick] = [0, performance.now()];
  const timer = setInterval(() => {
    pause = Math.max(pause, -tick + (tick = performance.now()));
  }, 1);
  const since = ownMs();
  ann.bytes.up = ann.bytes.down = 0;
  ann.replica.goOnline();
  await committed();
  ann.text.flush();
  const ms = ownMs() - since;
  clearInterval(timer);
  const result = { ms, pause_ms: Math.max(pause, performance.now() - tick), mb: (ann.bytes.up + ann.bytes.down) / 1e6, text: ann.text.toString() };
  await ann.replica.close({ discard: true });
  return result;
}
