/**
 * Reads the text of a commit (entry), but only the parts that a server needs to store its rows. A
 * server that follows the leader stores tens of thousands of commits a second: their text, and the
 * text of each changed row. To parse each commit, check every field and write the same text again
 * would cost more than the leader's decision did.
 *
 * The text was always written by record-codec.ts, with its fields in a fixed order, so the wanted
 * parts can be cut out. A text that does not have this form is decoded in the ordinary way.
 */
import type { AppliedEntry, AppliedRow } from '../data/applied-entry.js';
import { isReplicaId } from '../data/check.js';
import { ledgerLineOf } from './ledger-line.js';
import { MadeEntry } from './made-entry.js';
import { decodeEntry, encodeEntry, encodeRow, OWN_TEXT } from './record-codec.js';
import { TextScan, UNEXPECTED } from './text-scan.js';
import type { CommitEntry } from '../data/update.js';

/**
 * The parts of a commit that a server stores. Errors: `bad-value`, but never for a commit that was
 * encoded before.
 */
export function appliedEntry(entry: CommitEntry): AppliedEntry {
  if (entry instanceof TextEntry || entry instanceof MadeEntry) return entry.applied;
  return scanned(encodeEntry(entry)) ?? applied(entry);
}

/**
 * A commit that is kept as text. To store it, a server reads only a few parts. All other fields are
 * decoded when somebody asks for one of them, which never happens on a server that only follows the
 * leader. Decoding at once would be slow: the garbage collector moves every object that waits to be
 * stored. Errors, here or when a field is read: `bad-message`.
 */
export const entryOfText = (text: string): CommitEntry =>
  text.startsWith(BEGINNING) ? new TextEntry(text) : decodeEntry(text);

/**
 * Reads a commit that a server has stored. It keeps its text, and the rows of a large one are
 * decoded only when somebody reads them: a space is opened for its present rows, and most kept
 * commits are never sent. Errors, here or when `effects` is read: `bad-message`.
 */
export function storedEntry(text: string): CommitEntry {
  const entry = (text.length >= LAZY_CHARS_MIN ? withLazyEffects(text) : undefined) ??
    decodeEntry(text);
  // A text of an older format is written anew.
  if (!text.includes(AFTER_EFFECTS)) return entry;
  return Object.defineProperty(entry, OWN_TEXT, { value: text });
}

function withLazyEffects(text: string): CommitEntry | undefined {
  const from = text.indexOf(EFFECTS) + EFFECTS.length;
  const to = text.indexOf(AFTER_EFFECTS, from);
  // The detail of a rejection is the app's, and may have a field `effects`.
  if (from < EFFECTS.length || to < 0 || text.lastIndexOf('"detail":', from) >= 0) return undefined;
  let entry: CommitEntry;
  try {
    entry = decodeEntry(text.slice(0, from) + text.slice(to));
  } catch {
    // A row has a field `madeAt`, so the cut was inside it. The caller reads the whole text.
    return undefined;
  }
  let effects: CommitEntry['effects'] | undefined;
  const get = (): CommitEntry['effects'] => (effects ??= decodeEntry(text).effects);
  return Object.defineProperty(entry, 'effects', { get, enumerable: true });
}

const LAZY_CHARS_MIN = 2_048;
const EFFECTS = ',"effects":[';
const AFTER_EFFECTS = '],"madeAt":';
const BEGINNING = '{"csn":';
const TIMED = '{"us":';

class TextEntry implements CommitEntry {
  readonly #text: string;
  #applied: AppliedEntry | undefined;
  #whole: CommitEntry | undefined;

  constructor(text: string) {
    this.#text = text;
  }

  get applied(): AppliedEntry {
    this.#applied ??= scanned(this.#text) ?? applied(decodeEntry(this.#text));
    return this.#applied;
  }

  get [OWN_TEXT](): string {
    return this.applied.text;
  }

  get csn(): number {
    return this.applied.csn;
  }

  get at(): number {
    return this.applied.at;
  }

  get timestampUs(): number | undefined {
    return this.applied.timestampUs;
  }

  get lamport(): number {
    return this.applied.lamport;
  }

  get id(): CommitEntry['id'] {
    return this.applied.ledgerLine;
  }

  get user(): string | null {
    return this.applied.ledgerLine.user;
  }

  get outcome(): CommitEntry['outcome'] {
    return this.#decoded().outcome;
  }

  get effects(): CommitEntry['effects'] {
    return this.#decoded().effects;
  }

  get body(): NonNullable<CommitEntry['body']> {
    // reason: a getter cannot leave out a field. Without a body it returns undefined, as a plain
    // entry does.
    return this.#decoded().body as NonNullable<CommitEntry['body']>;
  }

  get madeAt(): number {
    // reason: like `body`.
    return this.#decoded().madeAt as number;
  }

  get parts(): CommitEntry['parts'] {
    return this.#decoded().parts;
  }

  get of(): CommitEntry['of'] {
    return this.#decoded().of;
  }

  #decoded(): CommitEntry {
    this.#whole ??= decodeEntry(this.applied.text);
    return this.#whole;
  }
}

function applied(entry: CommitEntry): AppliedEntry {
  const { csn, at, timestampUs, lamport, effects } = entry;
  const rows = effects.map(({ table, key, row }) =>
    ({ table, key, text: row === null ? null : encodeRow([key, row]) }));
  const ledgerLine = ledgerLineOf(entry);
  return { csn, at, timestampUs, lamport, ledgerLine, rows, text: encodeEntry(entry) };
}

/**
 * Cuts the parts out of the text. Undefined if the text does not have the form that we write, or
 * contains a mistake. Ordinary decoding then finds the mistake.
 */
function scanned(text: string): AppliedEntry | undefined {
  try {
    return scan(new TextScan(text), text);
  } catch (error) {
    if (error === UNEXPECTED) return undefined;
    throw error;
  }
}

function scan(from: TextScan, text: string): AppliedEntry {
  const csn = from.after(BEGINNING).integer();
  const at = from.after(',"at":').integer();
  const replica = from.after(',"id":{"replica":').string();
  const seq = from.after(',"seq":').integer();
  const lamport = from.after('},"lamport":').integer();
  const user = from.after(',"user":').stringOrNull();
  const outcome = from.after(',"outcome":').skip();
  const timestampUs = outcome.startsWith(TIMED)
    ? Number.parseInt(outcome.slice(TIMED.length), 10) : undefined;
  if (!Number.isSafeInteger(timestampUs ?? 0)) throw UNEXPECTED;
  const rows = scanRows(from.after(EFFECTS));
  const madeAt = from.after(',"madeAt":').integer();
  // Only clients use these fields.
  if (from.isAt(',"parts":')) from.after(',"parts":').skip();
  if (from.isAt(',"of":')) from.after(',"of":').skip();
  // The body is not read, because the server does not store its fields on their own.
  if (!from.isAt(',"body":{')) from.after('}').end();
  else if (!text.endsWith('}}')) throw UNEXPECTED;
  if (!isReplicaId(replica) || csn < 1 || seq < 1 || lamport < 1) throw UNEXPECTED;
  const ledgerLine = { replica, seq, user, lamport, madeAt };
  return { csn, at, timestampUs, lamport, ledgerLine, rows, text };
}

function scanRows(from: TextScan): AppliedRow[] {
  const rows: AppliedRow[] = [];
  while (!from.isAt(']')) {
    if (rows.length > 0) from.after(',');
    rows.push(scanRow(from));
  }
  from.after(']');
  return rows;
}

function scanRow(from: TextScan): AppliedRow {
  const table = from.after('{"table":').string();
  from.after(',"key":');
  const keyText = from.skip();
  const key = from.lastString();
  from.after(',"row":');
  if (from.isAt('null}')) {
    from.after('null}');
    return { table, key, text: null };
  }
  const json = from.skip();
  if (from.isAt('}')) {
    from.after('}');
    return { table, key, text: `[${keyText},${json}]` };
  }
  const meta = from.after(',"rowMeta":').skip();
  from.after('}');
  return { table, key, text: `[${keyText},${json},${meta}]` };
}
