/**
 * The Grafana dashboard. `npm run docs` writes deploy/monitoring/dashboard.json from it, because
 * the JSON repeats some thirty lines for each panel.
 *
 * Lines are added up by `instance`, so that they look the same with `--processes`.
 */

export interface Query {
  readonly expr: string;
  readonly legend: string;
}

export interface Panel {
  readonly title: string;
  readonly about: string;
  /** One of Grafana's units. */
  readonly unit: string;
  readonly queries: readonly Query[];
  /** Set for a single number. It is red from this value on. */
  readonly stat?: { readonly badFrom?: number };
}

export interface Row {
  readonly title: string;
  /** Only this engine has the metrics. */
  readonly engine?: 'embedded' | 'postgres';
  readonly panels: readonly Panel[];
}

const CHOSEN = '{job="$job",instance=~"$instance"}';
const now = (name: string): string => `oxbow_${name}${CHOSEN}`;
const rate = (name: string): string => `rate(${now(name)}[$__rate_interval])`;
const increase = (name: string): string => `increase(${now(name)}[$__rate_interval])`;
/** Leaves out NaN, which would spoil a sum. */
const known = (name: string): string => `${now(name)} >= 0`;

const sum = (legend: string, expr: string): Query => ({ legend, expr: `sum(${expr})` });
const max = (legend: string, expr: string): Query => ({ legend, expr: `max(${expr})` });
const byNode = (how: 'sum' | 'min' | 'max', expr: string, what = ''): Query =>
  ({ legend: `{{instance}} ${what}`.trim(), expr: `${how} by (instance) (${expr})` });
const byCode = (expr: string): Query => ({ legend: '{{code}}', expr: `sum by (code) (${expr})` });
const quantile = (part: number, name: string): Query => ({
  legend: `p${part * 100}`, expr: `histogram_quantile(${part}, sum by (le) (${rate(`${name}_bucket`)}))`,
});
const quantiles = (name: string): Query[] => [quantile(0.5, name), quantile(0.99, name)];
const slowestByNode = (name: string): Query => ({
  legend: '{{instance}}', expr: `histogram_quantile(0.99, sum by (instance, le) (${rate(`${name}_bucket`)}))`,
});

const graph = (title: string, unit: string, about: string, ...queries: Query[]): Panel =>
  ({ title, unit, about, queries });
const stat = (title: string, unit: string, about: string, expr: string, badFrom?: number): Panel =>
  ({ title, unit, about, queries: [{ expr, legend: '' }], stat: badFrom === undefined ? {} : { badFrom } });

export const rows: readonly Row[] = [
  {
    title: 'Health',
    panels: [
      stat('Nodes ready', 'none', 'Nodes whose /readyz answers 200.', `sum(min by (instance) (${now('ready')}))`),
      stat('Nodes not ready', 'none', 'Nodes that are down, or serve no clients.',
        `count(up${CHOSEN}) - (sum(min by (instance) (${now('ready')})) or vector(0))`, 1),
      stat('Clients', 'short', 'Connected clients.', `sum(${now('links')})`),
      stat('Commits', 'ops', 'Commits per second, each counted once.', `sum(${rate('slot_entries_sum')})`),
      stat('Commit time, p99', 's', 'From the arrival of an update until it is on disk.',
        quantile(0.99, 'commit_seconds').expr, 1),
      stat('Stuck spaces', 'none', 'Spaces that wait for a silent coordinator.', `sum(${now('spaces_stuck')})`, 1),
      graph('Processor', 'percentunit', 'The busiest process of each node. A process runs the app on one core.',
        byNode('max', `rate(process_cpu_seconds_total${CHOSEN}[$__rate_interval])`)),
      graph('Delay of the event loop, p99', 's', 'Grows when a process lacks processor time, or mutations are slow.',
        byNode('max', `nodejs_eventloop_lag_p99_seconds${CHOSEN}`)),
      graph('Memory', 'bytes', 'Resident memory of all processes of a node.',
        byNode('sum', `process_resident_memory_bytes${CHOSEN}`)),
    ],
  },
  {
    title: 'Clients',
    panels: [
      graph('Connected', 'short', 'Clients on each node.', byNode('sum', now('links'))),
      graph('Connections', 'ops', 'Many new connections at once follow a restart or a broken network.',
        sum('opened', rate('links_opened_total')), sum('refused', rate('links_refused_total'))),
      graph('Ended connections', 'ops', 'docs/errors.md explains the codes.', byCode(rate('links_closed_total'))),
    ],
  },
  {
    title: 'Commits',
    panels: [
      graph('Updates', 'ops', 'Rejections come from the rules of the app, refusals from missing rights.',
        sum('committed', rate('slot_entries_sum')), sum('of these rejected', rate('entries_rejected_total')),
        sum('refused', rate('updates_refused_total')), sum('duplicates', rate('updates_duplicate_total'))),
      graph('Commit time', 's', 'From the arrival of the first update of a batch until the batch is on disk.',
        ...quantiles('commit_seconds')),
      graph('Waiting', 'short', 'Clients wait when a space is being loaded or held, or the log is full.',
        sum('commits not on disk', now('entries_in_flight')), sum('clients', now('links_waiting'))),
    ],
  },
  {
    title: 'Transactions',
    panels: [
      graph('Updates over several spaces', 'ops', 'They need a two-phase commit if their spaces have different leaders or logs.',
        sum('committed', rate('transactions_total')), sum('two-phase commits', rate('two_phase_seconds_count'))),
      graph('Time of a two-phase commit', 's', 'With all its attempts.', ...quantiles('two_phase_seconds')),
      graph('Repeats', 'ops', 'Many repeats mean that updates compete for the same rows, or that a node is silent.',
        sum('attempts repeated', rate('two_phase_repeats_total')), sum('given up', rate('two_phase_given_up_total')),
        sum('conflicts of transact', rate('transact_conflicts_total'))),
    ],
  },
  {
    title: 'Spaces',
    panels: [
      graph('Open spaces', 'short', 'Spaces in memory.', byNode('sum', now('spaces'))),
      graph('Memory for spaces', 'percentunit', 'The part of the limit that open spaces take.',
        byNode('max', `${now('spaces_bytes')} / ${now('spaces_bytes_max')}`)),
      graph('Quotas', 'percentunit', 'At 100% a space rejects updates, and a user must wait.',
        max('fullest space', now('space_fullest_ratio')), max('busiest user', now('user_quota_used_ratio'))),
      graph('Loads', 'ops', 'Many loads and drops mean that the spaces in use do not fit into memory.',
        sum('loaded', rate('spaces_loaded_total')), sum('dropped', rate('spaces_dropped_total'))),
      graph('Damaged spaces', 'none', 'Clients cannot open these spaces. `oxbow cluster doctor` names them.',
        byNode('sum', now('spaces_damaged'))),
      graph('Damaged commits', 'none', 'Spaces in which one was found in the last day. No row is lost, but check the disk.',
        byNode('sum', now('spaces_with_damaged_commits'))),
    ],
  },
  {
    title: 'Several nodes',
    panels: [
      graph('Partitions led', 'none', 'All nodes should lead about as many.', byNode('sum', now('partitions_led'))),
      graph('Partitions without a leader', 'none', 'Normal for some seconds after a failure.',
        byNode('max', now('partitions_leaderless'))),
      graph('Links to other nodes', 'none', 'Each node should be linked with all others.',
        byNode('min', now('peers_linked'))),
    ],
  },
  {
    title: 'Disk and the past (embedded engine)',
    engine: 'embedded',
    panels: [
      graph('Free space', 'bytes', 'When the disk is full, the server stops.', byNode('min', now('disk_free_bytes'))),
      graph('Log and state', 'bytes', 'The files in the data directory.',
        byNode('sum', now('log_size_bytes'), 'log'), byNode('sum', now('state_size_bytes'), 'state')),
      graph('The past', 'bytes', 'The part of the state that --history keeps.', byNode('sum', known('past_size_bytes'))),
      graph('Sync of the log, p99', 's', 'Every commit waits for one.', slowestByNode('log_fsync_seconds')),
      graph('Write of the state, p99', 's', 'No client waits for it.', slowestByNode('store_apply_seconds')),
      graph('Batches not in the state yet', 'short', 'Keeps growing if the disk cannot follow.',
        byNode('sum', now('slots_unapplied'))),
    ],
  },
  {
    title: 'Built-in cluster (embedded engine)',
    engine: 'embedded',
    panels: [
      graph('Leader of the system group', 'none', '1 on the node that leads.', byNode('max', now('leading'))),
      graph('Partitions at risk', 'none', 'Stopped partitions lack a majority. Frail ones stop at the next failure.',
        max('stopped', now('partitions_stopped')), max('frail', now('partitions_frail'))),
      graph('Moves', 'none', 'Partitions move when nodes are added or drained.',
        max('under way', now('partitions_moving')), max('waiting', now('partition_moves_waiting')),
        max('regrouping', now('partitions_regrouping')), max('stuck regroupings', now('regroupings_stuck'))),
      graph('Lag', 'short', 'Chosen slots that are not in the state on disk.',
        byNode('sum', `${now('apply_lag_slots')} + ${now('partitions_lag_slots')}`)),
      graph('Waiting for the network', 'bytes', 'Bytes for other nodes that are not sent yet.',
        byNode('sum', now('peers_buffered_bytes'))),
      graph('Time', 's', 'Commits wait until their timestamps have certainly passed.',
        max('uncertainty', known('clock_width_seconds')), max('commit wait, p99', now('clock_wait_seconds'))),
    ],
  },
  {
    title: 'Database and the past (PostgreSQL)',
    engine: 'postgres',
    panels: [
      graph('Can write', 'none', '1 while the node writes to the database.', byNode('min', now('database_up'))),
      graph('Time of a write', 's', 'Every commit waits for one.', ...quantiles('database_write_seconds')),
      graph('Commits in a write', 'short', 'Batches grow with the load.', {
        legend: 'mean',
        expr: `sum(${rate('database_write_commits_sum')}) / sum(${rate('database_write_commits_count')})`,
      }),
      graph('Failed statements', 'ops', 'They are repeated. docs/errors.md explains the codes.',
        byCode(rate('database_failures_total')), sum('batches sent again', rate('database_write_repeats_total'))),
      graph('Living nodes', 'none', 'As each node has read them from the database.', byNode('min', now('database_nodes'))),
      graph('Failures of nodes and database', 'none', 'A new history means that the database may have lost commits.',
        sum('take-overs', increase('database_takeovers_total')), sum('new terms', increase('database_terms_total')),
        sum('new histories', increase('database_new_histories_total'))),
      graph('Loans', 'ops', 'A node lends a space for a two-phase commit, and takes it back if the borrower is silent.',
        sum('given', rate('loans_given_total')), sum('taken back', rate('loans_taken_back_total'))),
      graph('Size of the schema', 'bytes', 'All tables with their indexes.', max('size', known('database_size_bytes'))),
      graph('The past', 'bytes', 'The part of the schema that --history keeps.',
        max('size', known('database_past_size_bytes'))),
    ],
  },
];

/** The query behind each variable of the dashboard. */
export const variables = {
  job: { series: 'oxbow_ready', isMulti: false },
  instance: { series: 'up{job="$job"}', isMulti: true },
};

const datasource = { type: 'prometheus', uid: '${datasource}' };
const COLUMNS = 24;

export function dashboardJson(): string {
  const dashboard = {
    uid: 'oxbow', title: 'Oxbow', tags: ['oxbow'], schemaVersion: 39, editable: true,
    description: 'One installation of the Oxbow server. docs/reference/metrics.md explains its metrics.',
    time: { from: 'now-3h', to: 'now' }, refresh: '30s', graphTooltip: 1,
    templating: {
      list: [
        { type: 'datasource', name: 'datasource', label: 'Data source', query: 'prometheus' },
        ...Object.entries(variables).map(([name, { series, isMulti }]) => ({
          type: 'query', name, datasource, query: `label_values(${series}, ${name})`, refresh: 2, sort: 1,
          ...(isMulti && {
            multi: true, includeAll: true, allValue: '.+', current: { text: 'All', value: '$__all' },
          }),
        })),
      ],
    },
    panels: laidOut().map((panel, at) => ({ id: at + 1, ...panel })),
  };
  return `${JSON.stringify(dashboard, undefined, 2)}\n`;
}

/** Fills the grid from left to right. */
function laidOut(): object[] {
  let [x, y] = [0, 0];
  const next = (w: number, h: number): object => {
    const place = { x, y, w, h };
    x = (x + w) % COLUMNS;
    if (x === 0) y += h;
    return place;
  };
  return rows.flatMap(({ title, panels }) => {
    const head = { type: 'row', title, collapsed: false, panels: [], gridPos: next(COLUMNS, 1) };
    const placed = panels.map((panel) =>
      ({ ...jsonOf(panel), gridPos: panel.stat === undefined ? next(8, 7) : next(4, 4) }));
    if (x !== 0) throw new Error(`The panels of '${title}' do not fill their last line.`);
    return [head, ...placed];
  });
}

function jsonOf({ title, about: description, unit, queries, stat: single }: Panel): object {
  const targets = queries.map(({ expr, legend: legendFormat }, at) => ({
    refId: String.fromCharCode(65 + at), datasource, expr,
    ...(single === undefined ? { legendFormat } : { instant: true }),
  }));
  const common = { title, description, datasource, targets };
  if (single === undefined) {
    return {
      type: 'timeseries', ...common,
      fieldConfig: { defaults: { unit, min: 0, custom: { fillOpacity: 8, showPoints: 'never' } }, overrides: [] },
      options: {
        legend: { showLegend: true, displayMode: 'list', placement: 'bottom', calcs: [] },
        tooltip: { mode: 'multi', sort: 'desc' },
      },
    };
  }
  const { badFrom } = single;
  const steps = badFrom === undefined
    ? [{ value: null, color: 'text' }]
    : [{ value: null, color: 'green' }, { value: badFrom, color: 'red' }];
  // A quantile is NaN while nothing is committed.
  const mappings = [{ type: 'special', options: { match: 'nan', result: { text: '–', color: 'text' } } }];
  return {
    type: 'stat', ...common,
    fieldConfig: {
      defaults: { unit, mappings, color: { mode: 'thresholds' }, thresholds: { mode: 'absolute', steps } },
      overrides: [],
    },
    options: { colorMode: 'value', graphMode: 'none', reduceOptions: { calcs: ['last'] } },
  };
}
