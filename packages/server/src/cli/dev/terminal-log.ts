/** Shows a developer the warnings and errors of the server's log, as text instead of JSON. */
import { createLogger, type Logger } from '../../drivers/process/log.js';
import { printable } from '../../drivers/process/printable.js';

export interface Terminal {
  info(text: string): void;
  warn(text: string): void;
  error(text: string): void;
}

/** These would be repeated at each restart, and concern only production. */
const NEEDLESS = ['insecure', 'open-files-low'];

export const terminalLogger = (terminal: Terminal): Logger => createLogger({
  level: 'warn',
  write(line) {
    // reason: the logger writes one JSON object with these fields.
    const { level, event, ...fields } = JSON.parse(line) as
      { level: 'warn' | 'error'; event: string } & Record<string, unknown>;
    if (NEEDLESS.includes(event)) return;
    const facts = Object.entries(fields).filter(([name]) => name !== 'time')
      .map(([name, value]) => `\n  ${name}: ${textOf(value)}`);
    // Parsing has turned escaped control characters into real ones again.
    terminal[level](printable(event + facts.join('')));
  },
});

function textOf(value: unknown): string {
  const text = typeof value === 'object' && value !== null && 'stack' in value ? value.stack : value;
  return typeof text === 'string' ? text : JSON.stringify(text);
}
