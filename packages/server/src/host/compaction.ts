/**
 * Carries out `oxbow compact`. First all nodes let their old commits expire, which makes the
 * leaders write the outcomes that are missing for that. Then one node after the other deletes the
 * rest of these commits, and rewrites its state.
 *
 * A step may take an hour, so no timeout could tell a slow node from a dead one. The node that has
 * got the command therefore repeats its question until the answer says that the step has ended.
 */
import { errorMessage } from '@oxbow/sdk/internal';
import { allDone } from '../clients/all-done.js';
import type { HostClock } from '../drivers/process/host-clock.js';
import type { StateSizes } from '../engine/engine.js';
import type { CommitExpiry } from './commit-expiry.js';
import type { NodeQuestions } from './questions/node-questions.js';
import type { CompactionState, FieldsOf } from './questions/question-kinds.js';

export type Rewrite = (done: (sizes?: StateSizes, error?: unknown) => void) => void;

export interface CompactionParts {
  readonly name: string;
  readonly clock: HostClock;
  readonly questions: NodeQuestions;
  readonly expiry: CommitExpiry;
  readonly rewrite: Rewrite;
}

export type NodeCompacted = CompactionState & { readonly node: string };

const ASK_EVERY_MS = 250;
/** In this time, the followers hear of the commits that the leaders have made in the first step. */
const BETWEEN_STEPS_MS = 1_000;
const RUNNING: CompactionState = { kind: 'running' };
const NO_ANSWER: CompactionState = {
  kind: 'failed', message: 'It does not answer. Start it.',
};

export class Compaction {
  readonly #parts: CompactionParts;
  /** The steps that this node has begun, until it has reported their end. */
  readonly #steps = new Map<string, CompactionState>();
  #lastId = 0;

  constructor(parts: CompactionParts) {
    this.#parts = parts;
  }

  /** Compacts these nodes. If one of them fails, the others are still compacted. */
  run(nodes: readonly string[], done: (results: readonly NodeCompacted[]) => void): void {
    const results: NodeCompacted[] = [];
    const rewriteNext = (): void => {
      const node = nodes[results.length];
      if (node === undefined) return done(results);
      this.#command(node, 'rewrite', (state) => {
        results.push({ node, ...state });
        rewriteNext();
      });
    };
    allDone<string, CompactionState>(
      nodes, (node, next) => this.#command(node, 'expire', next),
      () => this.#parts.clock.after(BETWEEN_STEPS_MS, rewriteNext));
  }

  #command(
    node: string, step: FieldsOf<'compact'>['step'], done: (state: CompactionState) => void,
  ): void {
    const { name, clock, questions } = this.#parts;
    const id = `${name} ${clock.now()} ${++this.#lastId}`;
    const ask = (): void => questions.ask(node, { what: 'compact', id, step }, (state) => {
      if (state?.kind === 'running') clock.after(ASK_EVERY_MS, ask);
      else done(state ?? NO_ANSWER);
    });
    ask();
  }

  /** Begins the step on this node if it is new, and says how far it has come. */
  answer({ id, step }: FieldsOf<'compact'>): CompactionState {
    const known = this.#steps.get(id);
    if (known !== undefined) {
      if (known !== RUNNING) this.#steps.delete(id);
      return known;
    }
    const note = (state: CompactionState): void => void this.#steps.set(id, state);
    note(RUNNING);
    this.#parts.expiry.round(() => {
      if (step === 'expire') return note({ kind: 'expired' });
      this.#parts.rewrite((sizes, error) => note(sizes === undefined
        ? { kind: 'failed', message: errorMessage(error) } : { kind: 'rewritten', ...sizes }));
    });
    return RUNNING;
  }
}
