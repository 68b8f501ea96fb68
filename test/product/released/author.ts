/**
 * Fills a replica with everything that a store can contain: committed rows, an update for which the
 * server chose an alternative, a rejected update, and updates that no server has seen. `write.ts`
 * runs these steps in Node and in a page. Between two steps, another client books some of the hours
 * that this author wants.
 */
import type { Receipt, Replica, Space } from '@oxbow/sdk';
import type { app } from './app.js';
import { decided } from './decided.js';

export const DAY = new Date('2026-11-30T00:00:00Z');

export class Author {
  readonly #name: string;
  readonly #replica: Replica<typeof app>;
  readonly #team: Space<typeof app>;

  private constructor(name: string, replica: Replica<typeof app>, team: Space<typeof app>) {
    this.#name = name;
    this.#replica = replica;
    this.#team = team;
  }

  static async open(name: string, replica: Replica<typeof app>): Promise<Author> {
    return new Author(name, replica, await replica.open('team'));
  }

  /** Makes one booking, which the server accepts. The replica is offline afterwards. */
  async bookOnline(): Promise<void> {
    await this.book(this.#team, { id: `${this.#name}-1`, hour: 9 }).until('committed');
    this.#replica.goOffline();
  }

  /**
   * Books the hours 10 and 11 while offline, although another client has taken them. Then goes
   * online. The first booking gets its alternative, the room “annex”. The second one is rejected,
   * and so is a change of its title. The replica is offline afterwards.
   */
  async clash(): Promise<void> {
    const moved = this.book(this.#team, { id: `${this.#name}-2`, hour: 10, orElse: [`${this.#name}-annex`] });
    const refused = this.book(this.#team, { id: `${this.#name}-3`, hour: 11 });
    const built = this.#team.mutate.retitle({ id: `${this.#name}-3`, title: 'of a refused booking' });
    this.#replica.goOnline();
    const kinds: string[] = [];
    for (const receipt of [moved, refused, built]) kinds.push((await decided(receipt)).kind);
    if (kinds.join() !== 'alternative,rejected,rejected') throw new Error(`they ended as ${kinds.join()}`);
    this.#replica.goOffline();
  }

  /**
   * Makes updates that no server sees. The last one is in a space that exists only on this replica.
   */
  async writeOffline(): Promise<void> {
    const home = await this.#replica.open(`home-of-${this.#name}`);
    const receipts = [
      this.book(this.#team, { id: `${this.#name}-4`, hour: 12 }),
      this.#team.mutate.retitle({ id: `${this.#name}-1`, title: 'renamed offline' }),
      this.#mustMoved().undo(),
      this.book(home, { id: `${this.#name}-5`, hour: 13 }),
    ];
    for (const receipt of receipts) await receipt.until('saved');
  }

  #mustMoved(): Receipt {
    const moved = this.#team.conflicts.find(({ outcome }) => outcome.kind === 'alternative');
    const receipt = moved && this.#team.receipt(moved.id);
    if (receipt === undefined) throw new Error('no booking was moved');
    return receipt;
  }

  book(
    space: Space<typeof app>,
    { id, hour, orElse = [] }: { id: string; hour: number; orElse?: readonly string[] },
  ): Receipt {
    return space.mutate.book({
      id, room: this.#name, hour, orElse, title: `booked by ${this.#name}`,
      day: DAY, guests: new Set(['gil', 'hal']),
    });
  }
}
