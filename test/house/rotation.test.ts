import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { pickPart } from '../pick-part.js';
import { ALTERNATING_FILES, AREAS, filesIn, partOf, ROTATING_FILES } from '../rotation.js';

const ALL = [...ROTATING_FILES, ...ALTERNATING_FILES];

test('a rotating file is in one of the eight parts, and an alternating one in four', () => {
  const inParts = [1, 2, 3, 4, 5, 6, 7, 8].flatMap((index) => filesIn({ index, count: 8, areas: [] }));
  const turns = (files: readonly string[]) => new Set(files.map((file) => inParts.filter((one) => one === file).length));
  expect([turns(ROTATING_FILES), turns(ALTERNATING_FILES)]).toEqual([new Set([1]), new Set([4])]);
});

test('a run that is not divided has all files', () => {
  expect(filesIn({ index: 1, count: 1, areas: [] })).toEqual(ALL);
});

test('no test of released data takes turns', () => {
  expect(ALL.filter((file) => file.includes('released'))).toEqual([]);
});

test('each file that takes turns belongs to one area, and runs in every part that names the area', () => {
  expect(AREAS.flatMap(({ files }) => files).sort()).toEqual(ALL.toSorted());
  for (const { name, files } of AREAS) expect(filesIn({ index: 1, count: 8, areas: [name] })).toEqual(expect.arrayContaining([...files]));
});

test('the files that take turns, and the sources of their areas, exist', () => {
  expect([...ALL, ...AREAS.flatMap(({ sources }) => sources)].filter((file) => !existsSync(new URL(`../../${file}`, import.meta.url)))).toEqual([]);
});

test('a part is I/N, with I from 1 to N', () => {
  expect(partOf('2/4')).toEqual({ index: 2, count: 4, areas: [] });
  expect(['0/4', '5/4', '2', '1.5/4', '1/4/2', '1/4+', '1/4+nowhere', ''].filter((text) => partOf(text) !== undefined)).toEqual([]);
});

describe('the part that CI picks', () => {
  const TEXT = 'packages/sdk/src/features/text/rows.ts';
  const MIRROR = 'packages/sdk/src/features/mirror/copy.ts';

  /** Returns a function that commits a change of these files at this hour, and picks the part. */
  function newRepository() {
    const cwd = mkdtempSync(join(tmpdir(), 'oxbow-part-'));
    onTestFinished(() => rmSync(cwd, { recursive: true }));
    execFileSync('git', ['init', '--quiet'], { cwd, stdio: 'ignore' });
    return (hour: number, ...files: readonly string[]) => {
      for (const file of files) {
        mkdirSync(dirname(join(cwd, file)), { recursive: true });
        writeFileSync(join(cwd, file), String(hour));
      }
      const env = { ...process.env, GIT_COMMITTER_DATE: new Date(Date.UTC(2026, 0, 1, hour)).toISOString() };
      execFileSync('git', ['add', '.'], { cwd });
      execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '-qm', 'Change'], { cwd, env });
      return pickPart(cwd);
    };
  }

  test('stays the same after a commit of docs, however much later it is made', () => {
    const commit = newRepository();
    const part = commit(0, TEXT);
    expect(commit(1, 'docs/text.md', 'docs/picture.png', 'llms.txt')).toEqual(part);
    expect(commit(1_000, 'README.md', 'packages/sdk/README.md')).toEqual(part);
  });

  test('changes with the source', () => {
    const commit = newRepository();
    expect(new Set([0, 1, 2, 3, 4, 5].map((hour) => commit(hour, TEXT).index)).size).toBeGreaterThan(1);
  });

  test('has the areas that changed in the six hours before the last change of code', () => {
    const commit = newRepository();
    expect(commit(0, TEXT).areas).toEqual(['text']);
    expect(commit(5, MIRROR).areas).toEqual(['mirror', 'text']);
    expect(commit(10, 'test/other.test.ts').areas).toEqual(['mirror']);
  });

  test('leaves out the areas that changed first if all of them would take too long', () => {
    const commit = newRepository();
    commit(0, 'packages/examples/calendar/src/app.ts');
    commit(1, 'packages/create-oxbow/src/main.js', 'scripts/prepack.mjs', 'deploy/Dockerfile');
    expect(commit(2, TEXT)).toMatchObject({ areas: ['text', 'containers'], leftOut: ['starter', 'packaging', 'calendar'] });
  });
});
