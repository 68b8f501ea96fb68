/**
 * The page of upgrades.browser.long.test.ts. It can open the same store with either version of the
 * app.
 */
import { indexedDb, openReplica, server, tabs } from '@oxbow/sdk';
import type { Replica, Space } from '@oxbow/sdk';
import { apps, type Version } from './upgrade-app.js';

type App = (typeof apps)[1];

const reports: string[] = [];
let replica: Replica<App> | undefined;
let space: Space<App> | undefined;

export interface Opening {
  readonly version: Version;
  readonly server: string;
  readonly user?: string;
  /** If true, the page shares its store with the other tabs. */
  readonly shared?: boolean;
}

const page = {
  /** Returns the replica's id. */
  open: async (opening: Opening): Promise<string> => {
    const sync = [server(opening.server, { token: `dev:${opening.user ?? 'ann'}` })];
    replica = await openReplica({
      app: apps[opening.version], dev: true,
      storage: indexedDb('tasks', { waitForLock: true }),
      sync: opening.shared === true ? [...sync, tabs()] : sync,
      onReport: (error) => reports.push(error.code),
    });
    space = await replica.open('team', { wait: false });
    return replica.id;
  },

  /**
   * Calls a mutation by its name. Resolves with its outcome when the update has reached `stage`, or
   * earlier if the outcome is known before.
   */
  mutate: async (
    name: string, args: object, stage: 'local' | 'saved' | 'committed' = 'saved',
  ): Promise<string> => {
    // reason: the types know only the mutations of one version, and the page calls those of both.
    const calls = mustSpace().mutate as unknown as Record<string, (args: object) => Receipt>;
    const receipt = calls[name]?.(args);
    if (receipt === undefined) throw new Error(`there is no ${name} here`);
    return (await receipt.until(stage === 'committed' ? 'decided' : stage)).kind;
  },
  rows: (view: 'tentative' | 'committed' = 'tentative'): string[] =>
    mustSpace().query((tx) => tx.task.all().map(rowText), { view }),
  /** Finds tasks with the index that only version 2 has. */
  inState: (state: 'open' | 'done'): string[] =>
    mustSpace().query((tx) => tx.task.index('byState').get(state).all().map(({ id }) => id)),
  pending: (): string[] => mustSpace().pending().map(({ name }) => name),
  conflicts: (): string[] => mustSpace().conflicts.map(({ outcome }) => outcome.kind),
  csn: (): number => mustSpace().summary().csn,
  /** The codes of the errors with which the server refuses this client. */
  refusals: (): string[] =>
    mustSpace().health.links.flatMap(({ code }) => (code === undefined ? [] : [code])),
  stalled: (): string | undefined => mustSpace().health.stalled?.code,
  reports: (): readonly string[] => reports,
  close: async (): Promise<void> => replica?.close({ discard: true }),
};

type Receipt = ReturnType<Space<App>['mutate']['add']>;

/** Describes a task in one line, such as `a: title, open, migrated 1, edited 0`. */
function rowText({ id, title, edits, done, state, migrations }: Row): string {
  const form = migrations === undefined ? 'as of version 1' : `migrated ${migrations}`;
  return `${id}: ${title}, ${state ?? (done === true ? 'done?' : 'open?')}, ${form}, edited ${edits}`;
}

interface Row {
  readonly id: string;
  readonly title: string;
  readonly edits: number;
  readonly done?: boolean;
  readonly state?: string;
  readonly migrations?: number;
}

function mustSpace(): Space<App> {
  if (space === undefined) throw new Error('No space is open on this page');
  return space;
}

export type UpgradesPage = typeof page;
Object.assign(globalThis, { upgrades: page });
