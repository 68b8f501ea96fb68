/**
 * Measures how long one writer waits until an update is committed by three nodes, and how long
 * until it is `shared` when only one of them is left.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { keysFile, memory, openReplica, server } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { median, quantile } from '../statistics.js';
import app, { TEXT } from './app.js';
import { withNodes } from './served.js';

/** Each update makes the device's file longer, so the writer goes through several spaces. */
const UPDATES_PER_SPACE = 25;
/** Longer than the pause that a device makes after a file of that size. */
const PAUSE_MS = 25;

const connection = (): never => {
  throw new Error('the writer connects with no other device');
};

export function measureKeep({ isQuick }: { readonly isQuick: boolean }): Promise<Record<string, number>> {
  return withNodes(3, async (_connect, nodes, token) => {
    const replica = await openReplica({
      app, storage: memory(), dev: false, onReport: () => undefined,
      sync: [server(nodes.urls, { token }), peers({ connection, keys: keysFile(join(nodes.data(0), '../keys')) })],
    });
    try {
      const spaces = await Promise.all(Array.from({ length: isQuick ? 2 : 8 }, (_, at) => replica.open(`keep-${at}`)));
      const measure = async (name: string, stage: 'committed' | 'shared'): Promise<Record<string, number>> => {
        const delays: number[] = [];
        // The first round finds a node, and warms the processes up.
        for (let round = 0; round <= UPDATES_PER_SPACE; round++) {
          for (const space of spaces) {
            const since = performance.now();
            await space.mutate.note({ text: TEXT, copies: [] }).until(stage);
            if (round > 0) delays.push(performance.now() - since);
            await sleep(isQuick ? 4 * PAUSE_MS : PAUSE_MS);
          }
        }
        return { [`${name}.delay_p50_ms`]: median(delays), [`${name}.delay_p90_ms`]: quantile(delays, 0.9) };
      };
      const commit = await measure('commit', 'committed');
      await Promise.all([nodes.signal(0, 'SIGKILL'), nodes.signal(1, 'SIGKILL')]);
      return { ...await measure('oxbow', 'shared'), ...commit };
    } finally {
      await replica.close({ discard: true });
    }
  }, { isKeeping: true });
}
