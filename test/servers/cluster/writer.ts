/**
 * A client with the real SDK that appends to lists and reads them, one operation at a time. It uses
 * its spaces in turn. It records each request and its answer in a history, which is checked at the
 * end of the test. If an append gets no answer, it may or may not have happened. A read without an
 * answer is left out.
 */
import { memory, openReplica, server, type Replica, type Space } from '@oxbow/sdk/node';
import type { History } from '../../shared/checkers/history.js';
import type { ListInput, ListOutput } from '../../shared/checkers/model.js';
import { app } from './list-app.js';

export type ListHistory = History<ListInput, ListOutput>;

const KEYS = ['x', 'y', 'z'];
const READ_TIMEOUT_MS = 10_000;

export class Writer {
  readonly name: string;
  readonly #history: ListHistory;
  readonly #replica: Replica<typeof app>;
  readonly #spaces: readonly Space<typeof app>[];
  #count = 0;
  /** The values that were reported to this client as committed. */
  readonly committed: string[] = [];

  private constructor(
    name: string, history: ListHistory, replica: Replica<typeof app>,
    spaces: readonly Space<typeof app>[],
  ) {
    this.name = name;
    this.#history = history;
    this.#replica = replica;
    this.#spaces = spaces;
  }

  static async open(
    name: string, urls: readonly string[], history: ListHistory, spaces: readonly string[] = ['faults'],
  ): Promise<Writer> {
    const replica = await openReplica({
      app, storage: memory(), sync: [server(urls, { token: `dev:${name}`, preferFirst: true })],
    });
    return new Writer(name, history, replica, await Promise.all(spaces.map((space) => replica.open(space))));
  }

  /** Appends a value. Resolves when the client knows that it is committed. */
  async write(): Promise<void> {
    const value = `${this.name}${++this.#count}`;
    const { space, id, key } = this.#place;
    const operation = this.#history.asked(this.name, { kind: 'append', key, value });
    const outcome = await space.mutate.append({ id, value }).until('decided');
    if (outcome.kind !== 'applied') throw new Error(`${value} ended as ${outcome.kind}`);
    operation.answered('ok');
    this.committed.push(value);
  }

  /** Makes a linearizable read. If it gets no answer, it is left out of the history. */
  async read(): Promise<void> {
    const { space, id, key } = this.#place;
    const operation = this.#history.asked(this.name, { kind: 'read', key });
    try {
      const list = await space.read((tx) => tx.list.get(id), { timeoutMs: READ_TIMEOUT_MS });
      operation.answered((list?.values ?? []).join());
    } catch {
      // There was no leader in time, so the read got no answer. It has changed nothing, so leave it
      // out.
      operation.refused();
    }
  }

  /** The committed lists, as this client sees them. */
  lists(): Record<string, readonly string[]> {
    return Object.fromEntries(this.#spaces.flatMap((space) =>
      space.query((tx) => tx.list.all(), { view: 'committed' })
        .map(({ id, values }) => [`${space.id}/${id}`, values])));
  }

  /** The list that is in turn now. `key` names it in the history. */
  get #place(): { readonly space: Space<typeof app>; readonly id: string; readonly key: string } {
    const space = this.#spaces[this.#count % this.#spaces.length];
    if (space === undefined) throw new Error('a writer needs a space');
    const id = KEYS[Math.floor(this.#count / this.#spaces.length) % KEYS.length] ?? 'x';
    return { space, id, key: `${space.id}/${id}` };
  }

  async close(): Promise<void> {
    await this.#replica.close({ discard: true });
  }
}
