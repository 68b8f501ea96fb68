import { describe, expect, it } from 'vitest';
import { LoadQueue } from './load-queue.js';

function scene() {
  const later: (() => void)[] = [];
  const queue = new LoadQueue((task) => later.push(task), { loadsMax: 3, longLogsMax: 1 });
  const events: string[] = [];
  const load = (name: string, kind: 'small' | 'many rows' | 'long log') => {
    const permit = queue.newPermit();
    queue.enqueue(permit, () => {
      events.push(name);
      if (kind === 'small') permit.release();
      if (kind === 'long log') permit.whenLogFits(() => events.push(`log of ${name}`));
    });
    return permit;
  };
  return { load, events, later };
}

describe('the loads of a node', () => {
  it('start in order when there is room, unless they were cancelled', () => {
    const { load, events } = scene();
    const permits = ['a', 'b', 'c', 'd', 'e', 'f'].map((name) => load(name, 'many rows'));
    for (const at of [3, 0, 0]) permits[at]?.release();
    expect(events).toEqual(['a', 'b', 'c', 'e']);
  });

  it('let small spaces pass while long logs wait for each other', () => {
    const { load, events } = scene();
    const first = load('a', 'long log');
    load('b', 'long log');
    load('c', 'small');
    load('d', 'small');
    first.releaseLog();
    expect(events).toEqual(['a', 'log of a', 'b', 'c', 'd', 'log of b']);
  });

  it('run to their end if they are cancelled halfway, so that their store can close', () => {
    const { load, events } = scene();
    load('a', 'long log');
    load('b', 'long log').release();
    expect(events).toEqual(['a', 'log of a', 'b', 'log of b']);
  });

  it('leave the event loop to others when thousands of small ones wait', () => {
    const { load, events, later } = scene();
    for (let space = 0; space < 20_000; space++) load(String(space), 'small');
    expect(events.length).toBeLessThan(200);
    for (const task of later) task();
    expect(events).toHaveLength(20_000);
  });
});
