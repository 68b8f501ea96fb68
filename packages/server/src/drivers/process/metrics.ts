/** Keeps the metrics of metric-list.ts, and writes them for Prometheus. */
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { Counter as NodeCounter } from '../../clients/outputs.js';
import type { Histogram as NodeHistogram } from '../../group/parts/outputs.js';
import { UNUSED_SAMPLE_MS, watchEventLoopLag } from './event-loop-lag.js';
import {
  METRIC_TOPICS, type CounterName, type EngineName, type Figures, type HistogramName,
} from './metric-list.js';

/** Events that the host reports when they happen. */
export interface Meter {
  count(counter: NodeCounter, by: number): void;
  observe(histogram: NodeHistogram, value: number): void;
  linkClosed(code: string): void;
  rejected?(code: string): void;
}

export interface MetricsParts {
  /**
   * A server has only the metrics of its engine: 0 free bytes on a node without a disk would raise
   * alerts.
   */
  readonly engine: EngineName;
  readonly version: string;
  /** Called once for each text, because hundreds of partitions are added up there. */
  readonly figures: () => Figures;
}

export interface Metrics extends Meter {
  add(counter: CounterName, by?: number, labels?: Readonly<Record<string, string>>): void;
  record(histogram: HistogramName, value: number): void;
  /** Reports how long a sync of the write-ahead log took. */
  barrier(durationMs: number): void;
  /** The metrics as text, at most a second old. */
  render(): Promise<{ readonly type: string; readonly text: string }>;
}

/** The metric of each histogram of a group, and how many of its units make one of the metric. */
const OF_GROUPS: Readonly<Record<NodeHistogram, readonly [HistogramName, number]>> = {
  commit_ms: ['commit_seconds', 1_000],
  two_phase_ms: ['two_phase_seconds', 1_000],
  slot_entries: ['slot_entries', 1],
};

/**
 * The client can say why it closed a link, with any text. Only a text that looks like an error code
 * becomes a label, so that clients cannot create endless new ones.
 */
const CODE = /^[a-z0-9-]{1,64}$/;

/** The app chooses the codes of its rejections, and may put a user's text into them. */
const REJECTION_CODES_MAX = 200;
const OWN_CODES = ['mutation-failed', 'mutation-unknown', 'args-invalid', 'limit-exceeded'];

/**
 * Everybody may request the metrics, and it costs more to write the text than to request it. So for
 * this time all requests get the same text.
 */
const SHARED_MS = 1_000;
const UNOBSERVED_MAX = 256;

export function createMetrics({ engine, version, figures }: MetricsParts): Metrics {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision: UNUSED_SAMPLE_MS });
  const readLag = watchEventLoopLag(registry);
  const counters = new Map<string, Counter>();
  const histograms = new Map<string, Histogram>();
  const gauges = new Map<string, { gauge: Gauge; read: (now: Figures) => unknown }>();
  const all = Object.values(METRIC_TOPICS).flatMap((topic) => Object.entries(topic));
  for (const [name, metric] of all) {
    const { help, labels: labelNames = [], engine: needed = engine } = metric;
    if (needed !== engine) continue;
    const options = { name: `oxbow_${name}`, help, labelNames, registers: [registry] };
    if (metric.type === 'counter') counters.set(name, new Counter(options));
    else if (metric.type === 'gauge') gauges.set(name, { gauge: new Gauge(options), read: metric.read });
    else histograms.set(name, new Histogram({ ...options, buckets: [...metric.buckets] }));
  }
  gauges.get('engine_info')?.gauge.set({ engine, version }, 1);

  /** Every turn counts something, and prom-client would validate and hash labels each time. */
  const uncounted = new Map<NodeCounter, number>();
  /** For the same reason, a histogram gets its values in runs, during which that code stays hot. */
  const unobserved = new Map([...histograms.keys()].map((name): [string, number[]] => [name, []]));
  const observeAll = (values: number[], name: string): void => {
    for (const value of values.splice(0)) histograms.get(name)?.observe(value);
  };

  const rendered = async () => {
    for (const [counter, by] of uncounted) add(`${counter}_total`, by);
    uncounted.clear();
    unobserved.forEach(observeAll);
    const now = figures();
    readLag();
    for (const { gauge, read } of gauges.values()) {
      const value = read(now);
      if (value !== undefined) gauge.set(Number(value));
    }
    return { type: registry.contentType, text: await registry.metrics() };
  };
  let shared: ReturnType<typeof rendered> | undefined;
  const forget = (): void => void (shared = undefined);

  const add: Metrics['add'] = (name, by = 1, labels = {}) => counters.get(name)?.inc(labels, by);
  const record: Metrics['record'] = (name, value) => {
    const values = unobserved.get(name);
    if (values?.push(value) === UNOBSERVED_MAX) observeAll(values, name);
  };
  // A series must exist before its first event, or `increase` misses that event.
  const codes = new Set(OWN_CODES);
  for (const code of codes) add('rejections_total', 0, { code });
  return {
    add, record,
    rejected: (code) => {
      if (CODE.test(code) && codes.size < REJECTION_CODES_MAX) codes.add(code);
      add('rejections_total', 1, { code: codes.has(code) ? code : 'other' });
    },
    count: (counter, by) => void uncounted.set(counter, (uncounted.get(counter) ?? 0) + by),
    observe: (histogram, value) => {
      const [name, units] = OF_GROUPS[histogram];
      record(name, value / units);
    },
    linkClosed: (code) => add('links_closed_total', 1, { code: CODE.test(code) ? code : 'other' }),
    barrier: (durationMs) => record('log_fsync_seconds', durationMs / 1_000),
    render: () => (shared ??= rendered().finally(() => setTimeout(forget, SHARED_MS).unref())),
  };
}
