/**
 * Splits the text of a calendar file into content lines and components (RFC 5545 §3.1), and
 * remembers the line number where each begins. The library's own parser gives up on the whole file
 * at the first bad line, and real calendars have many of those. So we split the file here, and give
 * the library only single lines.
 */

import { isQuotedPrintable } from './encoding.js';

/**
 * Something that the user who imports the file should know. Line numbers count from 1, as in an
 * editor.
 */
export interface Problem {
  readonly line: number;
  readonly reason: string;
  /**
   * True if the file leaves something open, and we assume the usual meaning. Then nothing is left
   * out.
   */
  readonly isChoice?: true;
}

/**
 * A line after unfolding: its continuation lines are joined to it. `line` is the number of its
 * first line in the file.
 */
export interface ContentLine {
  readonly line: number;
  readonly text: string;
}

/** A part of the file from BEGIN to END, such as an event or a time zone. */
export interface Block {
  readonly name: string;
  readonly line: number;
  /** The block's own lines, without those of the blocks inside it. */
  readonly lines: readonly ContentLine[];
  /** All lines from BEGIN to END, including the blocks inside. */
  readonly whole: readonly ContentLine[];
  readonly calendar: Calendar;
}

/**
 * The values of the properties of one calendar by name, such as METHOD and X-WR-TIMEZONE. A file
 * may have several calendars.
 */
export type Calendar = ReadonlyMap<string, readonly string[]>;

export const propertyOf = (calendar: Calendar, name: string): string =>
  calendar.get(name)?.at(-1) ?? '';

/** Reads a value of the type TEXT that is a name, and so has no line breaks. */
export const unescaped = (text: string): string => text.replace(/\\([\\,;:])/g, '$1');

/** Everything before the value, including the colon. A quoted parameter may contain colons, too. */
export const headOf = (text: string): string => /^(?:[^":]|"[^"]*")*:/.exec(text)?.[0] ?? '';

export const valueOf = (text: string): string => text.slice(headOf(text).length).trim();

/** The name of the property on this line. Undefined if the line does not begin with one. */
export const nameOf = ({ text }: ContentLine): string | undefined =>
  /^[A-Za-z0-9-]+(?=[:;])/.exec(text)?.[0].toUpperCase();

export const NAMELESS = 'This line cannot be read: it does not begin with a name and a colon';

/**
 * Removes blanks between the parameters of a line ("DTSTART; TZID=…"). RFC 5545 §3.1 forbids them,
 * but real files have them. The value after the colon stays as it is.
 */
function tidy(text: string): string {
  const head = /^(?:[^":]|"[^"]*")*/.exec(text)?.[0] ?? '';
  if (head.length === text.length || !/[ \t]/.test(head)) return text;
  const tidied = head.replace(/[ \t]*([;=,])[ \t]*|[ \t]+$|("[^"]*")/g, '$1$2');
  return tidied + text.slice(head.length);
}

const BARE_ZONE =
  /^([^":]{1,200};\s?TZID=)([^";:][^"]{0,200}?)(?=;\s?[\w-]+=|:\s?\d{4}-?\d\d-?\d\d)/i;

/**
 * Puts the name of a zone in quotes. Programs forget them even if the name has a colon or a comma:
 * "DTSTART;TZID=GMT+05:30:20270114T100000". The name ends where the date or another parameter
 * begins.
 */
const withQuotedZone = (text: string): string =>
  text.replace(BARE_ZONE, (_, head: string, name: string) => `${head}"${name.trim()}"`);

/**
 * Splits a line where two files were joined and the first had no last line end. Each file may begin
 * with a byte order mark, and `copy` of Windows ends a joined file with Ctrl-Z.
 */
function unjoined(line: string): readonly string[] {
  const text = line.replace(/^[\uFEFF\u001A]+/, '');
  const ends = /^(END:VCALENDAR)[\s\u001A]*(BEGIN:VCALENDAR\s*)?$/i.exec(text);
  return ends === null ? [text] : [ends[1] ?? '', ends[2] ?? ''];
}

/**
 * Joins folded lines. A line that begins with a space or a tab continues the line before it. In
 * quoted-printable text (RFC 2045 §6.7), a line that ends with "=" continues on the next line,
 * whatever that begins with.
 */
export function unfold(text: string): ContentLine[] {
  const unfolded: Unfolding[] = [];
  text.split(/\r\n|\n|\r/).forEach((part, index) => {
    const last = unfolded.at(-1);
    if (last?.isOpen === true) append(last, part);
    else if (/^[ \t]/.test(part) && last !== undefined) append(last, part.slice(1));
    else {
      for (const each of unjoined(part).filter((one) => one.trim() !== '')) {
        const isQuoted = isQuotedPrintable(each);
        unfolded.push(append({ line: index + 1, text: '', isQuoted, isOpen: false }, each));
      }
    }
  });
  return unfolded;
}

interface Unfolding {
  readonly line: number;
  text: string;
  readonly isQuoted: boolean;
  /** True if the next line continues this one. */
  isOpen: boolean;
}

function append(line: Unfolding, part: string): Unfolding {
  const end = line.isQuoted ? /=[ \t]*$/.exec(part)?.index : undefined;
  line.text += part.slice(0, end);
  line.isOpen = end !== undefined;
  return line;
}

interface OpenBlock {
  name: string;
  line: number;
  lines: ContentLine[];
  whole: ContentLine[];
  calendar: Calendar;
}

/**
 * Only these blocks are read one by one. Blocks inside them, such as alarms and the rules of a time
 * zone, stay in `whole` of the block around them.
 */
const TOP_LEVEL = new Set(['VEVENT', 'VTIMEZONE', 'VTODO', 'VJOURNAL', 'VFREEBUSY']);

class BlockReader {
  readonly blocks: Block[] = [];
  readonly problems: Problem[] = [];
  #top: OpenBlock | undefined;
  /**
   * True after BEGIN:VCALENDAR. Lines before it belong to no calendar, so they are not reported one
   * by one.
   */
  #isInside = false;
  #inner: string[] = [];
  #calendar = new Map<string, string[]>();

  line(content: ContentLine): void {
    const marker = /^(BEGIN|END):\s*([A-Za-z0-9-]+)\s*$/i.exec(content.text);
    const [, kind, name] = marker ?? [];
    if (kind === undefined || name === undefined) this.#content(content);
    else if (kind.toUpperCase() === 'BEGIN') this.#begin(name.toUpperCase(), content);
    else this.#end(name.toUpperCase(), content);
  }

  finish(): void {
    if (this.#top !== undefined) this.#abandon(this.#top, 'the file ends too early');
  }

  #content(content: ContentLine): void {
    if (this.#top === undefined) {
      const name = nameOf(content);
      if (name !== undefined) {
        const values = this.#calendar.get(name) ?? [];
        values.push(valueOf(content.text));
        this.#calendar.set(name, values);
      } else if (this.#isInside) this.#report(content.line, NAMELESS);
      return;
    }
    this.#top.whole.push(content);
    if (this.#inner.length === 0) this.#top.lines.push(content);
  }

  #begin(name: string, content: ContentLine): void {
    if (name === 'VCALENDAR') {
      this.#isInside = true;
      this.#calendar = new Map();
    }
    if (TOP_LEVEL.has(name)) {
      if (this.#top !== undefined) this.#abandon(this.#top, `END:${this.#top.name} is missing`);
      const { line } = content;
      this.#top = { name, line, lines: [], whole: [content], calendar: this.#calendar };
      this.#inner = [];
    } else if (this.#top !== undefined) {
      this.#top.whole.push(content);
      this.#inner.push(name);
    }
  }

  #end(name: string, content: ContentLine): void {
    if (name === 'VCALENDAR') this.#calendar = new Map();
    if (this.#top === undefined) {
      if (TOP_LEVEL.has(name)) this.#report(content.line, `END:${name} has no matching BEGIN`);
      return;
    }
    if (name === 'VCALENDAR') {
      this.#abandon(this.#top, `END:${this.#top.name} is missing`);
      return;
    }
    this.#top.whole.push(content);
    if (name === this.#top.name) this.#close(this.#top);
    else if (this.#inner.at(-1) === name) this.#inner.pop();
    else this.#report(content.line, `END:${name} does not match the last BEGIN`);
  }

  #close(block: OpenBlock): void {
    this.blocks.push(block);
    this.#top = undefined;
    this.#inner = [];
  }

  #abandon(block: OpenBlock, why: string): void {
    this.#report(block.line, `${describe(block.name)} is incomplete: ${why}`);
    this.#top = undefined;
    this.#inner = [];
  }

  #report(line: number, reason: string): void {
    this.problems.push({ line, reason });
  }
}

export const describe = (name: string): string =>
  ({
    VEVENT: 'This event',
    VTIMEZONE: 'This time zone',
    VTODO: 'This task',
    VJOURNAL: 'This journal entry',
    VFREEBUSY: 'This free/busy time',
  })[name] ?? 'This part';

export function readBlocks(text: string): { blocks: Block[]; problems: Problem[] } {
  const reader = new BlockReader();
  for (const { line, text: whole } of unfold(text))
    reader.line({ line, text: tidy(withQuotedZone(whole)) });
  reader.finish();
  return { blocks: reader.blocks, problems: reader.problems };
}
