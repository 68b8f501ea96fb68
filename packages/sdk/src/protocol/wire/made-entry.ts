/**
 * A commit (entry) on the server that makes it. The server needs its text at once and several
 * times: for the log, for the author (who has the update itself already), and to store the rows.
 * The texts of other objects are remembered in a WeakMap, but ten thousand new commits a second
 * would slow that down. So this object keeps its own text.
 */
import type { AppliedEntry, AppliedRow } from '../data/applied-entry.js';
import { invariant, OxbowError } from '../data/error.js';
import * as limits from '../data/limits.js';
import { withheld } from '../data/withheld.js';
import { bareText, encodeRow, OWN_BARE, OWN_TEXT, withBody } from './record-codec.js';
import type { CommitEntry, Effect, KeyText, UpdateBody } from '../data/update.js';

export interface Decided extends CommitEntry {
  readonly body: UpdateBody;
}

/**
 * A new commit with its own text. Reading the text throws `bad-value` or `message-too-large`, as
 * `encodeEntry` does.
 */
export class MadeEntry implements CommitEntry {
  readonly csn: number;
  readonly at: number;
  readonly timestampUs: number | undefined;
  readonly id: CommitEntry['id'];
  readonly lamport: number;
  readonly user: string | null;
  readonly outcome: CommitEntry['outcome'];
  readonly effects: readonly Effect[];
  readonly body: UpdateBody;
  readonly parts: CommitEntry['parts'];
  readonly of: CommitEntry['of'];
  #text: string | undefined;
  /** The length of the text without the update itself (the body) and the closing brace. */
  #bareChars = 0;
  #withoutArgs: MadeEntry | undefined;

  constructor(decided: Decided, body = decided.body) {
    const { csn, at, id, lamport, user, outcome, effects, parts, of } = decided;
    this.csn = csn;
    this.at = at;
    this.timestampUs = decided.timestampUs;
    this.id = id;
    this.lamport = lamport;
    this.user = user;
    this.outcome = outcome;
    this.effects = effects;
    this.body = body;
    this.parts = parts;
    this.of = of;
  }

  get [OWN_TEXT](): string {
    this.#text ??= this.#encoded();
    return this.#text;
  }

  get [OWN_BARE](): CommitEntry {
    return new BareEntry(this, this.#bareText);
  }

  /** The commit for other users than its author. They share it, and its rows are encoded once. */
  get withoutArgs(): MadeEntry {
    return (this.#withoutArgs ??= this.#withBody(withheld(this.body)));
  }

  #withBody(body: UpdateBody): MadeEntry {
    if (body === this.body) return this;
    const copy = new MadeEntry(this, body);
    copy.#text = flat(withBody(body, this.#bareText));
    copy.#bareChars = this.#bareChars;
    return copy;
  }

  get #bareText(): string {
    return `${this[OWN_TEXT].slice(0, this.#bareChars)}}`;
  }

  get applied(): AppliedEntry {
    const { csn, at, timestampUs, lamport, id: { replica, seq }, user, body, effects } = this;
    const ledgerLine = { replica, seq, user, lamport, madeAt: body.at };
    const rows = effects.map((effect) => new ChangedRow(effect));
    return { csn, at, timestampUs, lamport, ledgerLine, rows, text: this[OWN_TEXT] };
  }

  #encoded(): string {
    const bare = bareText(this, this.body.at);
    this.#bareChars = bare.length - 1;
    const text = flat(withBody(this.body, bare));
    if (text.length <= limits.entryCharsMax) return text;
    throw new OxbowError(
      'message-too-large',
      `Cannot send ${text.length} chars: at most ${limits.entryCharsMax} are allowed. ` +
        'Write less at once.',
    );
  }
}

class BareEntry implements CommitEntry {
  readonly csn: number;
  readonly at: number;
  readonly timestampUs: number | undefined;
  readonly id: CommitEntry['id'];
  readonly lamport: number;
  readonly user: string | null;
  readonly outcome: CommitEntry['outcome'];
  readonly effects: readonly Effect[];
  readonly madeAt: number;
  readonly parts: CommitEntry['parts'];
  readonly of: CommitEntry['of'];
  readonly #text: string;

  constructor(made: MadeEntry, text: string) {
    const { csn, at, id, lamport, user, outcome, effects, body, parts, of } = made;
    this.csn = csn;
    this.at = at;
    this.timestampUs = made.timestampUs;
    this.id = id;
    this.lamport = lamport;
    this.user = user;
    this.outcome = outcome;
    this.effects = effects;
    this.madeAt = body.at;
    this.parts = parts;
    this.of = of;
    this.#text = text;
  }

  get [OWN_TEXT](): string {
    return this.#text;
  }
}

/**
 * A changed row whose text is made only when it is read. Many rows change again before the server
 * stores them.
 */
class ChangedRow implements AppliedRow {
  readonly #effect: Effect;

  constructor(effect: Effect) {
    this.#effect = effect;
  }

  get table(): string {
    return this.#effect.table;
  }

  get key(): KeyText {
    return this.#effect.key;
  }

  get text(): string | null {
    const { key, row } = this.#effect;
    return row === null ? null : encodeRow([key, row]);
  }
}

/**
 * Makes V8 store the text in one piece. V8 keeps a concatenated text as a tree of its parts until a
 * char is read. This text waits for the disk, and dozens of parts would survive garbage collections
 * in the meantime.
 */
function flat(text: string): string {
  invariant(text.charCodeAt(0) === OPENING_BRACE, 'an entry is an object');
  return text;
}

const OPENING_BRACE = 0x7b;
