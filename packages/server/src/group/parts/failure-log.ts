/**
 * Logs the updates that were rejected because of a mistake in the app, so that a bad release is
 * seen. Thousands of devices may make the same mistake, so the number of lines is bounded.
 */
import type { CommitEntry, SpaceId } from '@oxbow/sdk/internal';

const MISTAKES: ReadonlySet<string> = new Set([
  'mutation-failed', 'mutation-unknown', 'mutation-outdated', 'args-invalid', 'limit-exceeded',
  'row-not-migrated',
]);
/** In each period, a mutation gets one line for each code. */
const PERIOD_MS = 60_000;
const LINES_MAX = 30;

export class FailureLog {
  readonly #logged = new Set<string>();
  /** Counted apart, so that a client who calls many unknown mutations cannot crowd them out. */
  readonly #stacks = new Set<string>();
  #sinceMs = -Infinity;
  #unlogged = 0;

  /** Returns the fields of a line, if the commit should get one. */
  lineOf(
    space: SpaceId, { outcome, user, body }: CommitEntry, now: number,
  ): Readonly<Record<string, unknown>> | undefined {
    if (outcome.kind !== 'rejected' || !MISTAKES.has(outcome.code)) return undefined;
    const { code, detail } = outcome;
    if (!this.mayLog(`${code} ${body?.name}`, now)) {
      this.#unlogged += 1;
      return undefined;
    }
    const unlogged = this.#unlogged;
    this.#unlogged = 0;
    const { message: reason }: { readonly message?: unknown } = Object(detail);
    return { code, mutation: body?.name, version: body?.version, user, space, reason, unlogged };
  }

  /** Returns true, and counts the line, if one of this kind may be logged now. */
  mayLog(kind: string, now: number): boolean {
    return this.#admits(this.#logged, kind, now);
  }

  /** The same for the lines that have the stack of an error. */
  mayLogStack(kind: string, now: number): boolean {
    return this.#admits(this.#stacks, kind, now);
  }

  #admits(logged: Set<string>, kind: string, now: number): boolean {
    if (Math.abs(now - this.#sinceMs) >= PERIOD_MS) {
      this.#sinceMs = now;
      this.#logged.clear();
      this.#stacks.clear();
    }
    if (logged.has(kind) || logged.size >= LINES_MAX) return false;
    logged.add(kind);
    return true;
  }
}
