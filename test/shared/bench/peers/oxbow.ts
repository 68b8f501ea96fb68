/**
 * Oxbow, as docs/features/peers.md describes it: replicas that go on together when the server is
 * lost.
 */
import { indexedDb, openReplica, server, type Replica, type Space } from '@oxbow/sdk';
import { peers } from '@oxbow/sdk/peers';
import { app } from './app.js';
import type { Member } from './member.js';

class OxbowMember implements Member {
  #replica: Replica<typeof app> | undefined;
  #space: Space<typeof app> | undefined;

  async open(name: string, introducer: string): Promise<void> {
    this.#replica = await openReplica({
      app, storage: indexedDb(name), user: name,
      sync: [server(introducer, { token: `dev:${name}` }), peers()],
      // The server ends on purpose, so that the replicas go on alone.
      onReport: () => undefined,
    });
    this.#space = await this.#replica.open('team');
    await this.#space.mutate.put({ id: name, v: 'I am here.' }).until('decided');
  }

  async seek(): Promise<void> {
    await this.#replica?.peers.prepare();
  }

  get links(): number {
    return this.#replica?.peers.list.length ?? 0;
  }

  write(id: string, v: string): void {
    this.#open.mutate.put({ id, v });
  }

  has(id: string): boolean {
    return this.#open.query((tx) => tx.item.has(id));
  }

  show(value: number): void {
    this.#open.presence.set(value);
  }

  sees(value: number): boolean {
    return this.#open.presence.others.some((other) => other.value === value);
  }

  get size(): number {
    return this.#open.query((tx) => tx.item.all().length);
  }

  onChange(fn: () => void): void {
    this.#open.subscribe(fn);
    this.#open.presence.subscribe(fn);
    this.#replica?.peers.subscribe(fn);
  }

  get #open(): Space<typeof app> {
    if (this.#space === undefined) throw new Error('not open');
    return this.#space;
  }
}

export const member: Member = new OxbowMember();
