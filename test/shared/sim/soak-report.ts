/**
 * What a soak test has found: how many seeds each world ran, and the failures by symptom. The file
 * is rewritten after each seed, so it is up to date even if the process is killed. The nightly job
 * keeps it, and scripts/release.mjs reads it.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { SoakedSeed } from './soak.js';

export interface SoakHeading {
  readonly command: string;
  readonly commit: string;
  readonly node: string;
  readonly firstSeed: number;
  /** False if flags have chosen one world or scene. */
  readonly hasAllWorlds: boolean;
}

interface Failure {
  readonly replay: string;
  readonly violation: string;
}

const VIOLATION_CHARS_MAX = 2_000;

export class SoakReport {
  readonly #file: string;
  readonly #heading: SoakHeading;
  readonly #seedsByWorld: Map<string, number>;
  readonly #failuresBySymptom = new Map<string, Failure[]>();
  seeds = 0;
  failed = 0;

  constructor(file: string, heading: SoakHeading, worlds: readonly string[]) {
    this.#file = file;
    this.#heading = heading;
    this.#seedsByWorld = new Map(worlds.map((world) => [world, 0]));
    mkdirSync(dirname(file), { recursive: true });
    this.#write();
  }

  add({ world, violation }: SoakedSeed, replay: string): void {
    this.seeds++;
    this.#seedsByWorld.set(world, (this.#seedsByWorld.get(world) ?? 0) + 1);
    if (violation !== undefined) {
      this.failed++;
      const symptom = symptomOf(violation);
      const failures = this.#failuresBySymptom.get(symptom) ?? [];
      failures.push({ replay, violation: violation.slice(0, VIOLATION_CHARS_MAX) });
      this.#failuresBySymptom.set(symptom, failures);
    }
    this.#write();
  }

  get summary(): string {
    const counts = [...this.#seedsByWorld].map(([world, count]) => `${count} ${world}`);
    const groups = this.#groups.flatMap(([symptom, failures]) =>
      [`${failures.length} × ${symptom}`, ...failures.map(({ replay }) => `  ${replay}`)]);
    const verdict = `${this.seeds - this.failed} seeds hold, ${this.failed} fail`;
    return [`seeds: ${counts.join(', ')}`, ...groups, verdict].join('\n');
  }

  /** The most frequent symptom comes first. */
  get #groups(): [string, Failure[]][] {
    return [...this.#failuresBySymptom].toSorted(([, a], [, b]) => b.length - a.length);
  }

  #write(): void {
    const report = {
      ...this.#heading,
      seeds: this.seeds,
      failed: this.failed,
      failuresBySymptom: Object.fromEntries(this.#groups),
      seedsByWorld: Object.fromEntries(this.#seedsByWorld),
    };
    writeFileSync(`${this.#file}.new`, `${JSON.stringify(report, undefined, 2)}\n`);
    renameSync(`${this.#file}.new`, this.#file);
  }
}

/** The broken promise, or the start of an error's message, without what differs between seeds. */
export function symptomOf(violation: string): string {
  const [firstLine = ''] = violation.split('\n');
  const parts = firstLine.split(': ');
  // An error has its class first, and may wrap a promise: "Error: A subscriber threw: promise: …".
  const isError = /^\w*Error\b/.test(firstLine);
  return parts.slice(0, isError ? 3 : 1).join(': ').replaceAll(/\d+/g, 'N').slice(0, 200);
}

/** The commit of this clone, followed by `-dirty` if there are uncommitted changes. */
export function presentCommit(): string {
  const git = (...args: string[]): string => execFileSync('git', args, { encoding: 'utf8' }).trim();
  return git('rev-parse', 'HEAD') + (git('status', '--porcelain') === '' ? '' : '-dirty');
}
