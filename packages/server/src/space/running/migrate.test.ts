import { describe, expect, it } from 'vitest';
import {
  decodeEntry, defineApp, encodeEntry, formOf, modelLimits, mutation, outcomeIn, table, unchecked,
  type AppDefinition, type CommitEntry, type OxbowError, type ReplicaId, type SpaceId, type Update,
  type Value,
} from '@oxbow/sdk/internal';
import { SpaceActor } from '../actor.js';
import { AppCode } from './app-code.js';
import type { Author } from '../ledger/author.js';
import { SERVER_REPLICA } from './migrate.js';
import type { StoredSpace } from '../store/state-store.js';

// reason: any text can be an id in a test.
const SPACE = 'team' as SpaceId;
// reason: any text can be an id in a test.
const ANN: Author = { replica: 'ann' as ReplicaId, user: 'ann', mayWrite: true };
const LIMITS = {
  keptEntriesMax: 100, keptCharsMax: 1e6, replicasPerSpaceMax: 10, replicasPerUserMax: 10, replicasActiveMax: 10, replicasListedMax: 10, spaceBytesMax: 1e9, liftCharsMax: 60,
  spaceFullBytes: 1e9,
};

interface Note {
  readonly id: string;
  /**
   * Each migration step appends its version to the text, so that the test sees how often it has
   * run.
   */
  readonly text: string;
}

/**
 * Returns a version of the app. Its migration steps append their version to the text of each row.
 */
const appOf = (version: number): AppDefinition => {
  const steps = [2, 3].filter((to) => to <= version);
  const migrate = Object.fromEntries(steps.map((to) => [to, (row: Note) => {
    if (row.id.startsWith('odd') && to === 2) throw new Error('cannot');
    return { ...row, text: `${row.text}+${to}` };
  }]));
  return defineApp({
    name: 'notes', version,
    tables: {
      note: table<Note>()({ key: 'id', migrate }),
      plain: table<Note>()({ key: 'id' }),
    },
    mutations: {
      put: mutation({ args: unchecked<Note>(), apply: (tx, a) => tx.note.put(a, { overwrite: true }) }),
      fill: mutation({
        args: unchecked<readonly Note[]>(),
        apply: (tx, notes) => notes.forEach((note) => tx.note.put(note, { overwrite: true })),
      }),
    },
  });
};

/** The stored data of one server. It applies all commits in order. */
class Store {
  stored: StoredSpace | undefined;
  readonly #keptEntries: number;

  constructor(keptEntries = Infinity) {
    this.#keptEntries = keptEntries;
  }

  lay(entries: readonly CommitEntry[]): void {
    for (const entry of entries) {
      const { csn, at, lamport, effects, id, user } = entry;
      const rows = new Map(this.stored?.rows.map((row) => [`${row.table} ${row.key}`, row]));
      for (const { table: name, key, row } of effects) {
        if (row === null) rows.delete(`${name} ${key}`);
        else rows.set(`${name} ${key}`, { table: name, key, row });
      }
      const ledger = new Map(this.stored?.ledger.map((line) => [line.replica, line]));
      ledger.set(id.replica, { replica: id.replica, seq: id.seq, user });
      const sorted = [...rows].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row);
      const entriesKept = [...this.stored?.entries ?? [], entry].slice(-this.#keptEntries);
      this.stored = {
        head: { csn, at, lamport }, rows: sorted, ledger: [...ledger.values()], entries: entriesKept,
      };
    }
  }

  texts(): string[] {
    return (this.stored?.rows ?? []).filter(({ table: name }) => name === 'note')
      // reason: all rows of this test's app are notes.
      .map(({ row }) => `${(row as unknown as Note).id} ${(row as unknown as Note).text}`);
  }
}

const wake = (store: Store, version: number, limits = LIMITS): SpaceActor =>
  new SpaceActor(SPACE, { app: appOf(version), code: new AppCode(), limits }, store.stored);

function write(actor: SpaceActor, seq: number, args: Value, name = 'put'): CommitEntry {
  const update: Update = {
    id: { replica: ANN.replica, seq }, lamport: seq * 100, context: { csn: 0, vector: {} },
    name, version: 1, args, at: 5,
  };
  const intake = actor.intake(update, ANN, 10);
  if (intake.kind !== 'executed') throw new Error(intake.kind);
  return intake.entry;
}

const never = (error: OxbowError): never => {
  throw error;
};
const migrate = (actor: SpaceActor, failed: (error: OxbowError) => void = never): CommitEntry[] =>
  actor.migrate(20, failed).map(({ entry }) => entry);

/** Returns a store with five notes that version 1 of the app has written. */
function notes(): Store {
  const store = new Store();
  const actor = wake(store, 1);
  store.lay([1, 2, 3, 4, 5].map((n) => write(actor, n, { id: `n${n}`, text: 'first' })));
  return store;
}

const all = (text: string): string[] => [1, 2, 3, 4, 5].map((n) => `n${n} ${text}`);

describe('a space whose rows were written by an older version of the app', () => {
  it('still has the results of all updates if the server crashes while it converts the rows', () => {
    const limits = { ...LIMITS, keptEntriesMax: 4 };
    const store = new Store(limits.keptEntriesMax);
    const actor = wake(store, 1, limits);
    for (let n = 1; n <= 12; n++) {
      const entry = write(actor, n, { id: `n${n}`, text: 'first' });
      store.lay([entry, ...actor.keepOutcomes(10).map((done) => done.entry)]);
    }
    store.lay([write(actor, 13, null, 'missing')]);
    const { csn: before = 0 } = store.stored?.head ?? {};
    for (;;) {
      const [next] = migrate(wake(store, 2, limits));
      if (next === undefined) break;
      store.lay([next]);
    }
    const { head, tables, outcomesSince } = wake(store, 2, limits).snapshots.for() ?? {};
    expect(head?.csn).toBeGreaterThan(before + limits.keptEntriesMax);
    expect(outcomesSince).toBe(0);
    expect(tables && outcomeIn(tables, { replica: ANN.replica, seq: 13 })?.outcome)
      .toMatchObject({ kind: 'rejected', code: 'mutation-unknown' });
  });

  it('is converted once, with commits of limited size', () => {
    const store = notes();
    const entries = migrate(wake(store, 2));
    expect(entries.length).toBeGreaterThan(2);
    expect(entries.map(({ id, csn }) => [id.replica, id.seq, csn]))
      .toEqual(entries.map((_, i) => [SERVER_REPLICA, i + 1, i + 6]));
    store.lay(entries);
    expect(store.texts()).toEqual(all('first+2'));
    expect(migrate(wake(store, 2))).toEqual([]);
    store.lay(migrate(wake(store, 3)));
    expect(store.texts()).toEqual(all('first+2+3'));
  });

  it('is converted by several migrations at once', () => {
    const store = notes();
    store.lay(migrate(wake(store, 3)));
    expect(store.texts()).toEqual(all('first+2+3'));
  });

  it.each([2, 3])('is converted completely by a server with app version %i if the conversion was interrupted', (next) => {
    const count = migrate(wake(notes(), 2)).length;
    for (let chosen = 0; chosen <= count; chosen++) {
      const store = notes();
      store.lay(migrate(wake(store, 2)).slice(0, chosen));
      store.lay(migrate(wake(store, next)));
      expect(store.texts()).toEqual(all(next === 2 ? 'first+2' : 'first+2+3'));
    }
  });

  it.each([2, 3])('is converted row by row if the time is always up, and version %i completes that', (next) => {
    const store = notes();
    const actor = wake(store, 2);
    const slice = (by: SpaceActor): void => store.lay(by.migrate(20, never, () => true).map(({ entry }) => entry));
    slice(actor);
    slice(actor);
    expect([actor.needsMigration, actor.isMigrationStopped]).toEqual([true, false]);
    expect(store.texts()).toEqual(['n1 first+2', 'n2 first+2', ...all('first').slice(2)]);
    for (const heir = wake(store, next); heir.needsMigration;) slice(heir);
    expect(store.texts()).toEqual(all(next === 2 ? 'first+2' : 'first+2+3'));
  });

  it('cannot be served by a server with the older version once the conversion has begun', () => {
    const store = notes();
    store.lay(migrate(wake(store, 2)).slice(0, 1));
    expect(() => wake(store, 1)).toThrow(expect.objectContaining({ code: 'app-older' }));
  });

  it('keeps a row that cannot be converted, reports it, and converts the others', () => {
    const store = notes();
    store.lay([write(wake(store, 1), 6, { id: 'odd', text: 'first' })]);
    const failed: string[] = [];
    store.lay(migrate(wake(store, 2), ({ code, message }) => failed.push(`${code} ${message}`)));
    expect(failed).toEqual(['bad-migration cannot']);
    expect(store.texts()).toEqual([...all('first+2'), 'odd first']);
    expect(migrate(wake(store, 2), ({ message }) => failed.push(`again ${message}`))).toEqual([]);
    store.lay(migrate(wake(store, 3), () => undefined));
    expect([failed.at(-1), store.texts().at(-1)]).toEqual(['again cannot', 'odd first']);
  });

  it('shuts out older pages only after all rows that had failed were tried again', () => {
    const store = notes();
    store.lay([write(wake(store, 1), 6, { id: 'odd', text: 'first' })]);
    store.lay([write(wake(store, 1), 7, { id: 'odder', text: 'first' })]);
    const app = { ...appOf(2), minVersion: 1 };
    const lenient = new SpaceActor(SPACE, { app, code: new AppCode(), limits: LIMITS }, store.stored);
    store.lay(migrate(lenient, () => undefined));
    const actor = wake(store, 2);
    const retryOneRow = () => actor.migrate(20, () => undefined, () => true);
    retryOneRow();
    expect([actor.needsMigration, formOf(actor.rows).minVersion]).toEqual([true, undefined]);
    retryOneRow();
    expect([actor.needsMigration, formOf(actor.rows).minVersion]).toEqual([false, 2]);
  });
});

describe('a new space', () => {
  it('gets the app version of its first commit, even if that is a rejected update', () => {
    const store = new Store();
    const actor = wake(store, 2);
    expect(migrate(actor)).toEqual([]);
    store.lay([write(actor, 1, { id: 'n1', text: 'second' })]);
    expect(migrate(wake(store, 2))).toEqual([]);
    expect(store.texts()).toEqual(['n1 second']);
    store.lay(migrate(wake(store, 3)));
    expect(store.texts()).toEqual(['n1 second+3']);
  });

  it('may begin with as many rows as one update can write, and can be read again', () => {
    const rows = Array.from({ length: modelLimits.writesMax }, (_, n) => ({ id: `n${n}`, text: '' }));
    const entry = write(wake(new Store(), 2), 1, rows, 'fill');
    expect(entry.outcome).toEqual({ kind: 'applied' });
    expect(decodeEntry(encodeEntry(entry)).effects).toHaveLength(modelLimits.writesMax + 1);
  });

  it('refuses updates under the id that the server itself uses', () => {
    const actor = wake(new Store(), 2);
    const thief = { ...ANN, replica: SERVER_REPLICA };
    const update: Update = {
      id: { replica: SERVER_REPLICA, seq: 1 }, lamport: 1, context: { csn: 0, vector: {} },
      name: 'put', version: 1, args: { id: 'n1', text: '' }, at: 5,
    };
    expect(actor.intake(update, thief, 10)).toMatchObject({ code: 'replica-not-yours' });
  });
});

it('the first commit of a space records the version of the app once, even if another group has waited for it', () => {
  const actor = new SpaceActor(SPACE, { app: appOf(2), code: new AppCode(), limits: LIMITS }, undefined);
  const written = actor.partEffects([{ table: 'note', key: 'a', row: { id: 'a', text: '' } }], {}, 1);
  expect(written).toHaveLength(2);
  // reason: any text can be an id in a test.
  const of = { space: 'home' as SpaceId, csn: 1, id: { replica: ANN.replica, seq: 1 } };
  expect(actor.commitPart(written, of, { now: 1 }).entry.effects).toEqual(written);
  expect(actor.partEffects([], {}, 1)).toEqual([]);
});
