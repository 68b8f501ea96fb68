import { expect, test } from 'vitest';
import type { DatabaseFacts, DatabaseNode, DatabaseStatus } from '../cluster/status/database-status.js';
import type { DatabaseActivity, DatabaseCheckup } from '../engine/prepared-engine.js';
import { diagnose } from './cluster-doctor.js';

const spread = { count: 9, p50: 1, p99: 3, max: 4 };
const nodeOf = (name: string, more: Partial<DatabaseNode> = {}): DatabaseNode => ({
  name, isSelf: name === 'a', isUp: true, isSilent: false, via: undefined, partitions: 512, version: '1',
  peerAddress: `${name}:1`, clientUrl: `ws://${name}/sync`, roundTripMs: 1, problem: undefined, ...more,
});
const SETTINGS = {
  standbyNames: '*', synchronousCommit: 'on', hasFsync: true, hasChecksums: true, connections: 9, connectionsMax: 100, clockAheadMs: 0,
};

interface Changes {
  readonly b?: Partial<DatabaseNode>;
  readonly database?: Partial<DatabaseFacts>;
  readonly status?: Partial<DatabaseStatus>;
  readonly settings?: Partial<DatabaseCheckup> | { readonly error: string };
}

function troublesOf({ b, database, status, settings }: Changes): string[] {
  return diagnose({
    engine: 'postgres', node: 'a', version: '1', state: 'ready', commit: spread, commits: 0, wallMs: 0,
    proposalsInFlight: 0, partitions: { count: 1024, unowned: 0 }, nodes: [nodeOf('a'), nodeOf('b', b)],
    database: {
      url: 'postgres://x@y/z', schema: 'oxbow', isSynchronous: true, history: 'h', roundTrip: spread,
      lineage: { origin: 'o', timeline: '1' }, problem: undefined, ...database,
    },
    ...status,
  }, { database: { ...SETTINGS, ...settings } })
    .filter(({ level }) => level !== 'ok').map(({ level, code }) => `${level} ${code}`);
}

const untimed = { lineage: { origin: 'o' } };
const session = { pid: 7, user: 'analyst', application: 'psql', seconds: 3, age: 5 };
const activity = (more: Partial<DatabaseActivity>) =>
  ({ activity: { blockers: [], oldest: session, standbys: 1, awaitsStandby: false, ...more } });

test.each<[string, Changes, string[]]>([
  ['all is well', {}, []],
  ['shares differ by the remainder', { b: { partitions: 511 } }, []],
  ['shares differ by more', { b: { partitions: 510 } }, ['warning shares-uneven']],
  ['partitions are free', { b: { partitions: 0 }, status: { partitions: { count: 1024, unowned: 512 } } }, ['warning partitions-unowned']],
  ['the database has no checksums', { settings: { hasChecksums: false } }, ['warning database-checksums-off']],
  ['there is one node', { status: { nodes: [nodeOf('a')] } }, ['warning no-tolerance']],
  ['a running node has no link', { b: { isUp: false } }, ['error node-unreachable']],
  ['a link is relayed', { b: { via: 'c' } }, ['warning link-broken']],
  ['a node has died', { b: { isUp: false, isSilent: true } }, ['warning node-silent']],
  ['two nodes have one name', { b: { name: 'a', isUp: false } }, ['error peer-name-taken']],
  ['versions differ', { b: { version: '2' } }, ['warning versions-differ']],
  ['the database is away', {
    b: { isUp: false }, settings: { error: 'away' }, database: { problem: { code: 'database-away', message: '' } },
  }, ['error database-away']],
  ['the settings cannot be read', { settings: { error: 'refused' } }, ['warning database-unchecked']],
  ['batches are slow', { database: { roundTrip: { ...spread, p50: 80 } } }, ['warning database-slow']],
  ['the promise has no standby', { settings: { standbyNames: '' } }, ['warning database-not-synchronous']],
  ['commits do not wait for the standby', { settings: { synchronousCommit: 'local' } }, ['warning database-not-synchronous']],
  ['nothing is promised', { settings: { standbyNames: '' }, database: { isSynchronous: false } }, []],
  ['a distributed database keeps the promise', { settings: { standbyNames: '' }, database: untimed }, []],
  ['failovers go unnoticed', { database: { ...untimed, isSynchronous: false } }, ['warning timeline-unknown']],
  ['versions of the app differ', { status: { nodes: [nodeOf('a', { appVersion: 1 }), nodeOf('b', { appVersion: 2, partitions: 0 })] } },
    ['warning app-versions-differ']],
  ['another session is at work', { settings: activity({}) }, []],
  ['a session blocks', { settings: activity({ blockers: [session] }) }, ['error database-blocked']],
  ['rows are locked', { settings: activity({}), database: { lockedSpaces: ['team'] } }, ['error spaces-locked']],
  ['a transaction is old', { settings: activity({ oldest: { ...session, seconds: 900 } }) }, ['warning database-old-transaction']],
  ['the synchronous standby is gone', { settings: activity({ standbys: 0 }) }, ['error database-standby-missing']],
  ['no standby is wanted', { settings: { ...activity({ standbys: 0 }), standbyNames: '' }, database: { isSynchronous: false } }, []],
  ['connections run out', { settings: { connections: 95 } }, ['warning database-connections-low']],
  ['the clock of the database is behind', { settings: { clockAheadMs: -9_000 } }, ['warning clock-offset']],
])('the doctor judges nodes on a database when %s', (_, changes, expected) => {
  expect(troublesOf(changes)).toEqual(expected);
});
