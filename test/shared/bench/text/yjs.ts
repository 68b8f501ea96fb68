/** The same typing in Yjs, without a store and without a network. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { fetchedPackages } from '../../../product/install/fetched-packages.js';
import { versionOf } from '../client/fetched-peers.js';
import { scratch } from '../own-server.js';
import { ownMs } from '../processor-time.js';
import { median } from '../statistics.js';
import type { Keystroke, Typing } from './typing.js';

interface Doc {
  clientID: number;
  getText(): { insert(at: number, text: string): void; delete(at: number, count: number): void; toString(): string };
  transact(act: () => void): void;
  on(event: 'update', listener: (update: Uint8Array) => void): void;
}

interface Yjs {
  readonly Doc: new () => Doc;
  applyUpdate(doc: Doc, update: Uint8Array): void;
  encodeStateAsUpdate(doc: Doc, known?: Uint8Array): Uint8Array;
  encodeStateVector(doc: Doc): Uint8Array;
}

export const loadYjs = (): Yjs =>
  createRequire(join(fetchedPackages(join(scratch, 'yjs'), { yjs: versionOf('yjs') }), 'any'))('yjs') as Yjs;

function type(doc: Doc, keys: readonly Keystroke[]): void {
  const text = doc.getText();
  for (const [at, deleted, added] of keys) {
    doc.transact(() => {
      if (deleted > 0) text.delete(at, deleted);
      if (added !== '') text.insert(at, added);
    });
  }
}

export function replayInYjs(Y: Yjs, { keys, end }: Typing): Record<string, number> {
  const doc = new Y.Doc();
  // Most random IDs take five bytes, like this one. A shorter ID would save a tenth of the bytes.
  doc.clientID = 2 ** 31;
  let bytes = 0;
  doc.on('update', ({ length }) => (bytes += length));
  const start = ownMs();
  type(doc, keys);
  const keyUs = 1_000 * (ownMs() - start) / keys.length;
  const saved = Y.encodeStateAsUpdate(doc);
  const opens = Array.from({ length: 5 }, () => {
    const [opened, since] = [new Y.Doc(), ownMs()];
    Y.applyUpdate(opened, saved);
    if (opened.getText().toString() !== end) throw new Error('Yjs has another text');
    return ownMs() - since;
  });
  return { 'yjs.key_us': keyUs, 'yjs.key_bytes': bytes / keys.length, 'yjs.text_kb': saved.length / 1_000, 'yjs.open_ms': median(opens) };
}

export function meetInYjs(Y: Yjs, start: string, own: readonly Keystroke[], theirs: readonly Keystroke[]) {
  const [ann, bob] = [new Y.Doc(), new Y.Doc()];
  ann.getText().insert(0, start);
  Y.applyUpdate(bob, Y.encodeStateAsUpdate(ann));
  type(ann, own);
  type(bob, theirs);
  const since = ownMs();
  const [down, up] = [Y.encodeStateAsUpdate(bob, Y.encodeStateVector(ann)), Y.encodeStateAsUpdate(ann, Y.encodeStateVector(bob))];
  Y.applyUpdate(ann, down);
  return { ms: ownMs() - since, mb: (down.length + up.length) / 1e6, text: ann.getText().toString() };
}
