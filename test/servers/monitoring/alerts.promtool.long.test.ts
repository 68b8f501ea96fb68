/** Runs the alert rules on made-up series, with `promtool`. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findProgram } from '../../../scripts/programs.mjs';
import { ALERTS_FILE } from './prometheus.js';

/** The values of each series, one for each minute. `1+2x9` is 1, 3, … 19, and `_` is no value. */
type Series = Readonly<Record<string, string>>;

interface Case {
  /** The alert fires at minute 20, and no other alert does. */
  readonly fires: Series;
  /** No alert fires at minute 20. */
  readonly silent: readonly Series[];
  readonly severity: 'warning' | 'critical';
  /** Default: `NODE`. */
  readonly labels?: string;
}

const JOB = 'job="oxbow"';
const NODE = `${JOB},instance="a:8787"`;
const [MI, GI] = [2 ** 20, 2 ** 30];
const always = (value: number): string => `${value}x20`;
/** `bad` only at the last minute. */
const briefly = (good: number, bad: number): string => `${good}x19 ${bad}`;

const level = (name: string, good: number, bad: number): Pick<Case, 'fires' | 'silent'> =>
  ({ fires: { [name]: always(bad) }, silent: [{ [name]: always(good) }, { [name]: briefly(good, bad) }] });

/** For damage, which is never a passing matter. */
const atOnce = (name: string): Pick<Case, 'fires' | 'silent'> =>
  ({ fires: { [name]: briefly(0, 1) }, silent: [{ [name]: always(0) }] });

function slow(name: string, limit: number): Pick<Case, 'fires' | 'silent'> {
  const withFast = (ofThousand: number): Series => ({
    [`${name}_bucket,le="${limit}"`]: `0+${ofThousand}x20`,
    [`${name}_bucket,le="5"`]: '0+1000x20', [`${name}_bucket,le="+Inf"`]: '0+1000x20',
  });
  const idle = { [`${name}_bucket,le="5"`]: always(9), [`${name}_bucket,le="+Inf"`]: always(9) };
  return { fires: withFast(980), silent: [withFast(995), idle] };
}

const disk = (free: number, size: number): Series =>
  ({ oxbow_disk_free_bytes: always(free), oxbow_disk_size_bytes: always(size) });

const cases: Readonly<Record<string, Case>> = {
  OxbowDown: { ...level('up', 1, 0), severity: 'critical' },
  OxbowAbsent: { fires: { up: '1x5' }, silent: [{ up: '1x17 stale' }], severity: 'critical', labels: '' },
  OxbowNotReady: { ...level('oxbow_ready', 1, 0), severity: 'critical' },
  OxbowRestarting: {
    fires: { process_start_time_seconds: '1x5 2x4 3x4 4x4' },
    silent: [{ process_start_time_seconds: '1x5 2x4 3x9' }], severity: 'warning',
  },
  OxbowOverloaded: { ...level('nodejs_eventloop_lag_p99_seconds', 0.2, 0.3), severity: 'warning' },
  OxbowOpenFilesLow: {
    fires: { process_open_fds: always(900), process_max_fds: always(1_024) },
    silent: [{ process_open_fds: always(800), process_max_fds: always(1_024) }], severity: 'warning',
  },
  OxbowCommitsSlow: { ...slow('oxbow_commit_seconds', 1), severity: 'warning' },
  OxbowUpdatesFail: {
    fires: { 'oxbow_rejections_total,code="mutation-failed"': '0+1x20' },
    silent: [{ 'oxbow_rejections_total,code="room-taken"': '0+9x20' }, { 'oxbow_rejections_total,code="mutation-failed"': '0x14 1x5' }],
    severity: 'critical', labels: JOB,
  },
  OxbowAppCodeStopped: {
    fires: { oxbow_app_code_stops_total: '0x14 1x5' }, silent: [{ oxbow_app_code_stops_total: always(1) }], severity: 'warning',
  },
  OxbowAppVersionsDiffer: {
    fires: { 'oxbow_app_version,node="a"': always(1), 'oxbow_app_version,node="b"': always(2) },
    silent: [{ 'oxbow_app_version,node="a"': '1x10 2x9', 'oxbow_app_version,node="b"': always(2) }],
    severity: 'warning', labels: JOB,
  },
  OxbowReleaseProblem: { ...level('oxbow_release_problems', 0, 1), severity: 'warning' },
  OxbowSpaceNearlyFull: { ...level('oxbow_space_fullest_ratio', 0.79, 0.8), severity: 'warning' },
  OxbowSpaceDamaged: { ...atOnce('oxbow_spaces_damaged'), severity: 'critical' },
  OxbowDataSetBack: { ...atOnce('oxbow_spaces_set_back'), severity: 'critical' },
  OxbowCommitDamaged: { ...atOnce('oxbow_spaces_with_damaged_commits'), severity: 'warning' },
  OxbowSpacesStuck: { ...level('oxbow_spaces_stuck', 0, 1), severity: 'critical' },
  OxbowTransactionsGivenUp: {
    fires: { oxbow_two_phase_given_up_total: '0+1x20' },
    silent: [{ oxbow_two_phase_given_up_total: '0x9 7x10' }], severity: 'warning',
  },
  OxbowDiskLow: {
    fires: disk(9 * GI, 100 * GI),
    // The last one is a node that cannot read its disk.
    silent: [disk(11 * GI, 4_000 * GI), disk(600 * MI, 4 * GI), disk(300 * MI, GI), disk(0, 0)],
    severity: 'warning',
  },
  OxbowDiskAlmostFull: {
    fires: { ...disk(0, 100 * GI), oxbow_disk_free_bytes: `${50 * GI}x17 ${2 * GI}x2` },
    silent: [{ ...disk(0, 100 * GI), oxbow_disk_free_bytes: `${50 * GI}x17 ${3 * GI}x2` }],
    severity: 'critical',
  },
  OxbowDiskSlow: { ...slow('oxbow_log_fsync_seconds', 0.2), severity: 'warning' },
  OxbowFilesLost: { ...level('oxbow_files_lost', 0, 1), severity: 'critical', labels: JOB },
  OxbowFilesMissing: { ...level('oxbow_files_missing', 0, 1), severity: 'warning' },
  OxbowVoterMissing: {
    fires: { oxbow_peers_linked: always(1), oxbow_voters: always(3) },
    silent: [
      { oxbow_peers_linked: always(2), oxbow_voters: always(3) },
      { oxbow_peers_linked: always(0), oxbow_voters: always(1) },
    ],
    severity: 'warning',
  },
  OxbowLeaderUnstable: {
    fires: { oxbow_leader_changes: '0+1x20' },
    // The second one is a restart.
    silent: [{ oxbow_leader_changes: '50x14 54x5' }, { oxbow_leader_changes: '50x14 2x5' }], severity: 'warning',
  },
  OxbowRegroupingStuck: { ...level('oxbow_regroupings_stuck', 0, 1), severity: 'warning' },
  OxbowPartitionsStopped: {
    ...level('oxbow_partitions_stopped', 0, 3), severity: 'critical',
    fires: { oxbow_partitions_stopped: always(3), oxbow_partitions_leaderless: always(3) },
  },
  OxbowPartitionsLeaderless: { ...level('oxbow_partitions_leaderless', 0, 3), severity: 'critical' },
  OxbowPartitionsFrail: { ...level('oxbow_partitions_frail', 0, 3), severity: 'warning' },
  OxbowClockUnbound: { ...level('oxbow_clock_unbound', 0, 1), severity: 'warning' },
  OxbowClockWrong: { ...level('oxbow_clocks_off', 0, 1), severity: 'warning', labels: JOB },
  OxbowDatabaseDown: {
    ...level('oxbow_database_up', 1, 0), severity: 'critical',
    fires: {
      'oxbow_database_up': always(0), 'oxbow_ready': always(0), 'oxbow_partitions_leaderless': always(3),
      'oxbow_database_failures_total,code="database-away"': '0+60x20',
    },
  },
  OxbowDatabaseFailures: {
    fires: { 'oxbow_database_up': always(1), 'oxbow_database_failures_total,code="database-busy"': '0+1x20' },
    silent: [{ 'oxbow_database_up': always(1), 'oxbow_database_failures_total,code="database-away"': '0x9 30x10' }],
    severity: 'warning', labels: `${NODE},code="database-busy"`,
  },
  OxbowDatabaseSlow: { ...slow('oxbow_database_write_seconds', 0.5), severity: 'warning' },
  OxbowNodeFenced: {
    fires: { oxbow_database_terms_total: '1x5 2x4 3x4 4x4' },
    silent: [{ oxbow_database_terms_total: '1x9 2x10' }], severity: 'warning',
  },
  OxbowLoansLost: {
    fires: { oxbow_loans_lost_total: '0x9 1x2 2x2 3x4' },
    silent: [{ oxbow_loans_lost_total: '0x9 1x10' }], severity: 'warning',
  },
  OxbowHistoryRenewed: {
    fires: { oxbow_database_new_histories_total: '_x15 1x5' },
    silent: [{ oxbow_database_new_histories_total: always(0) }], severity: 'critical',
  },
};

function promtool(...args: readonly string[]): { readonly status: number | null; readonly said: string } {
  const { status, stdout, stderr } = spawnSync(findProgram('promtool') ?? 'promtool', args, { encoding: 'utf8' });
  return { status, said: stdout + stderr };
}

/** A test of promtool: exactly these alerts fire at this minute. */
const scene = (name: string, series: Series, firing: readonly string[], minute = 20) => ({
  name, interval: '1m',
  input_series: Object.entries({ up: `1x${minute}`, ...series }).map(([key, values]) => {
    const [metric, ...labels] = key.split(',');
    return { series: `${metric ?? ''}{${[NODE, ...labels].join(',')}}`, values };
  }),
  promql_expr_test: [{
    // The comment tells in a failure which test it was.
    expr: `ALERTS{alertstate="firing"} # ${name}`, eval_time: `${minute}m`,
    exp_samples: firing.map((labels) => ({ labels: `ALERTS{alertstate="firing",${labels}}`, value: 1 })),
  }],
});

test('promtool accepts the alert rules', () => {
  const { status, said } = promtool('check', 'rules', '--lint-fatal', ALERTS_FILE);
  expect(status, said).toBe(0);
});

test('each alert has a test, and its texts name only labels that it has', () => {
  const rules = readFileSync(ALERTS_FILE, 'utf8').split('- alert: ').slice(1)
    .map((text) => ({ name: /\w+/.exec(text)?.[0] ?? '', text }));
  expect(rules.map(({ name }) => name)).toEqual(Object.keys(cases));
  const unknown = rules.flatMap(({ name, text }) => (text.match(/(?<=\$labels\.)\w+/g) ?? [])
    .filter((label) => !(cases[name]?.labels ?? NODE).includes(`${label}=`)).map((label) => `${name}: ${label}`));
  expect(unknown).toEqual([]);
});

test('each alert fires alone when its problem lasts, and is silent otherwise', () => {
  const renewed = { oxbow_database_new_histories_total: '0x70 1x80' };
  const tests = [
    ...Object.entries(cases).flatMap(([name, { fires, silent, severity, labels = NODE }]) => [
      scene(`${name} fires`, fires, [`alertname="${name}",severity="${severity}",${labels}`]),
      ...silent.map((series, at) => scene(`${name} is silent (${at})`, series, [])),
    ]),
    scene('an old node renews the history', renewed, [`alertname="OxbowHistoryRenewed",severity="critical",${NODE}`], 80),
    scene('that was over an hour ago', renewed, [], 140),
    scene('and Prometheus was away an hour ago', { oxbow_database_new_histories_total: '1x9 _x20 1x60' }, [], 80),
  ];
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-alerts-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // JSON is YAML.
  writeFileSync(join(folder, 'tests.yaml'), JSON.stringify({ rule_files: [ALERTS_FILE], tests }));
  const { status, said } = promtool('test', 'rules', join(folder, 'tests.yaml'));
  expect(status, said).toBe(0);
});
