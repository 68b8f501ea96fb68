/** Finds the rules that the demo shows in app.ts, and the part of `book` that decided. */
import type { FinalOutcome } from '@oxbow/sdk';

/** The parts that decide about a booking, in the order of the source. */
const PARTS = ['check', 'apply', 'alternatives', 'merge'] as const;
export type Part = (typeof PARTS)[number];

export interface PartSource {
  /** The number of its first line in the file. */
  readonly line: number;
  /** What follows the name of the part and its colon. */
  readonly code: string;
}

/** Throws if the mutation has lost the part, so that the demo never shows half of a rule. */
function partOf(source: string, mutation: string, part: string): PartSource {
  const lines = source.split(/\r?\n/);
  const start = lines.findIndex((line) => new RegExp(`^ +${mutation}: \\w*[mM]utation`).test(line));
  const indent = `${/^ */.exec(lines[start] ?? '')?.[0] ?? ''}  `;
  const end = lines.indexOf(`${indent.slice(2)}}),`, start);
  const head = `${indent}${part}:`;
  const first = lines.findIndex((line, n) => n > start && n < end && line.startsWith(head));
  if (start < 0 || first < 0) throw new Error(`The mutation ${mutation} in app.ts has no ${part}.`);
  const next = lines.findIndex((line, n) =>
    n > first && !line.startsWith(`${indent} `) && !line.startsWith(`${indent}}`));
  const code = lines.slice(first, next).map((line) => line.slice(indent.length)).join('\n');
  return { line: first + 1, code: code.slice(part.length + 1) };
}

export const partsOfBook = (source: string): readonly (PartSource & { readonly part: Part })[] =>
  PARTS.map((part) => ({ part, ...partOf(source, 'book', part) }));

export const agendaRuleOf = (source: string): PartSource => partOf(source, 'writeAgenda', 'allow');

export function partThatDecided({ kind }: Pick<FinalOutcome, 'kind'>): Part {
  if (kind === 'applied') return 'check';
  return kind === 'alternative' ? 'alternatives' : 'merge';
}
