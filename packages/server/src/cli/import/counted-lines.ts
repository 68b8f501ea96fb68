/**
 * Marks the ends of an export, so that an import notices lost lines. The first line gets `first`,
 * and the last one gets `lines`. A line of its own would break the programs that expect a row on
 * each line, and a number on each line would make two exports hard to compare.
 */

/** The chunks may end anywhere within a line. */
export async function* withCount(chunks: AsyncIterable<string>): AsyncGenerator<string> {
  let count = 0;
  /** The newest whole line, which may turn out to be the last. */
  let held: string | undefined;
  let begun = '';
  for await (const chunk of chunks) {
    const parts = chunk.split('\n');
    const rest = parts.pop() ?? '';
    let ready = '';
    for (const part of parts) {
      if (held !== undefined) ready += `${held}\n`;
      count += 1;
      held = count === 1 ? withField(begun + part, '"first":true') : begun + part;
      begun = '';
    }
    begun += rest;
    if (ready !== '') yield ready;
  }
  if (held !== undefined) yield `${withField(held, `"lines":${count}`)}\n`;
  if (begun !== '') yield begun;
}

const withField = (line: string, field: string): string => `${line.slice(0, -1)},${field}}`;
