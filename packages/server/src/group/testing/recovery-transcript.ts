/**
 * Plays the transcripts of a recovery on a group's leader. A line with `>` is an event, and the
 * indented lines are the decisions and commits that follow, each of them only the first time.
 *
 * A device sends `lost 3` (the third commit of the lost history), `pending` or `new` work. Clauses
 * after commas say more about it. While time passes, waiting devices ask again every two seconds.
 */
import { coordination } from '@oxbow/sdk/backend';
import {
  defineApp, hashOfRows, invariant, keyText, mutation, table, unchecked, type FormerPlace,
  type Update,
} from '@oxbow/sdk/internal';
import { nodeLimits } from '../../clients/limits.js';
import { datedHistory, withRecovery } from '../../space/ledger/history-ids.js';
import { NodeBudgets } from '../parts/budgets.js';
import { VERDICTS } from '../recovery/turn-rules.js';
import { replicaOf, spaceOf, TestServer } from './test-server.js';

interface Note {
  readonly id: string;
  readonly writes?: string | undefined;
  readonly reads?: string | undefined;
}

const app = defineApp({
  name: 'test', version: 1,
  tables: { ...coordination.tables, note: table<{ id: string; seen: number }>()({ key: 'id' }) },
  mutations: {
    ...coordination.mutations,
    note: mutation({
      args: unchecked<Note>(), spaces: ({ writes, reads }) => [writes ?? [], reads ?? []].flat(),
      apply: (tx, { id, writes, reads }) => {
        tx.note.put({ id, seen: reads ? tx.in(reads).note.all().length : 0 }, { overwrite: true });
        if (writes) tx.in(writes).note.put({ id, seen: 0 }, { overwrite: true });
      },
    }),
  },
});

const firstIdOf = (who: string) => ({ replica: replicaOf(`old-${who}`), seq: 1 });

function noteOf(who: string, work: string, home: string, clauses: string): Partial<Update> {
  const [, part, writes] = /with lost (\d+) in (?:closed )?(\w+)/.exec(clauses) ?? [];
  const [, seen = 0, reads] = /having read (\d+) notes? in closed (\w+)/.exec(clauses) ?? [];
  const [, prior] = /after (\w+)/.exec(clauses) ?? [];
  const args = { id: who, writes: writes ?? /writing to (\w+)/.exec(clauses)?.[1], reads };
  if (work === 'new') return { args };

  const csn = Number(work.split(' ')[1] ?? 1);
  const hashOf = (count: number): number =>
    hashOfRows([{ table: 'note', key: keyText(who), row: { id: who, seen: count } }]);
  const place: FormerPlace = {
    history: 'lost', at: csn, us: 1_000 * csn,
    after: { [home]: csn - 1, ...writes && { [writes]: Number(part) - 1 }, ...reads && { [reads]: 0 } },
    ...prior && { prior: { id: firstIdOf(prior), after: csn - 2 } },
  };
  const was: FormerPlace = work === 'pending' ? place : {
    ...place, outcome: { kind: 'applied' }, csns: { [home]: csn, ...writes && { [writes]: Number(part) } },
    rows: {
      [home]: hashOf(Number(seen)), ...reads && { [reads]: hashOfRows([]) },
      ...writes && !clauses.includes('closed') && { [writes]: hashOf(0) },
    },
  };
  return { args, at: csn, formerly: firstIdOf(who), context: { csn: 0, vector: {}, was } };
}

class Player {
  readonly lines: string[] = [];
  readonly #budgets = new NodeBudgets(nodeLimits);
  readonly #history: string;
  readonly #server: TestServer;
  /** By device: sends its update, until that has a commit. */
  readonly #waiting = new Map<string, () => void>();

  constructor(holds: boolean) {
    const history = this.#history = withRecovery(datedHistory(1_000_000, 'test'), holds ? 'hold' : 'recover');
    const server = this.#server = new TestServer({ app, history, budgets: this.#budgets, isOfGroup: true }).start();
    server.machine.request(({ group: { replayOrder } }) => {
      invariant(replayOrder !== undefined, 'a recovering history has an order');
      replayOrder.onDecision = ({ replica }, space, reason) => this.#say(`${replica} in ${space}: ${VERDICTS[reason]} (${reason})`);
    }, () => undefined, server.now);
  }

  play(event: string): void {
    const server = this.#server;
    const events: [RegExp, (...words: string[]) => unknown][] = [
      [/^a recovery begins/, () => undefined],
      [/^(\w+) sends (lost \d+|pending|new) in ([^,]+)(.*)$/, (who, work, home, clauses) =>
        this.#send(who, home, noteOf(who, work, home, clauses), /without a right to (\w+)/.exec(clauses)?.[1])],
      [/^(\w+) takes the lock (\S+) in (\w+)$/, (who, name, home) =>
        this.#send(who, home, { name: 'oxbowTake', args: { id: who, name, leaseMs: 10_000, label: null } })],
      [/^(\d+) seconds pass$/, (seconds) => this.#pass(Number(seconds))],
      [/^(\w+) keeps a place in (\w+)$/, (who, space) => this.#waiting.set(who, () => this.#keepPlace(who, space))],
      [/^the period ends$/, () => (this.#budgets.recoveryOf(this.#history, server.now).endsAt = server.now)],
      [/^the history of (\w+) is erased$/, (space) => server.machine.erase(spaceOf(space), 'history', 1, server.now)],
      [/^the cluster changes its map$/, () => server.seal()],
    ];
    const [pattern, act] = events.find(([one]) => one.test(event)) ?? [];
    if (pattern === undefined || act === undefined) throw new Error(`A transcript has the unknown event '${event}'.`);
    act(...pattern.exec(event)?.slice(1) ?? []);
    server.settle();
  }

  #send(who: string, home: string, fields: Partial<Update>, forbidden?: string): void {
    const server = this.#server;
    const at = server.now;
    const ask = (): void => {
      const client = server.client(who, who, { spaces: { [forbidden ? home : '*']: 'all' } }).open(home);
      client.bring(home, client.update('note', null, { at, ...fields }));
      server.settle();
      server.machine.linkClosed(client.link, server.now);
      const { outcome, effects } = client.entries(home).find(({ id }) => id.replica === who) ?? {};
      if (outcome === undefined) return;
      const remarks = effects?.flatMap(({ row }) => row?.['remark'] ?? []).map((remark) => `, with the remark ${String(remark)}`);
      this.#say(`${who} is ${outcome.kind === 'rejected' ? `rejected with ${outcome.code}` : 'committed'}${remarks?.join('')}`);
      this.#waiting.delete(who);
    };
    this.#waiting.set(who, ask);
    ask();
  }

  /** The leader of another group passes this on. */
  #keepPlace(who: string, space: string): void {
    this.#server.machine.request(({ group }) => group.replayOrder?.receive({
      kind: 'turn', space: spaceOf(space), home: spaceOf(who), id: { replica: replicaOf(who), seq: 1 }, mutation: 'note',
      history: 'lost', us: 1, after: 0, writes: true, given: 'rw', users: [], awaitsRight: false, isAhead: true,
    }), () => undefined, this.#server.now);
  }

  #pass(seconds: number): void {
    for (let passed = 0; passed < seconds; passed += 2) {
      this.#server.pass(2_000);
      for (const ask of this.#waiting.values()) ask();
    }
  }

  #say(line: string): void {
    if (!this.lines.includes(`  ${line}`)) this.lines.push(`  ${line}`);
  }
}

/** Returns the transcript with the lines that follow from its events. */
export function play(written: string): string {
  const player = new Player(written.includes('> a recovery begins, and holds new work'));
  for (const line of written.split('\n').filter((one) => !one.startsWith('  '))) {
    player.lines.push(line);
    if (line.startsWith('> ')) player.play(line.slice(2));
  }
  return player.lines.join('\n');
}
