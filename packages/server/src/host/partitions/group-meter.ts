/**
 * Counts the work of a node's groups for the metrics. Clients and their frames are left out,
 * because the front of the node, through which they come, has counted them already.
 */
import type { Meter } from '../../drivers/process/metrics.js';
import type { Counter } from '../../clients/outputs.js';

const OF_FRONT: ReadonlySet<Counter> =
  new Set(['links_opened', 'links_refused', 'frames_received', 'frames_sent']);

export const groupMeter = (meter: Meter): Meter => ({
  count: (counter, by) => {
    if (!OF_FRONT.has(counter)) meter.count(counter, by);
  },
  observe: (histogram, value) => meter.observe(histogram, value),
  linkClosed: () => undefined,
});
