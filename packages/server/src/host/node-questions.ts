/**
 * What the hosts of two nodes ask each other, whatever their engine. A node asks itself in the same
 * way. A question without an answer is normal: the node may be down, or too old to understand it.
 */
import type { SpaceId } from '@oxbow/sdk/protocol';
import { allDone } from '../clients/all-done.js';
import { EVERYBODY, RENEWAL_MS } from '../clients/renewal.js';
import { OpenQuestions } from '../cluster/open-questions.js';
import type { HostClock } from '../drivers/process/host-clock.js';
import { IMPORT_MS, patienceFor } from '../group/file-tasks.js';
import type { ImportAnswer, ImportOrder } from '../group/import-task.js';
import { REWIND_MS, type RewindAnswer, type RewindOrder } from '../group/rewind-task.js';
import type { FileAnswer, FileOrder } from '../space/file-orders.js';
import type { HeadsAsk, HeadsDone, HeadsFound } from '../group/head-changes.js';
import { BRING_MS } from '../group/kept-updates.js';
import type { KeepAnswer, KeepOrder } from '../keep/surroundings.js';
import type { NamesAsk, NamesFound } from '../space/state-store.js';
import type { GroupHost } from './group-host.js';

export type NodeQuestion =
  | { readonly what: 'names'; readonly groups: readonly number[]; readonly ask: NamesAsk }
  /** Which of the spaces of these groups does the app's `access` let the user read? */
  | {
    readonly what: 'readable'; readonly user: string;
    readonly groups: readonly (readonly [group: number, spaces: readonly SpaceId[]])[];
  }
  | { readonly what: 'heads'; readonly group: number; readonly ask: HeadsAsk }
  | { readonly what: 'reauthorize'; readonly user: string }
  | { readonly what: 'reauthorize-all' };

/** One item for each group of the question. Undefined: no answer. */
export type NodeAnswer = readonly NamesFound[] | undefined;

export interface FileQuestion {
  readonly what: 'files';
  readonly group: number;
  readonly space: SpaceId;
  readonly order: FileOrder;
}

/** Delete your folders of this space that no row has, and answer when they are gone. */
export interface SweepQuestion {
  readonly what: 'sweep';
  readonly space: SpaceId;
}

export interface ImportQuestion {
  readonly what: 'import';
  readonly group: number;
  readonly space: SpaceId;
  readonly order: ImportOrder;
}

export interface RewindQuestion extends Omit<ImportQuestion, 'what' | 'order'> {
  readonly what: 'rewind';
  readonly order: RewindOrder;
}

type Question =
  | NodeQuestion | FileQuestion | SweepQuestion | ImportQuestion | RewindQuestion
  | { readonly what: 'keep'; readonly order: KeepOrder };
type Answer =
  | NodeAnswer | FileAnswer | HeadsFound
  | { readonly kept: KeepAnswer } | { readonly imported: ImportAnswer }
  | { readonly rewound: RewindAnswer };

type Message =
  | { readonly number: number; readonly question: Question }
  | { readonly number: number; readonly answer?: Answer };

export interface NodeQuestionsParts {
  /** This node's name. */
  readonly name: string;
  readonly clock: HostClock;
  readonly tell: (node: string, bytes: Uint8Array) => boolean;
  readonly hostOf: (group: number) => GroupHost | undefined;
  readonly reauthorizeHere: (user: string, done: () => void) => void;
  readonly sweepHere: (space: SpaceId, done: (answer: FileAnswer) => void) => void;
  /** Default: no answer. */
  readonly keepHere?: (order: KeepOrder, done: (answer?: KeepAnswer) => void) => void;
  /** Undefined: this node takes no imports. */
  readonly importHere?: (question: ImportQuestion, done: (answer?: ImportAnswer) => void) => void;
  readonly rewindHere?: (question: RewindQuestion, done: (answer?: RewindAnswer) => void) => void;
}

const SEARCH_MS = 4_000;
const SWEEP_MS = 300_000;
const KEEP_MS = { put: SEARCH_MS, find: SEARCH_MS, bring: BRING_MS + 2_000, sweep: 6 * BRING_MS };
/** A connection may have to end one renewal before it begins the next. */
const REAUTHORIZE_MS = 2 * RENEWAL_MS + 2_000;

export class NodeQuestions {
  readonly #parts: NodeQuestionsParts;
  readonly #open: OpenQuestions<Answer>;
  /** Whom each open question was asked. */
  readonly #nodes = new Map<number, string>();

  constructor(parts: NodeQuestionsParts) {
    this.#parts = parts;
    this.#open = new OpenQuestions(parts.clock);
  }

  ask(node: string, question: NodeQuestion, done: (answer: NodeAnswer) => void): void {
    const ms = question.what.startsWith('reauthorize') ? REAUTHORIZE_MS : SEARCH_MS;
    this.#ask(node, question, ms, (answer) => done(answer && 'length' in answer ? answer : undefined));
  }

  askForFiles(
    node: string, question: FileQuestion | SweepQuestion, done: (answer?: FileAnswer) => void,
  ): void {
    const ms = question.what === 'sweep' ? SWEEP_MS : patienceFor(question.order);
    this.#ask(node, question, ms, (answer) =>
      done(answer && ('files' in answer || 'code' in answer) ? answer : undefined));
  }

  askForImport(
    node: string, question: ImportQuestion, done: (answer?: ImportAnswer) => void,
  ): void {
    this.#ask(node, question, IMPORT_MS, (answer) =>
      done(answer && 'imported' in answer ? answer.imported : undefined));
  }

  askForRewind(
    node: string, question: RewindQuestion, done: (answer?: RewindAnswer) => void,
  ): void {
    this.#ask(node, question, REWIND_MS, (answer) =>
      done(answer && 'rewound' in answer ? answer.rewound : undefined));
  }

  askForHeads(node: string, group: number, ask: HeadsAsk, done: HeadsDone): void {
    this.#ask(node, { what: 'heads', group, ask }, SEARCH_MS, (answer) =>
      done(answer && 'cursor' in answer ? answer : undefined));
  }

  askToKeep(node: string, order: KeepOrder, done: (answer?: KeepAnswer) => void): void {
    this.#ask(node, { what: 'keep', order }, KEEP_MS[order.kind], (answer) =>
      done(answer && 'kept' in answer ? answer.kept : undefined));
  }

  #ask(node: string, question: Question, ms: number, done: (answer: Answer) => void): void {
    const { name, clock } = this.#parts;
    const number = this.#open.ask((answer) => {
      this.#nodes.delete(number);
      // The answer may come from within a step of a machine.
      clock.soon(() => done(answer));
    }, { ms, answer: undefined });
    this.#nodes.set(number, node);
    if (node === name) this.#answer(question, (answer) => this.#open.answer(number, answer));
    else if (!this.#tell(node, { number, question })) this.#open.answer(number, undefined);
  }

  told(node: string, bytes: Uint8Array): void {
    // reason: the node has proven that it belongs to the cluster.
    const message = JSON.parse(new TextDecoder().decode(bytes)) as Message;
    const { number } = message;
    if ('question' in message) {
      this.#answer(message.question, (answer) => void this.#tell(node, { number, answer }));
    } else if (this.#nodes.get(number) === node) this.#open.answer(number, message.answer);
  }

  stop(): void {
    this.#open.answerAll(undefined);
  }

  #tell(node: string, message: Message): boolean {
    return this.#parts.tell(node, new TextEncoder().encode(JSON.stringify(message)));
  }

  #answer(question: Question, done: (answer: Answer) => void): void {
    const { hostOf, reauthorizeHere, keepHere, importHere, rewindHere } = this.#parts;
    const ofAll = (found: readonly (NamesFound | undefined)[]): void =>
      done(found.every((one) => one !== undefined) ? found : undefined);
    switch (question.what) {
      case 'names':
        return allDone(question.groups, (group, next) => {
          const host = hostOf(group);
          if (host === undefined) next(undefined);
          else host.readNames(question.ask, next);
        }, ofAll);
      case 'readable':
        return allDone(question.groups, ([group, spaces], next) => {
          const host = hostOf(group);
          if (host === undefined) return next(undefined);
          host.checkRights(question.user, spaces, SEARCH_MS, (names) => next(names && { names }));
        }, ofAll);
      case 'files': {
        const host = hostOf(question.group);
        return host ? host.orderFiles(question.space, question.order, done) : done(undefined);
      }
      case 'heads': {
        const host = hostOf(question.group);
        return host ? host.askForHeads(question.ask, done) : done(undefined);
      }
      case 'import':
        if (importHere === undefined) return done(undefined);
        return importHere(question, (imported) => done(imported && { imported }));
      case 'sweep':
        return this.#parts.sweepHere(question.space, done);
      case 'keep':
        if (keepHere === undefined) return done(undefined);
        return keepHere(question.order, (kept) => done(kept && { kept }));
      case 'reauthorize':
        return reauthorizeHere(question.user, () => done([]));
      case 'reauthorize-all':
        return reauthorizeHere(EVERYBODY, () => done([]));
      case 'rewind':
        if (rewindHere === undefined) return done(undefined);
        return rewindHere(question, (rewound) => done(rewound && { rewound }));
      default:
        // A newer node has asked.
        return done(undefined);
    }
  }
}
