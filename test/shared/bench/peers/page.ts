/** The part of the benchmark that runs in the pages, and is the same for all libraries. */
import type { Member } from './member.js';

declare global {
  /** The members in this page, in the order in which their scripts were loaded. */
  var members: Workload[];
  /** How many messages contained the update that is counted. */
  var copies: number;
}

export class Workload {
  readonly #member: Member;
  /** Called each time that something may have changed. */
  readonly #looking = new Set<() => void>();

  constructor(member: Member) {
    this.#member = member;
  }

  async open(name: string, introducer: string): Promise<void> {
    await this.#member.open(name, introducer);
    this.#member.onChange(() => { for (const look of this.#looking) look(); });
  }

  /** Returns how many ms it took until this member was connected with another one. */
  async connect(): Promise<number> {
    const startMs = performance.now();
    await this.#member.seek();
    await this.#until(() => this.#member.links > 0);
    return performance.now() - startMs;
  }

  async seek(): Promise<void> {
    await this.#member.seek();
  }

  links(): number {
    return this.#member.links;
  }

  size(): number {
    return this.#member.size;
  }

  write(id: string, text: string): void {
    this.#member.write(id, text);
  }

  has(id: string): boolean {
    return this.#member.has(id);
  }

  /** Answers each question of `ask`. */
  reply(count: number): void {
    let next = 0;
    this.#looking.add(() => {
      if (next === count || !this.#member.has(`question ${next}`)) return;
      this.#member.write(`answer ${next++}`, 'Yes.');
    });
  }

  /**
   * Returns how many ms each update took, after some that do not count. An update and its answer
   * are measured together, because the clocks of two pages may differ.
   */
  async ask(count: number, uncounted: number): Promise<number[]> {
    const times: number[] = [];
    for (let i = 0; i < count; i++) {
      const startMs = performance.now();
      this.#member.write(`question ${i}`, 'Are you there?');
      await this.#until(() => this.#member.has(`answer ${i}`));
      times.push((performance.now() - startMs) / 2);
    }
    return times.slice(uncounted);
  }

  /** Shows each number of `point`, too. */
  mirror(): void {
    let next = 0;
    this.#looking.add(() => {
      if (this.#member.sees(next)) this.#member.show(next++);
    });
  }

  /** Like `ask`, with presence. It pauses, because Oxbow signs at most five values a second. */
  async point(count: number, uncounted: number): Promise<number[]> {
    const times: number[] = [];
    for (let i = 0; i < count; i++) {
      const startMs = performance.now();
      this.#member.show(i);
      await this.#until(() => this.#member.sees(i));
      times.push((performance.now() - startMs) / 2);
      await new Promise((resolve) => setTimeout(resolve, 210));
    }
    return times.slice(uncounted);
  }

  /** Returns the time when all updates of `writeMany` were here, in ms since 1970. */
  async receive(count: number, sizeBefore: number): Promise<number> {
    await this.#until(() => this.#member.has(`update ${count - 1}`));
    const endMs = Date.now();
    const missing = count - (this.#member.size - sizeBefore);
    if (missing !== 0) throw new Error(`${missing} of ${count} updates are missing`);
    return endMs;
  }

  /** Returns the time when it began, in ms since 1970. */
  writeMany(count: number, chars: number): number {
    const startMs = Date.now();
    for (let i = 0; i < count; i++) {
      this.#member.write(`update ${i}`, `${i} `.padEnd(chars, 'text '));
    }
    return startMs;
  }

  #until(isTrue: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const look = (): void => {
        if (!isTrue()) return;
        this.#looking.delete(look);
        resolve();
      };
      this.#looking.add(look);
      look();
    });
  }
}

export function install(member: Member): void {
  (globalThis.members ??= []).push(new Workload(member));
}
