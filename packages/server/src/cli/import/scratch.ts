/**
 * Lists of lines that live on disk, so that the memory of an import doesn't grow with its file. A
 * database dump comes table by table, while an import goes space by space, so one kind of list
 * sorts its lines, by an external merge sort.
 */
import { closeSync, openSync, readSync, unlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { StringDecoder } from 'node:string_decoder';
import { v4 as uuid } from 'uuid';
import { errorMessage, invariant, OxbowError } from '@oxbow/sdk/internal';

const CHUNK_BYTES = 64 * 1024;

/** A part of a list, from one `ScratchList.end()` to a later one. */
export type Extent = readonly [from: number, to: number];

export interface SortBounds {
  /** How many characters are sorted in memory. */
  readonly runChars: number;
  /** How many sorted runs are read at once. */
  readonly runsMerged: number;
}

/** Owns the files of its lists. They have no names, so even a killed command leaves none behind. */
export class Scratch {
  readonly #files: number[] = [];

  list(): ScratchList {
    const path = join(tmpdir(), `oxbow-import-${uuid()}`);
    return onDisk(() => {
      const file = openSync(path, 'ax+', 0o600);
      this.#files.push(file);
      unlinkSync(path);
      return new ScratchList(file);
    });
  }

  sorter(bounds: SortBounds = { runChars: 4 * 1024 * 1024, runsMerged: 128 }): Sorter {
    return new Sorter(this.list(), bounds);
  }

  close(): void {
    for (const file of this.#files.splice(0)) closeSync(file);
  }
}

export class ScratchList {
  readonly #file: number;
  #bytes = 0;
  #unwritten = '';

  constructor(file: number) {
    this.#file = file;
  }

  /** The line must not have a lone surrogate, which holds for all that `JSON.stringify` writes. */
  add(line: string): void {
    invariant(!line.includes('\n'), 'a line has no line feed');
    this.#unwritten += `${line}\n`;
    if (this.#unwritten.length >= CHUNK_BYTES) this.end();
  }

  /** Writes the lines so far, and returns the position after them. */
  end(): number {
    const bytes = Buffer.from(this.#unwritten);
    if (bytes.length > 0) onDisk(() => writeFileSync(this.#file, bytes));
    this.#unwritten = '';
    this.#bytes += bytes.length;
    return this.#bytes;
  }

  *lines([from, to]: Extent = [0, this.end()]): Generator<string, undefined> {
    const chunk = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, to - from));
    const decoder = new StringDecoder();
    let begun = '';
    for (let at = from; at < to;) {
      const wanted = Math.min(chunk.length, to - at);
      const read = onDisk(() => readSync(this.#file, chunk, 0, wanted, at));
      invariant(read > 0, 'a list has all that was written to it');
      at += read;
      const lines = decoder.write(chunk.subarray(0, read)).split('\n');
      lines[0] = begun + (lines[0] ?? '');
      begun = lines.pop() ?? '';
      yield* lines;
    }
  }
}

export class Sorter {
  readonly #list: ScratchList;
  readonly #bounds: SortBounds;
  readonly #runs: Extent[] = [];
  #unsorted: string[] = [];
  #chars = 0;

  constructor(list: ScratchList, bounds: SortBounds) {
    this.#list = list;
    this.#bounds = bounds;
  }

  add(line: string): void {
    this.#unsorted.push(line);
    this.#chars += line.length;
    if (this.#chars >= this.#bounds.runChars) this.#endRun();
  }

  /** Returns all lines in the order of JavaScript's `<`. */
  sorted(): Iterable<string> {
    const { runsMerged } = this.#bounds;
    this.#endRun();
    while (this.#runs.length > runsMerged) {
      this.#addRun(this.#merged(this.#runs.splice(0, runsMerged)));
    }
    return this.#merged(this.#runs);
  }

  #endRun(): void {
    this.#addRun(this.#unsorted.toSorted());
    this.#unsorted = [];
    this.#chars = 0;
  }

  #addRun(lines: Iterable<string>): void {
    const from = this.#list.end();
    for (const line of lines) this.#list.add(line);
    this.#runs.push([from, this.#list.end()]);
  }

  *#merged(runs: readonly Extent[]): Generator<string, undefined> {
    if (runs.length === 1) return yield* this.#list.lines(runs[0]);
    const half = runs.length >> 1;
    const others = this.#merged(runs.slice(half));
    let other = others.next().value;
    for (const line of this.#merged(runs.slice(0, half))) {
      for (; other !== undefined && other < line; other = others.next().value) yield other;
      yield line;
    }
    if (other !== undefined) yield other;
    return yield* others;
  }
}

/** The text of a line's number that sorts like the number. */
export const sortable = (number: number): string => String(number).padStart(12, '0');

function onDisk<T>(use: () => T): T {
  try {
    return use();
  } catch (cause) {
    throw new OxbowError('config-invalid', `Cannot use the temporary folder '${tmpdir()}': ${errorMessage(cause)}. ` +
      'Set TMPDIR (TEMP on Windows) to a folder with room for four times the file.', { cause });
  }
}
