/**
 * Cuts the bytes of a file into lines, in bounded memory. The file may have passed through an
 * editor or a shell: Notepad adds a byte order mark and CRLF, and `>` in Windows PowerShell writes
 * UTF-16.
 */
import { limits, OxbowError } from '@oxbow/sdk/internal';
import type { NumberedLine } from '../../group/tasks/import-task.js';
import { badLine } from '../../space/import/bad-line.js';

/** An escape takes six characters for one. */
export const LINE_CHARS_MAX = 6 * limits.rowCharsMax + 1024 * 1024;

/** How gzip, zip, zstd, bzip2 and xz begin. */
const PACKED = ['\x1f\x8b', 'PK\x03\x04', '\x28\xb5\x2f\xfd', 'BZh', '\xfd7zXZ'];

/** Leaves out empty lines, and blanks around the others. Errors: `import-invalid`. */
export async function* textLines(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<NumberedLine> {
  let [number, rest] = [1, ''];
  for await (const text of textsOf(chunks, () => number)) {
    // A CR at the end may be half of a CRLF.
    const lines = ((rest.endsWith('\r') ? '\r' : '') + text).split(/\r\n|\n|\r(?!$)/);
    lines[0] = (rest.endsWith('\r') ? rest.slice(0, -1) : rest) + (lines[0] ?? '');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      if (line.trim() !== '') yield [number, line.trim()];
      number += 1;
    }
    if (rest.length > LINE_CHARS_MAX) throw badLine(number, 'is longer than any row. Each row needs a line of its own.');
  }
  if (rest.trim() !== '') yield [number, rest.trim()];
}

async function* textsOf(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>, line: () => number,
): AsyncGenerator<string> {
  let decoder: ReturnType<typeof decoderFor> | undefined;
  let start = Buffer.alloc(0);
  const decode = (bytes: Uint8Array, stream: boolean): string => {
    decoder ??= decoderFor(start);
    try {
      return decoder.decode(bytes, { stream });
    } catch (cause) {
      const what = stream
        ? `In or after line ${line()}, the file is not UTF-8. Use it as it was exported, or save it as UTF-8.`
        : 'The file ends within a character. It is cut off: copy or export it again.';
      throw new OxbowError('import-invalid', what, { cause });
    }
  };
  for await (const chunk of chunks) {
    if (decoder !== undefined) yield decode(chunk, true);
    else if ((start = Buffer.concat([start, chunk])).length >= 8) yield decode(start, true);
  }
  if (decoder === undefined) yield decode(start, true);
  yield decode(new Uint8Array(), false);
}

/** Every export begins with an ASCII character, so UTF-16 shows even without its mark. */
function decoderFor(start: Buffer) {
  const text = start.toString('latin1', 0, 8);
  if (PACKED.some((mark) => text.startsWith(mark))) {
    throw new OxbowError('import-invalid', 'The file is compressed. Unpack it first.');
  }
  const isLittle = text.startsWith('\xff\xfe') || start[1] === 0;
  const isBig = text.startsWith('\xfe\xff') || start[0] === 0;
  if (isLittle || isBig) return new TextDecoder(isBig ? 'utf-16be' : 'utf-16le', { fatal: true });
  return new TextDecoder('utf-8', { fatal: true });
}
