/** `--default-spaces` refuses doubtful patterns, but never one that we hand out ourselves. */
import { globSync, readFileSync } from 'node:fs';
import { workspaceRights } from '@oxbow/sdk/workspaces';
import { describe, expect, test } from 'vitest';
import { SITES } from '../../../packages/examples/inspections/src/model/spaces.js';
import { DefaultSpaces } from '../../../packages/server/src/drivers/tokens/default-spaces.js';
import { silentLogger } from '../../../packages/server/src/index.js';

/** A right in an object, as in `'{*': 'ask'`, or in a flag, as in `'home/{sub}=rw'`. */
const RIGHT = /['"`]([^'"`\s$]+)(?:['"]: ['"]|=)(?:r|w|rw|ask)['"`]/gu;

const printed = new Set(globSync(['README.md', 'docs/**/*.md']).flatMap((page) =>
  Array.from(readFileSync(page, 'utf8').matchAll(RIGHT), ([, pattern = '']) => pattern)));

const spacesOf = (rights: object) => new DefaultSpaces(rights, silentLogger).claimsOf('ann', { sub: 'ann' });

describe('--default-spaces', () => {
  test('gives the rights of workspaces to the user of a sign-in provider', () => {
    expect(spacesOf(workspaceRights('{sub}'))).toEqual({ user: 'ann', spaces: workspaceRights('ann') });
  });

  test('accepts every pattern that the manual prints', () => {
    expect([...printed]).toEqual(expect.arrayContaining(['{*', 'home/{sub}', 'org/{org_id}/*']));
    for (const pattern of printed) expect(() => spacesOf({ [pattern]: 'ask' }), pattern).not.toThrow();
  });

  test.each([[SITES, SITES], ['\\{*', '{*'], ['news/\\{a*', 'news/{a*']])('takes %s for a prefix that ends inside a tag', (pattern, prefix) => {
    expect(spacesOf({ [pattern]: 'ask' })).toEqual({ user: 'ann', spaces: { [prefix]: 'ask' } });
  });

  test.each(['home/{sub', 'home/{sub/*', '{site'])('still refuses the unclosed brace in %s', (pattern) => {
    expect(() => spacesOf({ [pattern]: 'rw' })).toThrow('one space for all users');
  });
});
