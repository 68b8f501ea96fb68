/**
 * Reads data of partitions from other nodes, if this node has no copies of them. The other node
 * opens the data, and this node reads it in chunks, like a snapshot on its own disk. So nothing has
 * to be stored here. The other node keeps the data open until the reader closes it, or until their
 * link is cut.
 *
 * | bytes | of a message on a bulk link, after the head of cluster/group-frame.ts |
 * | --- | --- |
 * | 4 | the length of the text |
 * | n | a `ReadMessage` as JSON |
 * | the rest | `cursor` and data |
 */
import { OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import type { Listed, SpacePart } from './space-figures.js';
import type {
  StateChunk, StateExport, StateHead,
} from '../snapshots/state-transfer.js';
import { groupHead } from '../cluster/group-frame.js';

/** Frames of a group begin with its number. These frames begin with one that no group has. */
export const READS = 0xffff_ffff;

export interface WantedState {
  readonly group: number;
  /** The state must include all log entries up to this one. */
  readonly slot: number;
}

export type ReadQuestion =
  /** The states of these groups. The answer has one source for each, in the same order. */
  | {
    readonly what: 'states'; readonly groups: readonly WantedState[]; readonly withPast: boolean;
  }
  /** `SpaceFigures` of all spaces in these groups, each as a line of JSON. */
  | { readonly what: 'figures'; readonly groups: readonly number[]; readonly listed?: Listed }
  /** A part of one space. There is no source if the space is unknown. */
  | { readonly what: 'space'; readonly space: SpaceId; readonly part: SpacePart };

/** What a node gives to others. */
export type ReadSource = Pick<StateExport, 'head' | 'read' | 'close'>;

type ReadMessage =
  | { readonly kind: 'open'; readonly id: number; readonly question: ReadQuestion }
  | { readonly kind: 'opened'; readonly id: number; readonly heads: readonly StateHead[] }
  /** `source`: its place in the answer. `cursor`: the length of the cursor, which follows. */
  | {
    readonly kind: 'read'; readonly id: number; readonly source: number;
    readonly cursor: number | undefined; readonly bytesMax: number;
  }
  /** `next`: the length of the next cursor. It follows, and then come the bytes of the chunk. */
  | {
    readonly kind: 'chunk'; readonly id: number; readonly source: number;
    readonly next: number | undefined;
  }
  /** The node cannot open or read it. */
  | {
    readonly kind: 'failed'; readonly id: number; readonly source: number | undefined;
    readonly code: string; readonly message: string;
  }
  | { readonly kind: 'close'; readonly id: number };

export interface RemoteReadsParts {
  /** Returns false if there is no link, or no room on it. The message is lost then. */
  readonly send: (node: string, ...parts: readonly Uint8Array[]) => boolean;
  readonly isLinked: (node: string) => boolean;
  readonly after: (delayMs: number, task: () => void) => void;
  /** Opens data of this node for another one. */
  readonly open: (question: ReadQuestion) => Promise<readonly ReadSource[]>;
}

/** What this node has opened at another one. */
interface Reading {
  readonly node: string;
  readonly opened: (heads: readonly StateHead[] | undefined, error?: OxbowError) => void;
  /** The chunks that are on their way, by their source. */
  readonly reads: Map<number, (chunk: StateChunk | undefined, error?: Error) => void>;
}

const HEAD = groupHead(READS);
const LENGTH_BYTES = 4;
/** States of groups travel on the same links, and may take all their room for a while. */
const FULL_MS = 50;

export class RemoteReads {
  readonly #parts: RemoteReadsParts;
  readonly #readings = new Map<number, Reading>();
  /** What other nodes have opened here: node → the number that it has given → the sources. */
  readonly #given = new Map<string, Map<number, readonly ReadSource[]>>();
  /**
   * Messages that wait for room on the link to their node. They are few, because a reader asks for
   * one chunk of each source at a time.
   */
  readonly #waiting = new Map<string, (readonly Uint8Array[])[]>();
  #lastId = 0;
  #isOver = false;

  constructor(parts: RemoteReadsParts) {
    this.#parts = parts;
  }

  /** Errors: `node-unreachable`, and those of the other node. */
  open(node: string, question: ReadQuestion): Promise<readonly StateExport[]> {
    const id = ++this.#lastId;
    return new Promise((resolve, reject) => {
      this.#readings.set(id, {
        node, reads: new Map(),
        opened: (heads, error = unreachable(node)) => {
          if (heads === undefined) return reject(error);
          let open = heads.length;
          const close = (): void => {
            open -= 1;
            if (open <= 0) this.#close(id);
          };
          if (open === 0) this.#close(id);
          resolve(heads.map((head, source) => this.#exportOf(head, { id, source }, close)));
        },
      });
      this.#say(node, { kind: 'open', id, question });
    });
  }

  cut(node: string): void {
    this.#waiting.delete(node);
    for (const sources of this.#given.get(node)?.values() ?? []) closeAll(sources);
    this.#given.delete(node);
    for (const [id, reading] of this.#readings) {
      if (reading.node === node) this.#fail(id, unreachable(node));
    }
  }

  stop(): void {
    this.#isOver = true;
    this.#waiting.clear();
    for (const node of [...this.#given.keys()]) this.cut(node);
    for (const [id, { node }] of this.#readings) this.#fail(id, unreachable(node));
  }

  frame(node: string, frame: Uint8Array): void {
    const bytes = Buffer.from(frame.buffer, frame.byteOffset, frame.byteLength);
    const start = LENGTH_BYTES + bytes.readUInt32LE(0);
    // reason: the node has proven that it belongs to the cluster.
    const message = JSON.parse(bytes.toString('utf8', LENGTH_BYTES, start)) as ReadMessage;
    const data = bytes.subarray(start);
    switch (message.kind) {
      case 'open': return void this.#give(node, message.id, message.question);
      case 'read': return this.#read(node, message, data);
      case 'close': return this.#endGiven(node, message.id);
      case 'opened': return this.#readings.get(message.id)?.opened(message.heads);
      case 'chunk': {
        const { id, source, next } = message;
        const cursor = next === undefined ? undefined : data.subarray(0, next);
        return this.#answered(id, source, { bytes: data.subarray(next ?? 0), next: cursor });
      }
      case 'failed': {
        const { id, source, code, message: why } = message;
        const error = new OxbowError(code, `'${node}' answers: ${why}`);
        if (source === undefined) return this.#fail(id, error);
        return this.#answered(id, source, undefined, error);
      }
    }
  }

  // What this node reads at others.

  #exportOf(
    head: StateHead, place: { readonly id: number; readonly source: number }, close: () => void,
  ): StateExport {
    const { id, source } = place;
    let isClosed = false;
    const noDigest: StateExport['digest'] = (done) =>
      done(undefined, new OxbowError('invariant', 'the state of another node has no digest here'));
    return {
      head, digest: noDigest, sharedDigest: noDigest,
      read: (cursor, bytesMax, done) => {
        const reading = this.#readings.get(id);
        if (reading === undefined) return done(undefined, linkLost());
        reading.reads.set(source, done);
        const message = { kind: 'read', id, source, cursor: cursor?.length, bytesMax } as const;
        this.#say(reading.node, message, cursor ?? NONE);
      },
      close: () => {
        if (!isClosed) close();
        isClosed = true;
      },
    };
  }

  #answered(id: number, source: number, chunk: StateChunk | undefined, error?: Error): void {
    const reads = this.#readings.get(id)?.reads;
    const done = reads?.get(source);
    reads?.delete(source);
    done?.(chunk, error);
  }

  #close(id: number): void {
    const reading = this.#readings.get(id);
    this.#readings.delete(id);
    if (reading !== undefined) this.#say(reading.node, { kind: 'close', id });
  }

  #fail(id: number, error: OxbowError): void {
    const reading = this.#readings.get(id);
    this.#readings.delete(id);
    reading?.opened(undefined, error);
    for (const done of reading?.reads.values() ?? []) done(undefined, error);
  }

  // What other nodes read here.

  async #give(node: string, id: number, question: ReadQuestion): Promise<void> {
    const given = this.#given.get(node) ?? new Map<number, readonly ReadSource[]>();
    this.#given.set(node, given);
    try {
      const sources = await this.#parts.open(question);
      // The link was cut meanwhile.
      if (this.#given.get(node) !== given) return closeAll(sources);
      given.set(id, sources);
      this.#say(node, { kind: 'opened', id, heads: sources.map(({ head }) => head) });
    } catch (error) {
      this.#sayFailed(node, { id, source: undefined }, error);
    }
  }

  #read(node: string, message: ReadMessage & { readonly kind: 'read' }, data: Buffer): void {
    const { id, source, cursor, bytesMax } = message;
    const given = this.#given.get(node)?.get(id)?.[source];
    if (given === undefined) return this.#sayFailed(node, { id, source }, linkLost());
    given.read(cursor === undefined ? undefined : Buffer.from(data), bytesMax, (chunk, error) => {
      if (chunk === undefined) return this.#sayFailed(node, { id, source }, error);
      const { next, bytes } = chunk;
      this.#say(node, { kind: 'chunk', id, source, next: next?.length }, next ?? NONE, bytes);
    });
  }

  #endGiven(node: string, id: number): void {
    closeAll(this.#given.get(node)?.get(id) ?? []);
    this.#given.get(node)?.delete(id);
  }

  #sayFailed(
    node: string, place: { readonly id: number; readonly source: number | undefined },
    error: unknown,
  ): void {
    const code = error instanceof OxbowError ? error.code : 'internal-error';
    const message = error instanceof Error ? error.message : String(error);
    this.#say(node, { kind: 'failed', ...place, code, message });
  }

  #say(node: string, message: ReadMessage, ...data: readonly Uint8Array[]): void {
    const text = Buffer.from(JSON.stringify(message));
    const length = Buffer.alloc(LENGTH_BYTES);
    length.writeUInt32LE(text.length);
    const parts = [HEAD, length, text, ...data];
    const waiting = this.#waiting.get(node);
    if (waiting !== undefined) waiting.push(parts);
    else if (!this.#parts.send(node, ...parts)) this.#onUnsent(node, message, parts);
  }

  #onUnsent(node: string, message: ReadMessage, parts: readonly Uint8Array[]): void {
    const isQuestion = message.kind === 'open' || message.kind === 'read';
    if (!this.#isOver && this.#parts.isLinked(node)) {
      this.#waiting.set(node, [parts]);
      this.#sendLater(node);
    } else if (isQuestion) this.#fail(message.id, unreachable(node));
  }

  #sendLater(node: string): void {
    this.#parts.after(FULL_MS, () => {
      const waiting = this.#waiting.get(node) ?? [];
      for (let [first] = waiting; first !== undefined; [first] = waiting) {
        if (!this.#parts.send(node, ...first)) return this.#sendLater(node);
        waiting.shift();
      }
      this.#waiting.delete(node);
    });
  }
}

/** A text that is read in chunks. */
export function textSource(lines: Iterable<string>): ReadSource {
  const text = Buffer.from([...lines].join(''));
  return {
    head: { slot: 0, cluster: '', bytes: text.length },
    read: (cursor, bytesMax, done) => {
      const start = cursor === undefined ? 0 : Buffer.from(cursor).readDoubleLE();
      const end = Math.min(text.length, start + bytesMax);
      const next = Buffer.alloc(8);
      next.writeDoubleLE(end);
      done({ bytes: text.subarray(start, end), next: end < text.length ? next : undefined });
    },
    close: () => undefined,
  };
}

const NONE = new Uint8Array(0);

function closeAll(sources: readonly ReadSource[]): void {
  for (const source of sources) source.close();
}

const unreachable = (node: string): OxbowError =>
  new OxbowError('node-unreachable', `'${node}' does not answer. \`oxbow cluster doctor\` says more. Try again when it is back.`);

const linkLost = (): OxbowError =>
  new OxbowError('node-unreachable', 'The link to the node with the data was cut. Try again.');
