/**
 * Random sessions on a wiki page must end as their authors meant (intent/oracle.ts). For more of
 * them: `SEED=7 SESSIONS=2000 npx vitest run test/features/text/intent.test.ts`.
 */
// The editors need `globalThis.document`, so this file has a process of its own.
import { readFileSync } from 'node:fs';
import type { TextEdit } from '@oxbow/sdk/text';
import { describe, expect, it } from 'vitest';
import { runs, seeds } from '../../chance.js';
import { CheckedRows } from './checked-rows.js';
import { randomScript, recordedScript, type Script } from './intent/scripts.js';
import { play, type Played } from './intent/session.js';
import { oxbowTeam, yjsTeam } from './intent/teams.js';

async function inOxbow(script: Script, isReversed: boolean): Promise<Played> {
  const team = await oxbowTeam(script.people);
  try {
    const played = play(team, script, isReversed);
    new CheckedRows().apply(team.space.pending().flatMap(({ args }) => (args as unknown as TextEdit).ops));
    return played;
  } finally {
    await team.close();
  }
}

/** y-prosemirror sometimes throws when it restores a selection, which is one of its faults here. */
async function inYjs(seed: number, isReversed: boolean): Promise<Pick<Played, 'faults'>> {
  const script = randomScript(seed);
  const team = yjsTeam(script.people, isReversed);
  try {
    return play(team, script, isReversed);
  } catch (error) {
    return { faults: [`crash: ${String(error)}`] };
  } finally {
    await team.close();
  }
}

/** Merges that few seeds have. Those with `faults` are known to go against an author's intent. */
const RARE: (Omit<Played, 'story'> & { name: string; isReversed: boolean })[] =
  JSON.parse(readFileSync(new URL('intent/rare-sessions.json', import.meta.url), 'utf8'));

it.each(RARE)('the rare session $name ends with its recorded document (reversed: $isReversed)', async (session) => {
  const { merged, faults, story } = await inOxbow(recordedScript(session), session.isReversed);
  expect({ merged, faults }, story.join('\n')).toEqual({ merged: session.merged, faults: session.faults });
});

describe('a random session', () => {
  it.each(seeds(Number(process.env.SESSIONS ?? runs(150))))('ends as its authors meant, in both orders (seed %i)', async (seed) => {
    for (const isReversed of [false, true]) {
      const { story, ...played } = await inOxbow(randomScript(seed), isReversed);
      const [other = 'no fault'] = played.faults.length === 0 ? [] : (await inYjs(seed, isReversed)).faults;
      const recording = JSON.stringify({ name: String(seed), isReversed, ...played });
      expect(played.faults, [...story, `y-prosemirror: ${other}`, `for rare-sessions.json: ${recording}`].join('\n')).toEqual([]);
    }
  });

  it('can also be passed and failed by y-prosemirror, so the oracle neither accepts all nor describes only Oxbow', async () => {
    const firstFaults: string[] = [];
    for (let seed = 1; seed <= 20; seed++) firstFaults.push((await inYjs(seed, false)).faults[0] ?? 'none');
    const kinds = firstFaults.map((fault) => fault.split(':')[0]);
    expect(kinds).toEqual(expect.arrayContaining(['none', 'words', 'place']));
  });
});
