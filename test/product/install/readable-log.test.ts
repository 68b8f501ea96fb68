import { expect, test } from 'vitest';
import { createLogger } from '@oxbow/server';
import { readable } from '../../../scripts/readable-log.mjs';

function shown(event: string, fields: Record<string, unknown>): string {
  let line = '';
  createLogger({ level: 'warn', write: (text) => (line = text) }).log('warn', event, fields);
  return readable(line.trimEnd());
}

test('the demos show a warning as a line of text, with an error by its message', () => {
  expect(shown('watchdog-failed', { error: new Error('no thread'), message: 'Restart the server.' }))
    .toBe('warn: watchdog-failed (error no thread). Restart the server.');
  expect(readable('Starting the server …')).toBe('Starting the server …');
});

test('a warning without a message gets its meaning from the manual', () => {
  expect(shown('peer-cut', { peer: 'b' })).toMatch(/^warn: peer-cut \(peer b\)\. The link to the node .* has ended\./);
  expect(shown('admin-disabled', {})).toMatch(/no admin token\.$/);
});

test('the text of a user can neither control the terminal nor begin a line', () => {
  expect(shown('update-failed', { message: 'a\u001b[2J\nb' })).toBe('warn: update-failed. a\\u001b[2J\\u000ab');
});
