/**
 * Returns the text of docs/reference/log-events.md. The events and their levels come from the
 * source of the server, and their meanings from log-events.ts or docs/errors.md.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { errorCodes } from './error-codes.js';
import { logEvents } from './log-events.js';
import { ANY_CODE, loggedIn, type Logged } from './logged-events.js';
import { tableOf } from './table.js';

const source = fileURLToPath(new URL('../../../packages/server/src/', import.meta.url));
const LEVELS = ['debug', 'info', 'warn', 'error'];

export const logEventsPage = (): string => `# Log events

Each line of the [server's log](../operate/monitoring.md#log) has a \`level\`, a \`time\` and an \`event\`. Event names
stay the same in later versions. Most warnings and errors also have a \`message\` that says what went wrong
and how to fix it. If an event is not listed here, it is an [error code](server-errors.md).

${tableOf(['event', 'level', 'meaning'], eventRows(allLogged(), logEvents))}

<!-- Written by \`npm run docs\` from the source and test/product/docs/log-events.ts. Change it there. -->
`;

function allLogged(): Logged[] {
  return readdirSync(source, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts') && !/\.test(-d)?\.ts|\btesting\b/.test(file))
    .flatMap((file) => {
      const text = readFileSync(join(source, file), 'utf8');
      return /\blog(\?\.)?\(|RefusalLog\(/.test(text) ? loggedIn(join(source, file), text) : [];
    });
}

/** Throws if an event has no meaning, or a meaning no event. */
export function eventRows(
  logged: readonly Logged[], meanings: Readonly<Record<string, string>>,
): string[][] {
  const events = [...new Set(logged.map(({ event }) => event))].filter((event) => event !== ANY_CODE);
  const meaningOf = (event: string): string | undefined => meanings[event] ?? meaningOfCode(event);
  mustBeNone('Describe these events in', events.filter((event) => meaningOf(event) === undefined));
  mustBeNone('Nothing logs these events of', Object.keys(meanings).filter((event) => !events.includes(event)));
  return events.sort().map((event) => [
    `\`${event}\``,
    LEVELS.filter((level) => logged.some((one) => one.event === event && one.level === level)).join(', '),
    meaningOf(event) ?? '',
  ]);
}

function meaningOfCode(event: string): string | undefined {
  const row = errorCodes.find(({ code }) => code === event);
  if (row === undefined) return undefined;
  // The links of a row are relative to its own page.
  const fromHere = (link: string): string => posix.relative('reference', link);
  const meaning = row.meaning.replace(/(?<=\]\()[\w./-]+\.md/g, (page) => fromHere(posix.join(posix.dirname(row.link), page)));
  return `${meaning} [How to fix it](${fromHere(row.link)})`;
}

function mustBeNone(what: string, events: readonly string[]): void {
  if (events.length > 0) throw new Error(`${what} test/product/docs/log-events.ts: ${events.join(', ')}`);
}
