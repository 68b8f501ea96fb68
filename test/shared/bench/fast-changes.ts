/**
 * `npm run bench -- fast-changes`: the cost of reconnecting after many drags, and what the recipes
 * of docs/examples/fast-changes.md save. It measures processor time, heap and bytes.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { memory, openReplica, server, type Receipt } from '@oxbow/sdk/node';
import { exampleFilesOf, writeExamples } from '../../product/docs/app-guides.js';
import { CountingProxy } from './end-to-end/counting-proxy.js';
import { nextFrame } from './fast-changes/virtual-page.js';
import { withServer, type OwnServer } from './own-server.js';
import { heapBytes, ownMs, startClock } from './processor-time.js';

type Figures = Record<string, number>;
type Edit = (patches: object[]) => Receipt;
type NewWriter = (edit: Edit) => { write: (patches: object[]) => unknown; flush?: () => void };

const GESTURE_FRAMES = 120;
const STYLE = Object.fromEntries(Array.from({ length: 21 }, (_, at) => [`style${at}`, at]));
const VIRTUAL_PAGE = `import { addEventListener, clearTimeout, document, removeEventListener, setTimeout }
  from '${new URL('fast-changes/virtual-page.ts', import.meta.url).href}';\n`;

export async function measureFastChanges({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  const folder = writeExamples(exampleFilesOf('examples/fast-changes').map((file) =>
    (file.name === 'paced.ts' ? { ...file, code: VIRTUAL_PAGE + file.code } : file)));
  const urlOf = (name: string): URL => pathToFileURL(join(folder, `${name}.ts`));
  const [moves, tokens] = isQuick ? [30, 100] : [600, 4_000];
  const figures: Figures = { tokens };
  const note = (name: string, its: Figures): void => {
    for (const [figure, value] of Object.entries(its)) figures[`${name}.${figure}`] = value;
  };
  try {
    const [board, chat, { paced }, { stream }] = await Promise.all(['board', 'chat', 'paced', 'stream'].map((name) => import(urlOf(name).href)));
    await withServer(urlOf('board'), async (node) => {
      note('paced', await drawing(board.app, node, isQuick ? 1 : 60, (edit) => {
        const { add, flush } = paced(edit);
        return { write: (patches) => patches.forEach(add), flush };
      }));
      note('frames', await drawing(board.app, node, isQuick ? 0.1 : 2, (write) => ({ write })));
      // The first run only warms up the compiler.
      await reconnect(board.app, node, moves);
      note('few', await reconnect(board.app, node, moves));
      note('many', await reconnect(board.app, node, 10 * moves));
      note('row', await download(board.app, node, async ({ mutate }) => {
        let text = '';
        for await (const token of answer(tokens)) await mutate.edit([{ id: 'a', text: text += token }]).until('decided');
      }));
    });
    note('stream', await withServer(urlOf('chat'), (node) => download(chat.app, node, ({ space, mutate }) => {
      mutate.ask('a');
      return stream(space, 'a', answer(tokens));
    })));
    return figures;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function open(app: AppDefinition, url: string, name: string = crypto.randomUUID()) {
  const replica = await openReplica({ app, storage: memory(), dev: false, sync: [server(url, { token: 'dev:ann' })] });
  const space = await replica.open(name);
  await space.read(() => undefined, { timeoutMs: 60_000 });
  const mutate: { edit: Edit; ask(id: string): Receipt } = Object(space.mutate);
  return { replica, space, mutate };
}

const newIds = (length: number): string[] => Array.from({ length }, () => crypto.randomUUID());
const moved = (ids: readonly string[], frame: number): object[] =>
  ids.map((id, at) => ({ id, x: at + frame / 3, y: at + frame / 7 }));

async function reconnect(app: AppDefinition, { url, pid }: OwnServer, moves: number): Promise<Figures> {
  const { replica, mutate } = await open(app, url);
  const ids = newIds(50);
  replica.goOffline();
  for (let frame = 1; frame < moves; frame++) mutate.edit(moved(ids, frame));
  const last = mutate.edit(moved(ids, moves));
  await last.until('saved');
  heapBytes();
  const [start, ofServer] = [ownMs(), startClock(pid)];
  replica.goOnline();
  if ((await last.until('decided')).kind !== 'applied') throw new Error('The last move was rejected.');
  const figures = { moves, device_ms: ownMs() - start, server_ms: ofServer().allUs / 1_000 };
  await replica.close({ discard: true });
  return figures;
}

async function drawing(app: AppDefinition, { url }: OwnServer, minutes: number, newWriter: NewWriter): Promise<Figures> {
  const { replica, space, mutate } = await open(app, url);
  const ids = newIds(10);
  await mutate.edit(ids.map((id) => ({ id, ...STYLE }))).until('decided');
  replica.goOffline();
  const [heap, { write, flush }] = [heapBytes(), newWriter(mutate.edit)];
  for (let gesture = 0; gesture < minutes * 3_600 / GESTURE_FRAMES; gesture++) {
    const stroke = { id: crypto.randomUUID(), ...STYLE, points: [] as number[][] };
    for (let frame = 0; frame < GESTURE_FRAMES; frame++) {
      stroke.points.push([gesture + frame / 3, gesture + frame / 7]);
      write(gesture % 2 === 0 ? [stroke] : moved(ids, gesture + frame));
      nextFrame();
    }
    flush?.();
    await turn();
  }
  await space.pending().at(-1)?.receipt?.until('saved');
  const figures = { minutes, updates: space.health.pending, heap_mb: (heapBytes() - heap) / 1e6 };
  await replica.close({ discard: true });
  return figures;
}

async function* answer(tokens: number): AsyncGenerator<string> {
  for (let at = 0; at < tokens; at++) yield await sleep(10, ` ${(at * at * 7_919 % 46_649).toString(36)}`);
}

async function download(
  app: AppDefinition, { url }: OwnServer, write: (writer: Awaited<ReturnType<typeof open>>) => Promise<void>,
): Promise<Figures> {
  const [writer, proxy] = [await open(app, url), await CountingProxy.to(url)];
  const reader = await open(app, proxy.url, writer.space.id);
  await write(writer);
  await reader.space.read(() => undefined, { timeoutMs: 60_000 });
  await Promise.all([writer.replica, reader.replica].map((one) => one.close({ discard: true })));
  return { kb: await proxy.cut() / 1_000 };
}
