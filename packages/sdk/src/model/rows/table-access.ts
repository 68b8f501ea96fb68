/** The implementation of `tx.<table>`. Its type for apps is `TableTx` (inference.ts). */
import { OxbowError } from '../../protocol/index.js';
import type { KeyText, Row, Value } from '../../protocol/index.js';
import { copiedUnits, copyValue } from '../values/copy.js';
import { freezeValue } from '../values/freeze.js';
import { keyText } from '../values/key.js';
import { fillsGap, hasFailed, isRepair, notMigrated } from './failed-writes.js';
import { PRIMARY } from './reader.js';
import { Scan } from './scan.js';
import type { ScanIndex } from './scan.js';
import { issuesText, validate } from '../values/schema.js';
import { StoredValues } from './stored-values.js';
import { withStripped } from '../values/stripped.js';
import { TablePart } from './table-part.js';
import { checkIndexed, keyOfRow } from './table-shape.js';
import type { TableShape } from './table-shape.js';
import type { Transaction } from './transaction.js';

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
    const { shape, transaction } = this.#part;
    const row = this.#part.row(keyText(key));
    transaction.noteSeen(shape, row);
    return row;
  }

  has(key: Value): boolean {
    return this.#part.row(keyText(key)) !== undefined;
  }

  put(row: object): void {
    this.#stepToWrite();
    this.#store(row);
  }

  update(key: Value, patch: object): void {
    this.#stepToWrite();
    const text = keyText(key);
    const old = this.#part.row(text);
    const { shape, transaction } = this.#part;
    const { name, key: field } = shape;
    if (old === undefined) {
      throw new OxbowError(
        'row-missing',
        `Cannot update '${name}': there is no row with the key ${String(key)}. Use put(), or check has() first.`,
      );
    }
    const row: Row = { ...old, ...patch };
    if (keyText(row[field]) !== text) throw badRow(name, `an update cannot change its '${field}'`);
    if (hasFailed(shape, old, [transaction.reader]) && !isRepair(shape, old, row)) {
      throw notMigrated(name);
    }
    this.#store(row, old);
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
    const { shape } = this.#part;
    const index = shape.indexes.find((candidate) => candidate.name === name);
    if (index === undefined) {
      throw new OxbowError('bad-query', `Table '${shape.name}' has no index '${name}'.`);
    }
    const { fields, list } = index;
    return new Scan(this.#part, { name, parts: fields.length + (list ? 2 : 1), list });
  }

  #stepToWrite(): void {
    const { shape: { name, writer }, transaction } = this.#part;
    transaction.stepToWrite();
    if (writer === undefined || writer === transaction.call?.update.name) return;
    throw new OxbowError('table-mirrored', `Cannot write to '${name}': a database owns it. Write there.`);
  }

  /** `updated`: the stored row, if the write is an `update`. */
  #store(input: object, updated?: Row): void {
    const { shape, transaction } = this.#part;
    const row = asRow(copyValue(this.#valid(input, updated), transaction.dev), shape.name);
    const units = copiedUnits();
    const key = keyOfRow(shape, row);
    if (!updated) transaction.seenIn(shape.name)?.refuseFailedCopy(shape, row);
    checkIndexed(shape, row, () => this.#part.row(key));
    if (transaction.dev) freezeValue(row);
    this.#part.write(key, row, units);
  }

  /** Returns the schema's output, with the stored values that the schema doesn't know. */
  #valid(input: object, updated: Row | undefined): Value {
    const { shape, transaction } = this.#part;
    const { name, schema } = shape;
    if (schema === undefined) return input;
    const result = validate(schema, input);
    if (result.ok && withStripped(result.value, input) === result.value) return result.value;
    if (!result.ok && transaction.call?.isBehind === true) return input;

    // Only now does a `put` depend on the row that it replaces, and on those that it may copy.
    const old = updated ?? this.#replacedBy(result.ok ? result.value : input);
    const seen = updated ? undefined : transaction.seenIn(name);
    const sources = result.ok
      ? [old, ...seen?.sourcesOf(schema, result.value, input) ?? []] : [old ?? seen?.rows.at(-1)];
    let row = result.ok ? result.value : undefined;
    for (const source of new Set(sources)) {
      if (source === undefined) continue;
      const stored = new StoredValues(schema, source);
      let whole = result.ok ? stored.restore(row, input) : stored.excuse(input);
      // A patch cannot set an unknown field, so it must not erase the stored value either.
      if (updated && whole) whole = stored.restore(whole, { ...updated, ...whole });
      if (whole === row) continue;
      // A `put` that passes the old fields along is an edit, unless it supplies the new ones.
      const readers = seen && source !== old ? seen.readers : [transaction.reader];
      if (hasFailed(shape, source, readers) && !isRepair(shape, source, input)
        && !fillsGap(shape, source, Object(whole))) throw notMigrated(name);
      transaction.hasSparedValues = true;
      row = whole;
    }
    if (result.ok || row !== undefined) return row;
    throw badRow(name, issuesText(result.issues));
  }

  #replacedBy(row: Value): Row | undefined {
    const { shape, transaction } = this.#part;
    let key: KeyText;
    try {
      key = keyOfRow(shape, Object(row));
    } catch {
      // A row without a proper key replaces nothing, and the caller refuses it.
      return undefined;
    }
    const present = this.#part.row(key);
    if (present !== undefined) return present;
    // The mutation may have deleted the row itself.
    transaction.readKey(shape.name, key);
    return transaction.reader.row(shape.name, key);
  }
}

function asRow(value: Value, table: string): Row {
  const plain =
    typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
  if (!plain) throw badRow(table, 'a row is a plain object');
  // reason: a plain object, as just checked.
  return value as Row;
}

const badRow = (table: string, problem: string): OxbowError =>
  new OxbowError('bad-row', `Cannot write to '${table}': ${problem}.`);
