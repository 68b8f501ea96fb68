/** Keystrokes for the benchmark of text: generated ones, or a recorded trace. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { Random } from '../../sim/world/random.js';

export type Keystroke = readonly [at: number, deleted: number, added: string];

export interface Typing {
  readonly keys: readonly Keystroke[];
  readonly end: string;
}

/** A writer who types about 40 keys at one place. One key in five is Backspace. */
export function generated(count: number, start = '', seed = 1): Typing {
  const random = new Random(seed);
  const keys: Keystroke[] = [];
  let [length, cursor] = [start.length, start.length];
  while (keys.length < count) {
    if (random.chance(1 / 40)) {
      const near = Math.max(0, Math.min(length, cursor + random.int(-300, 300)));
      cursor = random.pick([length, near, near, random.int(0, length + 1)]);
    }
    const isDeleting = cursor > 0 && random.chance(keys.at(-1)?.[1] === 1 ? 0.7 : 0.075);
    keys.push(isDeleting ? [--cursor, 1, ''] : [cursor++, 0, random.pick([...'eeettaaoinshrdlu    '])]);
    length += isDeleting ? -1 : 1;
  }
  return { keys, end: after(start, keys) };
}

export const after = (start: string, keys: readonly Keystroke[]): string =>
  keys.reduce((text, [at, deleted, added]) => text.slice(0, at) + added + text.slice(at + deleted), start);

/** Reads the format of `josephg/editing-traces`, plain or compressed. */
export function recorded(file: string): Typing {
  const bytes = readFileSync(file);
  const trace = JSON.parse((bytes[0] === 0x1f ? gunzipSync(bytes) : bytes).toString().replace(/^\ufeff/, '')) as {
    startContent?: string; endContent?: string; txns?: { patches: Keystroke[] }[];
  };
  if (!Array.isArray(trace.txns) || typeof trace.endContent !== 'string') {
    throw new Error(`${file} is no editing trace: it needs txns with patches, and endContent.`);
  }
  const first: Keystroke[] = trace.startContent ? [[0, 0, trace.startContent]] : [];
  return { keys: [...first, ...trace.txns.flatMap(({ patches }) => patches)], end: trace.endContent };
}
