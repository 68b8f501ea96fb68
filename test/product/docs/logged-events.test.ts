import { expect, test } from 'vitest';
import { eventRows } from './log-events-page.js';
import { ANY_CODE, loggedIn } from './logged-events.js';

const found = (text: string): string[] =>
  loggedIn('a.ts', text).map(({ level, event }) => `${level} ${event}`);

test('log events are found in conditions, variables, and methods that log for others', () => {
  expect(found("logger.log(isBad ? 'error' : 'warn', 'a', {});")).toEqual(['error a', 'warn a']);
  expect(found("function f() { const event = x ? 'a' : 'b'; log?.('info', event, {}); }")).toEqual(['info a', 'info b']);
  expect(found(`class A {
    run() { this.#once('a'); }
    #once(event) { this.#out.log('warn', event, {}); }
  }`)).toEqual(['warn a']);
  expect(found("new RefusalLog(logger, 'a'); logger.log('warn', error.code, {});")).toEqual(['warn a', `warn ${ANY_CODE}`]);
  expect(found('const a = { log: (level, event, fields) => b.log(level, event, fields) };')).toEqual([]);
});

test.each(['`disk-${level}`', 'EVENTS[level]', 'imported'])('the event %s is refused, because the docs would lack it', (event) => {
  expect(() => found(`logger.log('info', ${event}, {});`)).toThrow('a.ts:1: cannot tell what');
});

test('each log event needs a meaning, and each meaning an event', () => {
  const logged = [{ event: 'a', level: 'info' }];
  expect(eventRows(logged, { a: 'It is so.' })).toEqual([['`a`', 'info', 'It is so.']]);
  expect(() => eventRows(logged, {})).toThrow('Describe these events in test/product/docs/log-events.ts: a');
  expect(() => eventRows([], { a: 'It is so.' })).toThrow('Nothing logs these events of test/product/docs/log-events.ts: a');
});
