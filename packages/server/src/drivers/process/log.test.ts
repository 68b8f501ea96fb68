import { expect, test } from 'vitest';
import { OxbowError } from '@oxbow/sdk/internal';
import { createLogger } from './log.js';

test('a log line is one JSON object with level, time, event and fields', () => {
  const lines: string[] = [];
  const logger = createLogger({ level: 'info', write: (line) => lines.push(line) });
  logger.log('debug', 'quiet', {});
  logger.log('warn', 'link-closed', { link: 7, code: 'slow-reader' });
  expect(lines).toHaveLength(1);
  expect(JSON.parse(lines[0] ?? '')).toMatchObject({
    level: 'warn', event: 'link-closed', link: 7, code: 'slow-reader',
    time: expect.stringMatching(/^\d{4}-/) as string,
  });
});

test('secrets that the server logs by mistake do not appear in the log', () => {
  const lines: string[] = [];
  const logger = createLogger({ level: 'info', write: (line) => lines.push(line) });
  logger.log('info', 'hello', { token: 'abc123', hello: { token: 'abc123', secret: 'abc123' } });
  expect(lines.join()).not.toContain('abc123');
});

test('an error is logged with its code, message and cause', () => {
  const lines: string[] = [];
  const logger = createLogger({ level: 'info', write: (line) => lines.push(line) });
  const error = new OxbowError('log-failed', 'The log failed.', { cause: new Error('EIO') });
  logger.log('error', 'node-failed', { error });
  expect(lines.join()).toContain('log-failed');
  expect(lines.join()).toContain('EIO');
});
