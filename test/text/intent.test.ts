/**
 * Random sessions on a wiki page must end as their authors meant (intent/oracle.ts). For more of
 * them: `SEED=7 SESSIONS=2000 npx vitest run test/text/intent.test.ts`.
 */
// The editors need `globalThis.document`, so this file has a process of its own.
import { describe, expect, it } from 'vitest';
import { runs, seeds } from '../chance.js';
import { play, teamSizeOf, type Played } from './intent/session.js';
import { oxbowTeam, yjsTeam, type Team } from './intent/teams.js';

async function played(team: Team, seed: number, isReversed: boolean): Promise<Played> {
  try {
    return play(team, seed, isReversed);
  } finally {
    await team.close();
  }
}

/** y-prosemirror sometimes throws when it restores a selection, which is one of its faults here. */
const inYjs = (seed: number, isReversed: boolean): Promise<Played> =>
  played(yjsTeam(teamSizeOf(seed), isReversed), seed, isReversed)
    .catch((error: unknown) => ({ faults: [`crash: ${String(error)}`], story: [] }));

/** Sessions with merges that few seeds have. */
const RARE = [
  9_000_049, 9_100_100, 9_100_813, 9_101_247, 9_101_518, 9_200_147, 9_200_414, 9_200_513, 9_200_528, 9_201_256, 9_201_933,
  9_201_961, 9_300_872, 9_300_900, 9_301_254, 9_301_459, 9_301_972, 9_400_716, 9_500_822, 9_601_840, 9_601_939, 9_701_328, 9_800_220,
  9_801_317, 9_601_208, 9_800_174, 9_800_988, 9_900_599, 9_901_169, 12_100_634, 12_101_366, 12_102_774, 13_100_428, 13_101_793,
  14_100_212, 14_100_388, 14_100_938, 14_101_397, 15_100_852, 16_001_236, 18_001_607, 18_001_640, 20_002_449, 20_003_273, 20_004_503,
  20_004_573, 20_005_149, 20_005_243, 20_005_977, 20_006_362, 20_006_736, 20_007_339, 20_010_472, 20_012_098, 20_012_561,
  20_103_689, 20_104_345, 20_107_408, 20_108_148, 20_109_533, 20_112_867, 20_205_202, 20_207_439, 20_209_412,
];

describe('a random session', () => {
  it.each([...seeds(Number(process.env.SESSIONS ?? runs(150))), ...RARE])('ends as its authors meant, in both orders (seed %i)', async (seed) => {
    for (const isReversed of [false, true]) {
      const { faults, story } = await played(await oxbowTeam(teamSizeOf(seed)), seed, isReversed);
      const [other = 'no fault'] = faults.length === 0 ? [] : (await inYjs(seed, isReversed)).faults;
      expect(faults, [...story, `y-prosemirror: ${other}`].join('\n')).toEqual([]);
    }
  });

  it('can also be passed and failed by y-prosemirror, so the oracle neither accepts all nor describes only Oxbow', async () => {
    const firstFaults: string[] = [];
    for (let seed = 1; seed <= 20; seed++) firstFaults.push((await inYjs(seed, false)).faults[0] ?? 'none');
    const kinds = firstFaults.map((fault) => fault.split(':')[0]);
    expect(kinds).toEqual(expect.arrayContaining(['none', 'words', 'place']));
  });
});
