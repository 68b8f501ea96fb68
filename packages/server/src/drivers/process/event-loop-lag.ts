/**
 * Measures the delay of the event loop, under the names that prom-client gives these metrics. Its
 * own measurement wakes the process a hundred times a second, which is most of what an idle server
 * would do. It can be told to look less often, but then it reports the longer interval as delay.
 */
import { monitorEventLoopDelay, type Histogram } from 'node:perf_hooks';
import { Gauge, type Registry } from 'prom-client';

const SAMPLE_MS = 100;
/** Pass this to prom-client as `eventLoopMonitoringPrecision`, so that its own timer rests. */
export const UNUSED_SAMPLE_MS = 3_600_000;

const lateMs = (intervalNs: number): number => Math.max(0, intervalNs / 1e6 - SAMPLE_MS);

const FIGURES: Readonly<Record<string, (intervals: Histogram) => number>> = {
  min: ({ min }) => lateMs(min),
  max: ({ max }) => lateMs(max),
  mean: ({ mean }) => lateMs(mean),
  stddev: ({ stddev }) => stddev / 1e6,
  p50: (intervals) => lateMs(intervals.percentile(50)),
  p90: (intervals) => lateMs(intervals.percentile(90)),
  p99: (intervals) => lateMs(intervals.percentile(99)),
};

/** Replaces prom-client's gauges. The result sets them from the samples since its last call. */
export function watchEventLoopLag(registry: Registry): () => void {
  const intervals = monitorEventLoopDelay({ resolution: SAMPLE_MS });
  intervals.enable();
  const gauges = Object.entries(FIGURES).map(([figure, read]) => {
    const name = `nodejs_eventloop_lag_${figure}_seconds`;
    registry.removeSingleMetric(name);
    const help = `The delay of the event loop since the last scrape: ${figure}.`;
    return { gauge: new Gauge({ name, help, registers: [registry] }), read };
  });
  return () => {
    for (const { gauge, read } of gauges) {
      gauge.set(intervals.count > 0 ? read(intervals) / 1_000 : 0);
    }
    intervals.reset();
  };
}
