/** Measures the compiler's and the editor's work on an app with 100 tables and 400 mutations. */
import { join } from 'node:path';
import { Workbench } from '../../product/install/programs.js';
import { median } from './statistics.js';
import { complete } from './type-checking/editor.js';
import { buildMonorepo, installMonorepo } from './type-checking/installed.js';

const ROUNDS = 3;

const withSpace = (from: string, code: string): string => `import type { Space } from '@oxbow/sdk';
  import type { TrackerApp } from '${from}';
  declare const space: Space<TrackerApp>;
  ${code}`;

/** Each has the package in which it is typed, the code, and a name that must be offered. */
const COMPLETIONS = {
  'web.mutation': ['web', withSpace('@tracker/app', 'space.mutate.|'), 'item99Take'],
  'web.table': ['web', withSpace('@tracker/app', 'space.query((tx) => tx.|)'), 'item99'],
  'app.mutation': ['app', withSpace('./index.js', 'space.mutate.|'), 'item99Take'],
  'app.table': ['app', withSpace('./index.js', 'space.query((tx) => tx.|)'), 'item99'],
  'app.apply': ['app', "import { define } from './define.js'; define({ apply: (tx) => tx.| });", 'item99'],
} as const;

export async function measureTypes(): Promise<Record<string, number>> {
  const bench = new Workbench();
  try {
    const folder = await installMonorepo(bench);
    const { instantiations, declarationBytes } = await buildMonorepo(bench, folder, 'typescript-7');
    const figures: Record<string, number> = {
      'app.instantiations': instantiations.app,
      'web.instantiations': instantiations.web,
      declarations_kb: declarationBytes / 1_000,
    };
    const completeAll = () => Object.entries(COMPLETIONS).map(([name, [where, code, expected]]) => {
      const completion = complete(join(folder, 'packages', where), code);
      if (!completion.names.includes(expected)) throw new Error(`${name} does not offer ${expected}.`);
      return { name, ...completion };
    });
    // The first round only warms up the JIT, which would otherwise slow down the first cases.
    const measured = Array.from({ length: 1 + ROUNDS }, completeAll).slice(1).flat();
    for (const name of Object.keys(COMPLETIONS)) {
      const rounds = measured.filter((round) => round.name === name);
      figures[`${name}_ms`] = median(rounds.map(({ ms }) => ms));
      figures[`${name}_instantiations`] = median(rounds.map((round) => round.instantiations));
    }
    return figures;
  } finally {
    bench.close();
  }
}
