/** A copy of a table that is built only from a watch must equal the query. */
import type { Key } from '@oxbow/sdk/internal';
import type { Watch } from '@oxbow/sdk/watch';
import { Violation } from './checkers.js';

const PROMISE = 'a copy that is built from a watch equals the query';

export class WatchedCopy<R extends { readonly id: string }> {
  readonly #name: string;
  readonly #watch: Watch<R, Key>;
  /** By space and key. */
  #rows = new Map<string, R>();

  constructor(name: string, watch: Watch<R, Key>) {
    this.#name = name;
    this.#watch = watch;
  }

  /** `bySpace`: what queries find now. */
  check(bySpace: Iterable<readonly [string, readonly R[]]>): void {
    const news = this.#watch.take();
    if (news.kind === 'all') this.#rows = new Map(entriesOf(news.bySpace));
    for (const { space, key, before, now } of news.kind === 'all' ? [] : news.changes) {
      const at = `${space} ${String(key)}`;
      if (before === now || before !== this.#rows.get(at)) {
        throw new Violation(PROMISE, `${this.#name} is told that ${at} was ${JSON.stringify(before)}`);
      }
      if (now === undefined) this.#rows.delete(at);
      else this.#rows.set(at, now);
    }
    const found = entriesOf(bySpace);
    const wrong = found.find(([at, row]) => this.#rows.get(at) !== row);
    if (wrong === undefined && found.length === this.#rows.size) return;
    throw new Violation(PROMISE, `${this.#name} has ${this.#rows.size} of ${found.length} rows, and lacks ${JSON.stringify(wrong)}`);
  }
}

const entriesOf = <R extends { readonly id: string }>(bySpace: Iterable<readonly [string, readonly R[]]>): [string, R][] =>
  [...bySpace].flatMap(([space, rows]) => rows.map((row): [string, R] => [`${space} ${row.id}`, row]));
