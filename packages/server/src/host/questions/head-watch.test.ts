/** The node's watch together with the leaders' journals. Stores, logs and time are made by hand. */
import {
  HEADS_PER_ANSWER_MAX, HEADS_SILENT_MS, isSpaceId, type HeadsAnswer, type HeadsQuestion,
  type SpaceId,
} from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import { partitionOf, shareWhere } from '../../cluster/placement/space-hash.js';
import type { GroupContext } from '../../group/parts/config.js';
import { HeadChanges } from '../../group/heads/head-changes.js';
import type { GroupOutputs } from '../../group/parts/outputs.js';
import { headsFound } from '../../space/store/state-store.js';
import { HeadWatches } from './head-watches.js';
import type { NodeQuestions } from './node-questions.js';
import { QUESTION_KINDS, type Question } from './question-kinds.js';

const PARTITIONS = 4;
const namesOf = (count: number): SpaceId[] =>
  Array.from({ length: count }, (_, n) => `team/${n}`).filter(isSpaceId).sort();

/** Three groups share one store, as on a database. The node knows only the first two at first. */
function scene(names: readonly SpaceId[]) {
  const store = new Map(names.map((space) => [space, 1]));
  const [owners, servingGroups, held] = [[0, 0, 1, 1], [0, 1], new Set<SpaceId>()];
  const ownerOf = (space: SpaceId): number => owners[partitionOf(space, PARTITIONS)] ?? 0;
  /** The groups whose leaders know no lists. */
  const outdated = new Set<number>();
  const turn = { elapsedMs: 0 };
  const tasks = new Set<{ readonly atMs: number; readonly task: () => void }>();
  const after = (delayMs: number, task: () => void): (() => void) => {
    const timer = { atMs: turn.elapsedMs + delayMs, task };
    tasks.add(timer);
    return () => void tasks.delete(timer);
  };
  const disk = { readMs: 1, reads: 0 };
  const network = { losesAnswers: false };
  const leadership = { isLost: false };
  const logged: string[] = [];
  const readHeads: GroupOutputs['readHeads'] = ({ ranges, max }, done) => {
    const found = headsFound([...store]
      .filter(([space]) => ranges.some(({ from, to }) => from <= space && space < to))
      .map(([space, csn]) => ({ space, csn })), max);
    disk.reads += 1;
    after(disk.readMs, () => done(found));
  };
  const leaders = [0, 1, 2].map((group) => new HeadChanges({
    // reason: the journal uses nothing else of a node.
    node: {
      turn, outputs: { readHeads, log: (_level: string, event: string) => logged.push(event) },
      config: {
        history: 'h', hasSpace: (space: SpaceId) => ownerOf(space) === group,
        share: () => shareWhere(PARTITIONS, (partition) => owners[partition] === group),
      },
    } as unknown as GroupContext,
    term: () => (leadership.isLost ? undefined : `term ${group}`),
    heldSpaces: () => [...held].filter((space) => ownerOf(space) === group),
    readWaitsFor: (space) => (held.has(space) ? 'a transaction' : undefined), rights: () => undefined,
    barriers: { ask: (ask) => void ('then' in ask && after(1, ask.then)) },
    pipeline: { added: 0, hasChosen: () => true },
    hasPassed: (atUs) => atUs < turn.elapsedMs * 1_000,
    presentUs: () => turn.elapsedMs * 1_000 + 1, isDateAhead: () => false,
  }));
  const watches = new HeadWatches({
    name: 'a', hasRule: false, clock: { after, soon: (task) => void after(0, task) },
    engine: { servingGroups, groupOf: ownerOf, leaderOf: () => 'a' }, limits: { spacesBytesMax: 0 },
    spaces: { keepReadable: (_claims, all, done) => done(new Set(all)) },
    questions: {
      ask: ((_node: string, question: Question<'heads'> | Question<'listed-heads'>, done: (found: unknown) => void) => {
        const answer = (found: unknown): void => void after(0, () => done(found));
        if (question.what === 'heads') {
          const cancel = after(QUESTION_KINDS.heads.patienceMs(question), () => answer(undefined));
          leaders[question.group]?.ask(question.ask, (found) => {
            if (network.losesAnswers) return;
            cancel();
            answer(found);
          });
        } else if (outdated.has(question.group)) answer(undefined);
        else leaders[question.group]?.askOfList(question.ask, answer);
      }) as NodeQuestions['ask'],
    },
  });
  const pass = (steps: number, stepMs = 1): void => {
    for (let i = 0; i < steps; i++) {
      turn.elapsedMs += stepMs;
      for (const timer of [...tasks]) {
        if (timer.atMs <= turn.elapsedMs && tasks.delete(timer)) timer.task();
      }
      for (const leader of leaders) leader.told();
    }
  };
  const commit = (space: SpaceId): void => {
    const csn = (store.get(space) ?? 0) + 1;
    store.set(space, csn);
    leaders[ownerOf(space)]?.chosen(space, csn);
  };
  const connect = (user = 'ann') => {
    const answers: HeadsAnswer[] = [];
    const heads = new Map<SpaceId, number>();
    const state: { isReading: boolean; turn: number; mark?: HeadsQuestion['mark']; list?: HeadsQuestion['list'] } =
      { isReading: true, turn: 0 };
    const ask = (id = 1): void => own.ask(id, { pattern: '*', ...state });
    const own = watches.of({ user, spaces: { '*': 'r' } }, (_id, answer) => {
      answers.push(answer);
      if ('code' in answer) return;
      for (const [space, csn] of answer.heads) heads.set(space, Math.max(csn, heads.get(space) ?? 0));
      state.turn += 1;
      if (answer.mark !== undefined) state.mark = undefined;
      if (state.isReading) after(0, ask);
    });
    const news = () => answers.flatMap((answer) => ('code' in answer ? [] : [answer]));
    return { own, answers, news, heads, state, ask, marks: () => news().flatMap(({ mark }) => mark ?? []) };
  };
  return { store, disk, network, leadership, logged, outdated, owners, servingGroups, held, watches, pass, commit, connect };
}

test('a long list comes in bounded answers, and lacks no commit that is made meanwhile', () => {
  const names = namesOf(10_000);
  const { store, pass, commit, connect } = scene(names);
  const client = connect();
  client.ask();
  for (const space of names.slice(0, 60)) {
    commit(space);
    pass(1);
  }
  pass(10);
  expect(client.heads).toEqual(store);
  const news = client.news();
  expect(Math.max(...news.map(({ heads }) => heads.length))).toBeLessThanOrEqual(HEADS_PER_ANSWER_MAX);
  const untilListed = news.slice(0, news.findIndex(({ isListed }) => isListed) + 1);
  expect(new Set(untilListed.flatMap(({ heads }) => heads.map(([space]) => space))).size).toBe(names.length);
});

test('a list arrives although the store is slower than the patience of a question, and the log says so', () => {
  const names = namesOf(20);
  const { store, disk, logged, pass, commit, connect } = scene(names);
  disk.readMs = 9_000;
  const client = connect();
  client.ask();
  for (const space of names) {
    pass(5, 100);
    commit(space);
  }
  pass(5, 100);
  expect(client.news().at(-1)?.isListed).toBe(true);
  expect(client.heads).toEqual(store);
  // Once for each of the two groups.
  expect(disk.reads).toBe(2);
  expect(logged).toEqual(['heads-slow', 'heads-slow']);
});

test('a slow list is read again if the cursor from before it is lost', () => {
  const names = namesOf(20);
  const { store, disk, network, pass, commit, connect } = scene(names);
  disk.readMs = 6_000;
  network.losesAnswers = true;
  const client = connect();
  client.ask();
  pass(30, 100);
  network.losesAnswers = false;
  for (const space of names) commit(space);
  pass(100, 100);
  expect(client.news().at(-1)?.isListed).toBe(true);
  expect(client.heads).toEqual(store);
});

test('a list arrives although the leaders lose their lead while the store reads it', () => {
  const { store, disk, leadership, pass, connect } = scene(namesOf(20));
  disk.readMs = 500;
  const client = connect();
  client.ask();
  pass(3, 100);
  leadership.isLost = true;
  pass(10, 100);
  expect(client.heads.size).toBe(0);
  leadership.isLost = false;
  pass(100, 100);
  expect(client.heads).toEqual(store);
});

test('a slow list arrives although each link ends sooner, and lacks no commit between the links', () => {
  const names = namesOf(10_000);
  const { store, disk, pass, commit, connect } = scene(names);
  disk.readMs = 5_000;
  const lists: Map<SpaceId, number>[] = [];
  for (const space of names.slice(0, 20)) {
    commit(space);
    pass(1);
    const client = connect();
    client.ask();
    pass(20, 100);
    client.own.end('token-expired');
    if (client.news().at(-1)?.isListed !== true) continue;
    expect(client.heads).toEqual(store);
    lists.push(client.heads);
  }
  expect(lists).not.toHaveLength(0);
});

test('a slow page is read again for a new watch if more spaces have changed than one answer holds', () => {
  const { store, disk, pass, commit, connect } = scene(namesOf(20));
  disk.readMs = 5_000;
  const first = connect();
  first.ask();
  pass(60, 100);
  first.own.end('token-expired');
  for (const space of namesOf(10_000)) commit(space);
  const second = connect();
  second.ask();
  pass(40, 100);
  expect(second.news().some(({ isListed }) => isListed)).toBe(false);
  pass(300, 100);
  expect(second.news().at(-1)?.isListed).toBe(true);
  expect(second.heads).toEqual(store);
});

test('a client that falls out of the journals gets the list again', () => {
  const names = namesOf(9_000);
  const { store, pass, commit, connect } = scene(names);
  const client = connect();
  client.ask();
  pass(40);
  client.state.isReading = false;
  for (let round = 0; round < 3; round++) {
    for (const space of names) commit(space);
    pass(5);
  }
  for (const space of names) commit(space);
  for (let i = 0; i < 70_000; i++) for (const space of names.slice(0, 4)) commit(space);
  client.state.isReading = true;
  client.ask();
  pass(300);
  expect(client.heads).toEqual(store);
});

test('a mark waits for partitions that have moved to a group which the node does not know yet', () => {
  const names = namesOf(20);
  const { store, owners, servingGroups, held, watches, pass, commit, connect } = scene(names);
  const client = connect();
  client.ask();
  pass(10);
  owners[3] = 2;
  for (const space of names) commit(space);
  for (const space of names.slice(0, 1)) held.add(space);
  client.state.mark = { serial: 1 };
  client.ask();
  pass(3_000);
  expect(client.marks()).toEqual([]);
  servingGroups.push(2);
  watches.followSoon();
  pass(20);
  expect(client.marks()).toMatchObject([{ serial: 1, held: [...held] }]);
  expect(client.heads).toEqual(store);
});

test('a user has a bounded number of watches, and those of a silent client end', () => {
  const { pass, connect } = scene([]);
  const [eve, ann] = [connect('eve'), connect()];
  eve.state.isReading = false;
  for (let id = 1; id <= 65; id++) eve.ask(id);
  ann.ask();
  expect([eve.answers, ann.answers]).toEqual([[{ code: 'server-busy' }], []]);
  pass(HEADS_SILENT_MS + 10);
  expect(eve.answers.slice(-64)).toEqual(Array.from({ length: 64 }, () => ({ code: 'link-stalled' })));
  eve.ask(1);
  expect(eve.answers.at(-1)).toEqual({ code: 'watch-ended' });
  expect(ann.news()).toHaveLength(ann.answers.length);
});

test('when the node has no room for watches, the users with the most give one up', () => {
  const { pass, connect } = scene(namesOf(10));
  const greedy = Array.from({ length: 8 }, (_, n) => connect(`eve-${n}`));
  for (const eve of greedy) {
    eve.state.isReading = false;
    for (let id = 1; id <= 64; id++) eve.ask(id);
  }
  const ann = connect();
  ann.ask();
  pass(10);
  expect(ann.heads.size).toBe(10);
  expect(greedy.flatMap(({ answers }) => answers.filter((answer) => 'code' in answer))).toEqual([{ code: 'server-busy' }]);
});

test('a user who ends each watch at once cannot pile up questions at the leaders', () => {
  const { pass, connect } = scene(namesOf(10));
  const [eve, ann] = [connect('eve'), connect()];
  for (let id = 1; id <= 5_000; id++) {
    eve.ask(id);
    eve.own.ask(id, { pattern: '*', turn: 0, ends: true });
  }
  ann.ask();
  pass(10);
  expect(ann.heads.size).toBe(10);
  expect(eve.answers.at(-1)).toEqual({ code: 'server-busy' });
  eve.ask(5_001);
  pass(10);
  expect(eve.news()).not.toEqual([]);
});

test('a list gets only its own heads, and only those that differ after its spaces have moved', () => {
  const names = namesOf(40);
  const { owners, pass, commit, connect } = scene(names);
  const client = connect();
  client.state.list = { edit: 1, add: names.slice(0, 20) };
  client.ask();
  pass(10);
  expect([...client.heads.keys()].sort()).toEqual(names.slice(0, 20));
  client.answers.length = 0;
  owners.fill(2, 1);
  for (const space of names.slice(18)) commit(space);
  client.state.list = { edit: 2, drop: names.slice(18, 19) };
  client.state.mark = { serial: 1 };
  client.ask();
  pass(500);
  expect(client.marks()).toHaveLength(1);
  pass(200, 500);
  expect(client.news().flatMap(({ heads }) => heads)).toEqual([[names[19], 2]]);
});

test('the mark of a list waits for the transactions that hold its own spaces', () => {
  const names = namesOf(8);
  const own = names.slice(0, 1);
  const { held, pass, commit, connect } = scene(names);
  const client = connect();
  for (const space of names) held.add(space);
  Object.assign(client.state, { list: { edit: 1, add: own }, mark: { serial: 1 } });
  client.ask();
  pass(300, 10);
  expect(client.marks()).toEqual([]);
  for (const space of own) if (held.delete(space)) commit(space);
  pass(10);
  expect([client.marks().length, [...client.heads.values()]]).toEqual([1, [2]]);
});

test('long lists take turns on a full node, and never displace a short one', () => {
  const { owners, pass, connect } = scene([]);
  // No leader answers, because only the node's limit matters here.
  owners.fill(3);
  const names = namesOf(100_000);
  const watch = (user: string, count: number) => {
    const client = connect(user);
    client.state.list = { edit: 1, add: names.slice(0, count) };
    client.ask();
    return () => client.answers.some((answer) => 'code' in answer);
  };
  const areBusy = [watch('eve', 100_000), watch('ann', 20), watch('bob', 50_000), watch('cem', 50_000)];
  expect(areBusy.map((isBusy) => isBusy())).toEqual([true, false, false, true]);
  pass(11, 1_000);
  areBusy.push(watch('cem', 50_000));
  expect(areBusy.map((isBusy) => isBusy())).toEqual([true, false, true, true, false]);
});

test('a list is told while one of its leaders is too old, and is complete after the update', () => {
  const names = namesOf(20);
  const { store, outdated, pass, connect } = scene(names);
  const client = connect();
  outdated.add(1);
  Object.assign(client.state, { list: { edit: 1, add: names }, mark: { serial: 1 } });
  client.ask();
  pass(100, 100);
  expect([client.news().at(-1)?.isListed, client.heads.size > 0, client.marks()]).toEqual([false, true, []]);
  outdated.clear();
  pass(50, 100);
  expect([client.news().at(-1)?.isListed, client.heads, client.marks().length]).toEqual([true, store, 1]);
});
