import { describe, expect, it } from 'vitest';
import { onlyName } from '../../clients/listing.js';
import { spaceOf, TestServer } from '../testing/test-server.js';
import type { HeadsAsk, HeadsFound } from './head-changes.js';

const TEAM = spaceOf('team');

/** A leader whose watch has got the list. Its store is too slow to answer any later read. */
function watchedLeader() {
  const server = new TestServer().start();
  const ann = server.client('r1').open(TEAM);
  ann.bring(TEAM, ann.update('add', { id: 'c', by: 1 }));
  server.settle();
  const answers: (HeadsFound | undefined)[] = [];
  const ask = (mark?: number): void => {
    const cursor = answers.at(-1)?.cursor;
    const question: HeadsAsk = { watch: 'w', ranges: [onlyName(TEAM)], max: 10, cursor, mark };
    server.machine.request<HeadsFound>(
      ({ group }, done) => group.heads.ask(question, done), (found) => answers.push(found), server.now);
    server.settle();
  };
  server.readHeads = (_ask, done) => done({ names: [TEAM], heads: [[TEAM, 1]] });
  ask();
  server.readHeads = () => undefined;
  const heldAtMark = () => {
    ask(server.now * 1_000 - 1);
    return answers.at(-1)?.held;
  };
  return { server, heldAtMark };
}

describe('a mark', () => {
  it('names no space while nothing is under way', () => {
    expect(watchedLeader().heldAtMark()).toEqual([]);
  });

  it.each(['space', 'history'] as const)('names a space whose erasure (%s) is on its way into the log', (what) => {
    const { server, heldAtMark } = watchedLeader();
    server.machine.erase(TEAM, what, 1, server.now);
    server.endTurn();
    expect(heldAtMark()).toEqual([TEAM]);
  });
});
