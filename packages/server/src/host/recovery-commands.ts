/**
 * Answers `oxbow recovery` for all nodes. After a restore the nodes join one by one, so some of
 * them may miss the command to end the waiting period. The node that took it tells them later.
 *
 * Each node stores the end, even if the time has simply run out, because it may be restarted with
 * a longer `--recovery-wait`.
 */
import { isRecoveringHistory } from '@oxbow/sdk/internal';
import type { NodeBudgets } from '../group/parts/budgets.js';
import { totalOf, type RecoveryEnd, type RecoveryStatus } from '../group/parts/recovery-period.js';
import { allDone } from '../clients/all-done.js';
import type { GroupHostParts } from './loop/group-host.js';
import type { NodeQuestions } from './questions/node-questions.js';
import type { FieldsOf } from './questions/question-kinds.js';

const AGAIN_MS = 2_000;
/** The period follows the wall clock, which can jump, so no timer is set for longer than this. */
const CHECK_MS = 10_000;

export type SaveRecoveryEnd = (end: RecoveryEnd, done: (error?: unknown) => void) => void;

interface RecoveryCommandsParts extends Pick<GroupHostParts, 'clock' | 'logger'> {
  readonly recoveryEnd?: RecoveryEnd | undefined;
  readonly saveRecoveryEnd?: SaveRecoveryEnd | undefined;
  readonly questions: NodeQuestions;
  readonly budgets: NodeBudgets;
  /** The names of all nodes, including this one. */
  readonly nodes: () => readonly string[];
}

export class RecoveryCommands {
  readonly #parts: RecoveryCommandsParts;
  #cancelSpread: (() => void) | undefined;
  #cancelWait: (() => void) | undefined;
  /** The history whose end is stored. */
  #ended: string | undefined;
  #isStopped = false;

  constructor(parts: RecoveryCommandsParts) {
    this.#parts = parts;
    this.#ended = parts.recoveryEnd?.history;
  }

  give(
    command: FieldsOf<'recovery'>, done: (status: RecoveryStatus, unanswered: string[]) => void,
  ): void {
    const { questions, nodes } = this.#parts;
    const asked = nodes();
    if (command.ends) this.#spreadEnd(command.history);
    allDone<string, RecoveryStatus | undefined>(
      asked, (node, next) => questions.ask(node, { what: 'recovery', ...command }, next),
      (all) => done(totalOf(all.map((one) => one ?? {})), asked.filter((_, at) => !all[at])));
  }

  /** Ends the waiting period on this node, and stores that. */
  endHere(history: string, done?: (isSaved: boolean) => void): void {
    const { clock, budgets, logger, saveRecoveryEnd } = this.#parts;
    const period = budgets.recoveryOf(history, clock.now());
    period.endsAt = Math.min(period.endsAt, clock.now());
    if (saveRecoveryEnd === undefined || this.#ended === history) return done?.(true);
    saveRecoveryEnd({ history, at: period.endsAt }, (error) => {
      if (error === undefined) {
        this.#ended = history;
        logger.log('info', 'recovery-ended', { history });
      } else logger.log('error', 'recovery-end-unsaved', { error });
      done?.(error === undefined);
    });
  }

  /** Stores the end when the time has run out, and tries again until that has succeeded. */
  awaitEnd(history: string): void {
    const { clock, budgets, saveRecoveryEnd } = this.#parts;
    this.#cancelWait?.();
    if (this.#isStopped || saveRecoveryEnd === undefined) return;
    if (!isRecoveringHistory(history) || this.#ended === history) return;
    const leftMs = budgets.recoveryOf(history, clock.now()).endsAt - clock.now();
    const delayMs = leftMs > 0 ? Math.min(leftMs, CHECK_MS) : CHECK_MS;
    this.#cancelWait = clock.after(delayMs, () => this.awaitEnd(history));
    if (leftMs <= 0) this.endHere(history);
  }

  /** Goes on until the period would have ended by itself, or another history has begun. */
  #spreadEnd(history: string, told = new Set<string>()): void {
    const { clock, questions, budgets, nodes } = this.#parts;
    this.#cancelSpread?.();
    this.#cancelSpread = clock.after(AGAIN_MS, () => {
      if (!budgets.wasEndedEarly(history, clock.now())) return;
      for (const node of nodes().filter((one) => !told.has(one))) {
        told.add(node);
        questions.ask(node, { what: 'recovery', history, ends: true }, (answer) => {
          if (answer === undefined) told.delete(node);
        });
      }
      this.#spreadEnd(history, told);
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelSpread?.();
    this.#cancelWait?.();
  }
}
