/**
 * Runs the app's `access`, which finds a user's right to a space in the rows of another one, the
 * *rule space*. A rule is code of the app, so it may throw or return anything. Such a failure is a
 * value here, and never counts as a right or as its end.
 */
import {
  errorMessage, isSpaceId, observe, type AppDefinition, type Reader, type ReadSet,
  type SpaceId,
} from '@oxbow/sdk/internal';
import { wasStopped, type AppCode } from './app-code.js';
import type { Right } from './right.js';
import { unnamedTableIn } from './rights-tables.js';

export const ACCESS_FAILED = 'access-failed';

/** `reason` may show rows of the rule space, so it is only for the log. */
export interface RuleFailure {
  readonly space: SpaceId;
  readonly reason: string;
}

export interface Answer {
  readonly right: Right | RuleFailure;
  /** The answer holds until one of these rows of the rule space changes. */
  readonly reads: ReadSet;
}

export interface AccessRuleConfig {
  readonly app: AppDefinition;
  readonly code: AppCode;
  readonly areAlwaysInOneGroup: (space: SpaceId, ruleSpace: SpaceId) => boolean;
  readonly log: (failure: RuleFailure) => void;
}

/** For how many spaces the rule space is remembered. Each update needs it. */
const KNOWN_MAX = 4_096;
const NO_READS: ReadSet = { keys: new Map(), ranges: [] };

export class AccessRule {
  readonly #config: AccessRuleConfig;
  readonly #ruleSpaces = new Map<SpaceId, SpaceId>();
  #loggedReason: string | undefined;

  /** The app must have `access`. */
  constructor(config: AccessRuleConfig) {
    this.#config = config;
  }

  /** Returns the space whose rows decide about `space`. */
  spaceOf(space: SpaceId): SpaceId | RuleFailure {
    const known = this.#ruleSpaces.get(space);
    if (known !== undefined) return known;
    const { app, code, areAlwaysInOneGroup } = this.#config;
    const call = { what: 'access', space } as const;
    let named: unknown;
    try {
      const ran = code.run(call, () => app.access?.from(space));
      if (ran.kind === 'stopped') return { space, reason: `access.from ${wasStopped(ran)}` };
      named = ran.result;
    } catch (error) {
      code.threw(call, error);
      return { space, reason: `access.from has thrown: ${errorMessage(error)}` };
    }
    if (!isSpaceId(named)) return { space, reason: 'access.from must return the name of a space.' };
    if (!areAlwaysInOneGroup(space, named)) {
      const cure = 'Give both names the same part in braces.';
      return { space, reason: `access.from names '${named}', which may be in another group. ${cure}` };
    }
    if (this.#ruleSpaces.size >= KNOWN_MAX) this.#ruleSpaces.clear();
    this.#ruleSpaces.set(space, named);
    return named;
  }

  /** `rows`: those of the rule space. */
  answer(rows: Reader, user: string, space: SpaceId, mutation?: string): Answer {
    const { app, code } = this.#config;
    const call = { what: 'access', space, user } as const;
    const ran = code.run(call, () => observe(app, rows, (tx): unknown =>
      app.access?.right(tx, user, space, mutation)));
    if (ran.kind === 'stopped') {
      return { right: { space, reason: `access.right ${wasStopped(ran)}` }, reads: NO_READS };
    }
    const run = ran.result;
    const { reads } = run;
    const failed = (reason: string): Answer => ({ right: { space, reason }, reads });
    if (!run.ok) {
      code.threw(call, run.error);
      return failed(`access.right has thrown: ${errorMessage(run.error)}`);
    }
    const unnamed = unnamedTableIn(app, reads);
    if (unnamed !== undefined) {
      return failed(`access.right has read the table '${unnamed}'. Add it to access.tables.`);
    }
    const { result } = run;
    if (result === undefined || result === null) return { right: 'none', reads };
    if (result === 'r' || result === 'w' || result === 'rw') return { right: result, reads };
    return failed("access.right must return 'r', 'w', 'rw' or undefined.");
  }

  /** Logs the failure, unless the last one had the same reason: clients try again and again. */
  report(failure: RuleFailure): void {
    if (failure.reason === this.#loggedReason) return;
    this.#loggedReason = failure.reason;
    this.#config.log(failure);
  }
}

/** Asks the rule on behalf of one update, and notes what the answers depend on. */
export class Inquiry {
  /** A rule space that must be opened first. Until then the answers count for nothing. */
  missing: SpaceId | undefined;
  failure: RuleFailure | undefined;
  readonly reads: (readonly [ruleSpace: SpaceId, reads: ReadSet])[] = [];
  readonly #rule: AccessRule;
  readonly #rowsOf: (space: SpaceId) => Reader | undefined;

  constructor(rule: AccessRule, rowsOf: (space: SpaceId) => Reader | undefined) {
    this.#rule = rule;
    this.#rowsOf = rowsOf;
  }

  /** See `AccessRule.right` of the SDK for `mutation`. */
  readonly ask = (user: string, space: SpaceId, mutation?: string): Right => {
    const ruleSpace = this.#rule.spaceOf(space);
    if (typeof ruleSpace !== 'string') return this.#failed(ruleSpace);
    const rows = this.#rowsOf(ruleSpace);
    if (rows === undefined) {
      this.missing ??= ruleSpace;
      return 'none';
    }
    const { right, reads } = this.#rule.answer(rows, user, space, mutation);
    this.reads.push([ruleSpace, reads]);
    return typeof right === 'string' ? right : this.#failed(right);
  };

  #failed(failure: RuleFailure): Right {
    this.failure ??= failure;
    return 'none';
  }
}
