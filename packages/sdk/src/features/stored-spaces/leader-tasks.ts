/**
 * Lets any tab ask the leader tab to work on a closed space. Only the leader tab has the store and
 * the network, and opening the space through it would copy all rows to the asking tab.
 *
 * The leader tab can change at any moment, so a request is repeated until it is answered. A page
 * without `tabs()` is its own leader tab.
 */
import type { Done } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { replicaClosed } from '../../host/closing.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError } from '../../protocol/index.js';
import type { Stall } from '../../replica/primitives/stall.js';

/** The tabs may run different builds, so unknown words are ignored. */
type Word<Task, Value> =
  | { readonly kind: 'ask'; readonly id: string; readonly task: Task }
  | { readonly kind: 'working'; readonly id: string }
  | { readonly kind: 'done'; readonly id: string; readonly value: Value }
  | { readonly kind: 'failed'; readonly id: string; readonly error: Stall };

const AGAIN_MS = 500;
/** After this many requests in a row without any answer, the leader tab is given up. */
const UNANSWERED_MAX = 40;
/** An answer may cross a repeated request, which must not run the task again. */
const ANSWERS_KEPT = 256;

interface Request<Value> {
  readonly done: Done<Value>;
  unanswered: number;
  cancelTimer: () => void;
}

export class LeaderTasks<A extends AppDefinition, Task, Value> {
  readonly #host: ReplicaHost<A>;
  readonly #run: (task: Task, done: Done<Value>) => void;
  readonly #post: (word: Word<Task, Value>) => void;
  readonly #name: string;
  readonly #requests = new Map<string, Request<Value>>();
  /** In the leader tab: the last word about each recent request. */
  readonly #said = new Map<string, Word<Task, Value>>();
  #lastNumber = 0;

  /** `run` is called only in the leader tab. Tasks and their results must be plain data. */
  constructor(host: ReplicaHost<A>, channel: string, run: (task: Task, done: Done<Value>) => void) {
    this.#host = host;
    this.#run = run;
    // reason: only this class uses the channel.
    const tabs = host.channel?.(channel, (word) => this.#hear(word as Word<Task, Value>));
    this.#post = (word) => tabs?.post(word);
    this.#name = `${tabs?.tabNumber} ${host.config.clock.now()}`;
  }

  /** Errors: those of the task, `leader-tab-silent`, `replica-closed`. */
  ask(task: Task, done: Done<Value>): void {
    const host = this.#host;
    const id = `${this.#name} ${++this.#lastNumber}`;
    const request: Request<Value> = { done, unanswered: 0, cancelTimer: () => undefined };
    this.#requests.set(id, request);
    const attempt = (): void => {
      if (host.isClosed) return this.#end(id, failed(replicaClosed()));
      if (++request.unanswered > UNANSWERED_MAX) return this.#end(id, failed(leaderTabSilent()));
      request.cancelTimer = host.config.clock.after(AGAIN_MS, attempt);
      if (!host.isLeaderTab) this.#post({ kind: 'ask', id, task });
      this.#serve(id, task, (word) => this.#hear(word));
    };
    attempt();
  }

  #hear(word: Word<Task, Value>): void {
    const request = this.#requests.get(word.id);
    if (word.kind === 'ask') this.#serve(word.id, word.task, this.#post);
    else if (word.kind === 'working' && request !== undefined) request.unanswered = 0;
    else if (word.kind === 'done') this.#end(word.id, succeeded(word.value));
    else if (word.kind === 'failed') {
      this.#end(word.id, failed(new OxbowError(word.error.code, word.error.message)));
    }
  }

  #serve(id: string, task: Task, say: (word: Word<Task, Value>) => void): void {
    const host = this.#host;
    if (!host.isLeaderTab || host.isClosed) return this.#said.clear();
    const said = this.#said.get(id);
    if (said !== undefined) return say(said);
    this.#said.set(id, { kind: 'working', id });
    for (const [oldest] of this.#said) {
      if (this.#said.size <= ANSWERS_KEPT) break;
      this.#said.delete(oldest);
    }
    this.#run(task, (result) => {
      // The next leader tab is asked again.
      if (!host.isLeaderTab || host.isClosed) return void this.#said.delete(id);
      const word: Word<Task, Value> = result.ok
        ? { kind: 'done', id, value: result.value }
        : { kind: 'failed', id, error: { code: result.error.code, message: result.error.message } };
      this.#said.set(id, word);
      say(word);
    });
  }

  #end(id: string, result: Parameters<Done<Value>>[0]): void {
    const request = this.#requests.get(id);
    this.#requests.delete(id);
    request?.cancelTimer();
    request?.done(result);
  }
}

const leaderTabSilent = (): OxbowError => new OxbowError(
  'leader-tab-silent',
  'The tab that has the store does not answer. Reload the other tabs.',
);
