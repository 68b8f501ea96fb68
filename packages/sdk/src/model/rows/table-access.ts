/** The implementation of `tx.<table>`. Its type for apps is `TableTx` (inference.ts). */
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import type { KeyText, Row, Value } from '../../protocol/index.js';
import { copiedUnits, copyValue } from '../values/copy.js';
import { keyText } from '../values/key.js';
import { KeyInUse } from '../values/rejection.js';
import { mustBeSettled, mustDropNothing } from './faithful-write.js';
import { changesIn } from './patch.js';
import { PRIMARY } from './reader.js';
import { Scan, type ScanIndex } from './scan.js';
import { sameValue } from '../values/same.js';
import { issuesText, validate, type Issue } from '../values/schema.js';
import { rowToStore, Sources, type Edit } from './stored-values.js';
import { hasFields, withStripped, type Fields } from '../values/stripped.js';
import { workingCopy } from '../values/working-copy.js';
import { TablePart } from './table-part.js';
import { checkIndexed, keyOfRow, type TableShape } from './table-shape.js';
import type { Transaction, Write } from './transaction.js';

/** The options of `put`. */
export interface PutOptions {
  /**
   * Lets the last write win. By default, the server rejects the update with `changed-meanwhile` if
   * it would replace a row that another device has written since its author saw it.
   */
  readonly overwrite?: boolean | undefined;
}

const BY_KEY: ScanIndex = { name: PRIMARY, parts: 1 };

export class TableAccess {
  readonly #part: TablePart;

  constructor(transaction: Transaction, shape: TableShape) {
    this.#part = new TablePart(transaction, shape);
  }

  static shapeOf(table: TableAccess): TableShape {
    return table.#part.shape;
  }

  get(key: Value): Row | undefined {
    const text = keyText(key);
    const row = this.#part.row(text);
    if (row !== undefined) return this.#part.handOut(text, row);
    this.#part.transaction.putWatch?.noteRead(this.#part.shape.name, text);
    return undefined;
  }

  has(key: Value): boolean {
    return this.#part.row(keyText(key)) !== undefined;
  }

  put(row: object, options?: PutOptions): void {
    if (options !== undefined) mustKnowOptions('put', options, { overwrite: true });
    this.#stepToWrite();
    const write = this.#store(row);
    const { transaction } = this.#part;
    if (options?.overwrite === true || transaction.putWatch?.notePut(write) !== true) return;
    const unseen = transaction.call?.unseenFields?.(
      transaction.space, write, () => this.#part.rowBefore(write.key));
    if (unseen !== undefined) this.#store(workingCopy(patched(write.row, unseen)));
  }

  insert(row: object): void {
    this.#stepToWrite();
    this.#store(row, undefined, true);
  }

  update(key: Value, given: object): void {
    this.#stepToWrite();
    const text = keyText(key);
    const old = this.#part.row(text);
    const { name, key: field, schema } = this.#part.shape;
    if (old === undefined) {
      throw new OxbowError(
        'row-missing',
        explain(() => `Cannot update '${name}': there is no row with the key ${String(key)}. Use put(), or check has() first.`),
      );
    }
    this.#part.mustBeMigrated(text, old);
    const patch = changesIn(given, name);
    // A schema may write into its input. Freezing the row would also stop that, but V8 needs three
    // times as long to turn frozen arrays into JSON, and the row's commit may not be saved yet.
    const row = patched(schema ? workingCopy(old) : old, patch);
    if (keyText(row[field]) !== text) {
      throw new OxbowError('bad-row', explain(() => `Cannot write to '${name}': an update cannot change its '${field}'.`));
    }
    this.#part.transaction.noteUpdate(this.#store(row, { old, patch }), patch);
  }

  delete(key: Value): void {
    this.#stepToWrite();
    this.#part.write(keyText(key), null, 1);
  }

  all(): Row[] {
    return this.scan().all();
  }

  scan(): Scan {
    return new Scan(this.#part, BY_KEY);
  }

  index(name: string): Scan {
    const scan = TableAccess.asStored(this, name);
    this.#part.mustHaveNoFailedRow();
    return scan;
  }

  /** Like `index`, but a row whose step has failed stops only a scan that returns it. */
  static asStored(table: TableAccess, name: string): Scan {
    const { shape } = table.#part;
    const index = shape.indexes.find((candidate) => candidate.name === name);
    if (index === undefined) {
      throw new OxbowError('bad-query', explain(() => `Table '${shape.name}' has no index '${name}'.`));
    }
    const { fields, list, caseless } = index;
    return new Scan(table.#part, { name, parts: fields.length + (list ? 2 : 1), list, caseless });
  }

  #stepToWrite(): void {
    const { shape: { name, writer }, transaction } = this.#part;
    transaction.stepToWrite();
    if (writer === undefined || writer === transaction.call?.update.name) return;
    throw new OxbowError('table-mirrored', explain(() => `Cannot write to '${name}': a database owns it. Write there.`));
  }

  #store(input: object, edit?: Edit, mustBeNew?: boolean): Write {
    const { shape, transaction } = this.#part;
    const row = asRow(copyValue(this.#valid(input, edit), transaction.call?.dev), shape.name);
    const units = copiedUnits();
    const key = keyOfRow(shape, row);
    if (mustBeNew && this.#part.row(key)) throw new KeyInUse(shape.name);
    checkIndexed(shape, row, () => this.#part.row(key));
    if (mustBeNew) transaction.noteInsert(shape.name, key);
    return this.#part.write(key, row, units);
  }

  /** Returns the schema's output, except that stored values which the write passes along stay. */
  #valid(input: Value, edit: Edit | undefined): Value {
    const { shape, transaction } = this.#part;
    const { name, schema } = shape;
    if (schema === undefined) return input;
    const result = validate(schema, input);
    const output = result.ok ? Object(result.value) : undefined;
    if (result.ok && keepsAll(output, Object(input), edit)) {
      mustBeSettled(schema, { table: name, input, row: result.value });
      return result.value;
    }
    const isBehind = transaction.call?.isBehind === true;
    if (!result.ok && isBehind) return input;

    // A `put` may pass along values of the row that it replaces, and of those that it has read.
    const old = edit?.old ?? this.#replacedBy(output ?? input);
    const sources = new Sources(schema, old, edit ? undefined : transaction.rowsSeenIn(shape));
    const row = hasFields(input) ? rowToStore(sources, { input, output, edit }) : output;
    if (old && sources.hasUsedOld) this.#part.mustBeMigrated(keyOfRow(shape, old), old);
    if (row === undefined) throw badRow(name, result.ok ? UNCLEAR : refusal(result.issues, edit));
    const write = { table: name, input, row };
    // The server's newer schema may know the field.
    if (!isBehind) mustDropNothing(write, (path, value) => this.#wasStored(sources, path, value));
    mustBeSettled(schema, write);
    return row;
  }

  /**
   * True for a value of this table that the write passes along, and for one that another table has
   * stored without knowing it either.
   */
  #wasStored(sources: Sources, path: readonly string[], value: Value): boolean {
    if (sources.timesOf(path, value) > 0) return true;
    return [...this.#part.transaction.seenRows].some(([{ schema }, seen]) =>
      schema !== undefined && new Sources(schema, undefined, seen).of(path, value) !== undefined);
  }

  #replacedBy(row: Value): Row | undefined {
    let key: KeyText;
    try {
      key = keyOfRow(this.#part.shape, Object(row));
    } catch {
      // A row without a proper key replaces nothing, and the caller refuses it.
      return undefined;
    }
    // The mutation may have deleted the row itself.
    return this.#part.row(key) ?? this.#part.rowBefore(key);
  }
}

function patched(old: Row | null, patch: Fields): Fields {
  const row: Fields = { ...old, ...patch };
  for (const named in patch) if (row[named] === undefined) Reflect.deleteProperty(row, named);
  return row;
}

const UNCLEAR = [
  'the stored row does not fit the schema',
  explain(', which would change fields that you did not touch. Use put()'),
].join('');

/** Adds the cure if the schema has refused a field that the patch leaves alone. */
function refusal(issues: readonly Issue[], edit: Edit | undefined): string {
  const cure = explain(() => {
    const field = edit && issues
      .find(({ path }) => path !== '' && !(path.replace(/\..*/su, '') in edit.patch))?.path;
    return field === undefined ? ''
      : `. The patch leaves '${field}' as it is stored, so set it too, or let the schema accept it`;
  });
  // In a page for production, the cure is undefined, which `join` leaves out.
  return [issuesText(issues), cure].join('');
}

/** True if the schema has stripped nothing, and changed no field that a patch leaves out. */
function keepsAll(output: Row, input: Row, edit: Edit | undefined): boolean {
  for (const name in edit?.old) {
    if (!sameValue(output[name], input[name]) && !(name in edit.patch)) return false;
  }
  return withStripped(output, input) === output;
}

function asRow(value: Value, table: string): Row {
  const plain =
    typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
  if (!plain) throw new OxbowError('bad-row', explain(() => `Cannot write to '${table}': a row is a plain object.`));
  // reason: a plain object, as just checked.
  return value as Row;
}

const badRow = (table: string, problem: string): OxbowError =>
  new OxbowError('bad-row', `Cannot write to '${table}': ${problem}.`);
