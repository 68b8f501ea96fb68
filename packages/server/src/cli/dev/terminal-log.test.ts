import { expect, test } from 'vitest';
import { terminalLogger } from './terminal-log.js';

test('the text of a user cannot control the terminal', () => {
  const shown: string[] = [];
  const show = (text: string) => void shown.push(text);
  terminalLogger({ info: show, warn: show, error: show }).log('warn', 'update-failed', { message: 'a\u001b[2Jb\u009bc' });
  expect(shown).toEqual([expect.stringMatching(/^update-failed\n {2}message: a.+\[2Jb.+c$/)]);
  expect(shown.join().replace('\n', '')).not.toMatch(/\p{Cc}/u);
});
