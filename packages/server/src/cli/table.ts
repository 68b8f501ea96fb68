/**
 * Prints a table for a terminal. Each column is as wide as its widest cell, and numbers are aligned
 * to the right.
 */
import { printable } from '../drivers/process/printable.js';

export function table(heads: readonly string[], cells: readonly (readonly string[])[]): string {
  const rows = cells.map((row) => row.map((cell) => printable(cell).replaceAll('\n', '\\n')));
  const widths = heads.map((head, i) =>
    rows.reduce((width, row) => Math.max(width, row[i]?.length ?? 0), head.length));
  const isFigure = heads.map((_, i) =>
    rows.every((row) => /^(-|-?\d+(\.\d+)?)$/.test(row[i] ?? '-')));
  // A last column of text needs no padding, however long one of its cells is.
  if (isFigure.at(-1) === false) widths.pop();
  const line = (row: readonly string[]): string =>
    row.map((cell, i) => pad(cell, widths[i] ?? 0, isFigure[i] === true)).join('  ').trimEnd();
  return [line(heads), ...rows.map(line)].join('\n');
}

const pad = (text: string, width: number, isRight: boolean): string =>
  isRight ? text.padStart(width) : text.padEnd(width);
