/** A table in Markdown. The cells may contain code in backticks; other text is taken literally. */
export const tableOf = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.map(escaped).join(' | ')} |`).join('\n');

const escaped = (cell: string): string => cell
  .replace(/`[^`]*`|[*<]/g, (found) => (found.length === 1 ? `\\${found}` : found))
  .replaceAll('|', '\\|');
