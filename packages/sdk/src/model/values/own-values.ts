/**
 * A schema may refuse a value that it has produced itself: Zod doesn't check a default, `trim` runs
 * after `min`, and a transform changes the type. Ignoring the complaint would skip the schema's
 * other rules, so it is given an input from which it may produce that value again. The value is
 * valid only if the schema then does, so a wrong input can refuse a write, but never admit one.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { isDate, isMap } from '../../protocol/data/any-realm.js';
import type { Row, Value } from '../../protocol/index.js';
import { sameValue } from './same.js';
import { resultOf, type AnySchema } from './schema.js';
import { hasFields, type Fields } from './stripped.js';

export type Path = readonly PropertyKey[];

interface Trial {
  readonly path: Path;
  readonly inputs: readonly Value[];
  /** The position of the present input. After the last one, the surrounding value is tried. */
  at: number;
}

export class OwnValues {
  /** The trials that need another input. */
  readonly failed = new Set<Trial>();
  readonly #row: Row;
  readonly #trials = new Map<string, Trial>();

  constructor(row: Row) {
    this.#row = row;
  }

  has(path: Path): boolean {
    return this.#trials.has(JSON.stringify(path));
  }

  fail(path: Path, issue?: Fields): void {
    const name = JSON.stringify(path);
    const trial = this.#trials.get(name)
      ?? { path, inputs: [undefined, ...textsOf(valueAt(this.#row, path), issue)], at: -1 };
    this.#trials.set(name, trial);
    this.failed.add(trial);
  }

  /** Runs the schema on `copy` with the present inputs, and fails those that give another value. */
  run(schema: AnySchema, copy: Value): StandardSchemaV1.Result<unknown> {
    const trials = [...this.#trials.values()];
    this.failed.clear();
    for (const { path, inputs, at } of trials) {
      if (at < inputs.length) setAt(copy, path, inputs[at]);
    }
    try {
      const result = resultOf(schema, copy);
      if (result.issues) return result;
      for (const { path } of trials) {
        if (!sameValue(valueAt(result.value, path), valueAt(this.#row, path))) this.fail(path);
      }
      if (this.failed.size === 0) return result;
    } catch (error) {
      if (trials.length === 0) throw error;
      // The app's `preprocess` may throw at an input that only we have given it.
      for (const { path } of trials) this.fail(path);
    }
    return { issues: [] };
  }

  /** Gives each failed trial its next input. Returns false if none is left. */
  next(): boolean {
    for (const trial of this.failed) {
      if (trial.path.length === 0) return false;
      if (++trial.at >= trial.inputs.length) this.fail(trial.path.slice(0, -1));
    }
    return true;
  }
}

/** The value as a form would have sent it. Zod and Valibot name the length that a string lacks. */
function textsOf(value: Value, { minimum, requirement }: Fields = {}): readonly string[] {
  if (typeof value === 'string') return [value.padEnd(Number(minimum ?? requirement))];
  if (typeof value === 'number' || typeof value === 'boolean') return [String(value)];
  if (value === null) return [''];
  const time = typeof value === 'object' && isDate(value) ? value.toJSON() : null;
  return time ? [time, time.slice(0, 'YYYY-MM-DD'.length)] : [];
}

export const valueAt = (value: Value, path: Path): Value => path.reduce<Value>(partOf, value);

function partOf(outer: Value, key: PropertyKey): Value {
  if (hasFields(outer) || Array.isArray(outer)) return Reflect.get(outer, key);
  return typeof outer === 'object' && outer !== null && isMap(outer) ? outer.get(key) : undefined;
}

function setAt(row: Value, path: Path, value: Value): void {
  const parent = parentOf(row, path);
  const key = path.at(-1) ?? '';
  if (isMap(parent)) parent.set(key, value);
  else Reflect.set(parent, key, value);
}

/** Returns an unrelated object if the path leads nowhere. */
export const parentOf = (row: Value, path: Path): object => Object(valueAt(row, path.slice(0, -1)));
