/**
 * Compares `count`, `sum`, `skip` and `groups` with a loop over plain rows, while a replica writes,
 * rebases and restarts. The tables have many leaves and pages, because small ones remember nothing.
 */
import { describe, expect, test } from 'vitest';
import { runs, seeds } from '../../../../../test/chance.js';
import { Random } from '../../../../../test/shared/sim/world/random.js';
import {
  defineApp, each, execute, mutation, runQuery, table, Tables, unchecked, type ReadTx, type Tx,
} from '../../model/index.js';
import { cutPages, OxbowError, type Effect } from '../../protocol/index.js';
import { PAGE_BOUNDS } from '../../protocol/wire/page.js';
import { PagedTable } from '../disk/paged-table.js';
import { committed, foreign, OneSpace } from '../testing/one-space.js';

interface Line {
  readonly id: string;
  readonly shop: string | null;
  readonly day: number | null;
  readonly tags: readonly string[];
  readonly cents?: number | bigint | null;
}
const tables = {
  line: table<Line>()({ key: 'id', indexes: { byShop: ['shop', 'day'], byTag: [each('tags')] } }),
  note: table<{ id: string; answers: string[] }>()({ key: 'id' }),
};

/** Each range comes with the values by which a loop groups a row. */
const RANGES = [
  (tx) => [tx.line.scan(), ({ id }) => [id]],
  (tx) => [tx.line.scan().between(['l2'], ['l7']), ({ id }) => [id]],
  (tx) => [tx.line.index('byShop'), ({ shop }) => [shop]],
  (tx) => [tx.line.index('byShop').get('a'), ({ day }) => [day]],
  (tx) => [tx.line.index('byShop').get('b').from(['b', 4]), ({ day }) => [day]],
  // This range leaves out the rows of shop b without a day, which lie in its middle.
  (tx) => [tx.line.index('byShop').between(['a', 2], ['b', 8]), ({ shop }) => [shop]],
  (tx) => [tx.line.index('byTag').get('x'), ({ id }) => [id]],
  (tx) => [tx.line.index('byTag').from(['x']), ({ tags }) => tags],
] satisfies readonly ((tx: ReadTx<typeof tables>) => [unknown, (line: Line) => readonly unknown[]])[];

interface Question {
  readonly range: number;
  readonly isReversed: boolean;
  readonly skip: number;
  readonly limit: number | null;
}
type Ask = (tx: ReadTx<typeof tables>, question: Question) => string;

function rangeOf(tx: ReadTx<typeof tables>, { range, isReversed }: Question) {
  const found = RANGES[range]?.(tx);
  if (found === undefined) throw new Error(`There is no range ${range}.`);
  const [rows, groupsOf] = found;
  return { rows: isReversed ? rows.reverse() : rows, groupsOf };
}

const quickly: Ask = (tx, question) => {
  const { rows } = rangeOf(tx, question);
  const rest = rows.skip(question.skip).limit(question.limit ?? Infinity);
  let sum: number | bigint | string;
  try {
    sum = rest.sum('cents');
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    sum = error.code;
  }
  const groups = rows.skip(question.skip % 3).limit(6).groups();
  return [rest.count(), typeof sum, sum, rest.first()?.id, JSON.stringify(groups)].join();
};

const byLoop: Ask = (tx, question) => {
  const { rows, groupsOf } = rangeOf(tx, question);
  const all = rows.all();
  const rest = all.slice(question.skip).slice(0, question.limit ?? Infinity);
  const sum = sumOf(rest.flatMap(({ cents }) => cents ?? []));
  const groups = [...new Set(all.flatMap<unknown>(groupsOf))];
  // A row is returned at its first tag, so the order of the rows isn't that of the tags.
  if (question.range === RANGES.length - 1) groups.sort();
  if (question.range === RANGES.length - 1 && question.isReversed) groups.reverse();
  const shown = groups.slice(question.skip % 3).slice(0, 6);
  return [rest.length, typeof sum, sum, rest[0]?.id, JSON.stringify(shown)].join();
};

function sumOf(values: readonly (number | bigint)[]): number | bigint | string {
  if (values.some((value) => typeof value === 'number' && !Number.isSafeInteger(value))) return 'bad-sum';
  const sum = values.reduce<bigint>((total, value) => total + BigInt(value), 0n);
  if (values.some((value) => typeof value === 'bigint')) return sum;
  return Number.isSafeInteger(Number(sum)) ? Number(sum) : 'bad-sum';
}

type Write = readonly [id: string, line: Line | null];
interface Plan {
  readonly id: string;
  readonly rounds: readonly { readonly writes: readonly Write[]; readonly question: Question }[];
}

/** An answer decides whether the plan goes on, so a rebase also adds and removes versions. */
function follow(tx: Tx<typeof tables>, { id, rounds }: Plan, ask: Ask): void {
  const answers: string[] = [];
  for (const { writes, question } of rounds) {
    for (const [key, line] of writes) {
      if (line === null) tx.line.delete(key);
      else tx.line.put(line, { overwrite: true });
    }
    const answer = ask(tx, question);
    answers.push(answer);
    if (Number.parseInt(answer) % 3 === 1) break;
  }
  tx.note.put({ id, answers }, { overwrite: true });
}

const appThatAsks = (ask: Ask) => defineApp({
  name: 'totals', version: 1, tables,
  mutations: { follow: mutation({ args: unchecked<Plan>(), apply: (tx, plan) => follow(tx, plan, ask) }) },
});
const app = appThatAsks(quickly);
const loopingApp = appThatAsks(byLoop);

const IDS = 900;

function drawsOf(random: Random) {
  const oddValues = random.pick([[], [], [0.5], [7n], [Number.MAX_SAFE_INTEGER, -Number.MAX_SAFE_INTEGER]]);
  const line = (id: string): Line => ({
    id, shop: random.pick(['a', 'a', 'a', 'b', 'b', 'c', null]), day: random.chance(0.1) ? null : random.int(0, 9),
    tags: ['x', 'y', 'z'].filter(() => random.chance(0.5)),
    ...(random.chance(0.9) && { cents: random.pick([random.int(-500, 5_000), random.int(0, 9), null]) }),
    ...(oddValues.length > 0 && random.chance(0.005) && { cents: random.pick<number | bigint>(oddValues) }),
  });
  /** A long run of neighbours splits or joins leaves, and a short one often meets another. */
  const writes = (): Write[] => {
    const length = random.pick([0, 1, 1, 2, 5, 120]);
    const first = random.int(0, length > 5 ? IDS : 12);
    const deletes = random.pick([0.05, 0.3, 0.95]);
    const ids = Array.from({ length }, (_, at) => `l${first + at}`);
    return ids.map((id) => [id, random.chance(deletes) ? null : line(id)]);
  };
  const question = (): Question => ({
    range: random.int(0, RANGES.length - 1), isReversed: random.chance(0.5),
    skip: random.pick([0, 0, random.int(1, 128), random.int(129, 400), random.int(129, IDS)]),
    limit: random.chance(0.15) ? random.int(0, 200) : null,
  });
  const plan = (id: string): Plan =>
    ({ id, rounds: Array.from({ length: random.int(1, 3) }, () => ({ writes: writes(), question: question() })) });
  return { line, writes, question, plan };
}

function compareThroughHistory(seed: number): void {
  const random = new Random(seed);
  const draw = drawsOf(random);
  const rows = Array.from({ length: IDS }, (_, at) => `l${at}`).sort().map((id) => [id, { ...draw.line(id) }] as const);
  const model = new Tables(app);
  model.load('line', rows);

  const one = new OneSpace(app);
  const rowsPerPageMax = random.pick([40, Infinity]);
  const pages = [...cutPages('line', rows, { ...PAGE_BOUNDS, rowsPerPageMax })];
  one.space.receiveBase({ history: 'h', csn: 1, at: 1, lamport: 1, ledger: [], pages });
  expect(one.space.insides.state.layers.base.get('line') instanceof PagedTable).toBe(rowsPerPageMax === 40);

  const questions = [draw.question(), draw.question(), draw.question()];
  const watch = () => questions.map((question) => {
    const live = one.space.live((tx) => quickly(tx, question));
    live.subscribe(() => undefined);
    return { question, live };
  });
  let watched = watch();
  const logged = () => one.space.insides.state.layers.log.entries.filter(({ removed }) => !removed);
  const seqs = { bob: 0, peer: 0 };

  function commit(update: Parameters<typeof committed>[1], effects: readonly Effect[]): void {
    expect(one.commit(committed(one.space.csn + 1, update, { effects })).kind).toBe('ok');
    model.apply(effects);
  }

  function act(name: string): void {
    const [first] = logged();
    const kind = random.pick(['write', 'write', 'write', 'peer', 'teammate', 'teammate', 'confirm', 'build', 'restart']);
    if (kind === 'write') one.mutate('follow', draw.plan(name));
    if (kind === 'peer') {
      seqs.peer += 1;
      one.space.receiveUpdates([foreign(['peer', seqs.peer, 2 * seqs.peer], ['follow', draw.plan(name)])]);
    }
    if (kind === 'teammate') {
      seqs.bob += 1;
      const effects = draw.writes().map(([key, line]) => ({ table: 'line', key, row: line && { ...line } }));
      commit(foreign(['bob', seqs.bob, seqs.bob], ['follow', { id: name, rounds: [] }]), effects);
    }
    if (kind === 'confirm' && first !== undefined) {
      one.write();
      commit(first.update, first.execution.effects);
    }
    if (kind === 'build') for (const build of one.space.insides.state.builds) build();
    if (kind === 'restart' && random.chance(0.3)) {
      one.write();
      one.restart();
      watched = watch();
    }
    one.endTurn();
  }

  for (let step = 0; step < 25; step++) {
    act(`step ${step}`);
    const expected = model.clone();
    for (const { update, execution } of logged()) {
      const call = { update, user: 'ann', side: 'client', dev: false } as const;
      const { effects } = execute(loopingApp, expected, call);
      expect(execution.effects.at(-1)?.table).toBe('note');
      expect(execution.effects).toEqual(effects);
      expect(execution.steps).toBe(execute(app, expected, call).steps);
      expected.apply(effects);
    }
    for (const { question, live } of watched) {
      expect(live.get()).toBe(runQuery(app, expected, (tx) => byLoop(tx, question)).result);
    }
  }
  expect(one.errors).toEqual([]);
}

describe('count, sum, skip and groups', () => {
  test.each(seeds(runs(40)))(
    'agree with a loop through own writes, pending updates, rebases and stored pages, seed %i',
    compareThroughHistory,
  );

  test('read a number of rows that follows the pending updates when each of them asks in a rebase', () => {
    const question = { range: 3, isReversed: false, skip: 0, limit: null };
    function readsInRebase(pending: number): number {
      const one = new OneSpace(app);
      let reads = 0;
      for (let at = 0; at < pending; at++) {
        const line = { id: `l${at}`, shop: 'a', day: 1, tags: [], cents: 1 };
        one.space.mutate('follow', { id: 'note', rounds: [{ writes: [[line.id, line]], question }] }, at);
      }
      const { base } = one.space.insides.state.layers;
      const row = base.row.bind(base);
      base.row = (name, key) => (reads++, row(name, key));
      const effects = [{ table: 'line', key: 'new', row: { id: 'new', shop: 'a', day: 1, cents: 1 } }];
      one.commit(committed(1, foreign(['bob', 1, 1], ['follow', { id: 'other', rounds: [] }]), { effects }));
      expect(one.space.query((tx) => tx.note.get('note')?.answers[0])).toMatch(`${pending + 1},number,${pending + 1},`);
      return reads;
    }
    expect(readsInRebase(200)).toBeLessThan(5 * readsInRebase(50));
  });
});
