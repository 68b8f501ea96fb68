/**
 * A value in a JSON file of the operator, with its place. Each way to read it checks the type, and
 * each error names the file, the line and the field.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { parseJson, quotedName, type JsonNode } from './json-syntax.js';
import { readText, unusable, type SettingsFile } from './settings-file.js';

const ISO_TIME = /^(\d{4}-\d\d-\d\d)([T ]\d\d:\d\d(:\d\d(\.\d+)?)? ?(Z|UTC|[+-]\d\d:?\d\d))?$/i;

/** Errors: `config-invalid`. */
export function readJson(path: string, what: string): Setting {
  const file = { path, what };
  return new Setting(file, '', parseJson(file, readText(file)));
}

/** All methods throw `config-invalid`. */
export class Setting {
  readonly #file: SettingsFile;
  /** Such as `revoked[0].at`. Empty for the whole file. */
  readonly #path: string;
  readonly #node: JsonNode;

  constructor(file: SettingsFile, path: string, node: JsonNode) {
    this.#file = file;
    this.#path = path;
    this.#node = node;
  }

  /** Undefined if the file does not have this field. */
  get value(): unknown {
    return this.#node.value;
  }

  /** This setting, or undefined if the file does not have it. */
  get given(): Setting | undefined {
    return this.value === undefined ? undefined : this;
  }

  /** The fields of an object whose names the operator chooses. */
  entries(): readonly (readonly [name: string, setting: Setting])[] {
    return [...this.#fields().keys()].map((name) => [name, this.field(name)]);
  }

  /** One field of an object. A missing field has the line of the object. */
  field(name: string): Setting {
    const node = this.#fields().get(name) ?? { line: this.#node.line, value: undefined };
    return new Setting(this.#file, this.#path === '' ? name : `${this.#path}.${name}`, node);
  }

  /** The fields of an object. Any other field is refused, because it is probably misspelt. */
  fields<Name extends string>(...known: readonly Name[]): Readonly<Record<Name, Setting>> {
    for (const [name, { line }] of this.#fields()) {
      if (known.some((one) => one === name)) continue;
      const why = `${quotedName(name)} in ${this.#name} is unknown (known are ${known.join(', ')}).`;
      throw unusable(this.#file, why, line);
    }
    const entries = known.map((name) => [name, this.field(name)]);
    // reason: it has a field for each of the names.
    return Object.fromEntries(entries) as Record<Name, Setting>;
  }

  list(): readonly Setting[] {
    const { value, children } = this.#node;
    if (children === undefined || !Array.isArray(value)) throw this.#isNot('a list in [ ]');
    return [...children].map(([at, item]) => new Setting(this.#file, `${this.#path}[${at}]`, item));
  }

  text(): string {
    const { value } = this;
    if (typeof value !== 'string' || value === '') throw this.#isNot('a text in double quotes');
    // In "C:\temp" and "CORP\ned", JSON reads the backslash and the next letter as one character.
    if (/[\b\f\n\r\t]/.test(value)) throw this.wrong('has a control character. Write a backslash as \\\\.');
    if (value !== value.trim()) throw this.wrong('begins or ends with a blank. Remove it.');
    return value;
  }

  flag(): boolean {
    if (typeof this.value === 'boolean') return this.value;
    throw this.wrong('is neither true nor false.');
  }

  /**
   * A moment in ms since 1970. A day without a time begins in UTC. `Date.parse` alone would read
   * 01.12.2026 as January, and a time without a zone differently on each node.
   */
  time(): number {
    const text = typeof this.value === 'string' ? this.value : '';
    const ms = Date.parse(text);
    const [, day] = ISO_TIME.exec(text) ?? [];
    // `Date.parse` turns 30 February into a day of March.
    const isIso = day !== undefined && new Date(day).toJSON()?.startsWith(day);
    if (ms >= 0 && (isIso || new Date(ms).toUTCString() === text)) return ms;
    throw this.wrong('must look like 2026-12-01T12:00:00Z: year, month, day, and the time with its zone.');
  }

  /** Runs a check that also serves flags, and adds the place of this setting to its error. */
  checkedBy<T>(check: (value: unknown) => T): T {
    try {
      return check(this.value);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      throw this.wrong(`is wrong. ${error.message}`);
    }
  }

  /** `why` goes on after the name of the setting. It must not quote a value that may be secret. */
  wrong(why: string): OxbowError {
    return unusable(this.#file, `${this.#name} ${why}`, this.#node.line);
  }

  get #name(): string {
    return this.#path === '' ? 'the file' : `\`${this.#path}\``;
  }

  #fields(): ReadonlyMap<string, JsonNode> {
    const { value, children } = this.#node;
    if (children === undefined || Array.isArray(value)) throw this.#isNot('an object in { }');
    return children;
  }

  #isNot(wanted: string): OxbowError {
    return this.wrong(this.value === undefined ? `is missing. Give ${wanted}.` : `is not ${wanted}.`);
  }
}
