import { describe, expect, it, vi } from 'vitest';
import type { SpaceId } from '../protocol/index.js';
import * as limits from '../protocol/data/limits.js';
import { items, put, world } from './testing/world.js';

vi.mock('../protocol/data/limits.js', async (original) =>
  ({ ...await original<object>(), unaskedSpacesMax: 3, lingeringSpacesMax: 2 }));

const room = 'room' as SpaceId;

describe('a space that the app has closed', () => {
  it('leaves the link and the memory, and fetches only what has changed when it is opened again', () => {
    const { clock, server, start, open } = world();
    const [{ host }, other] = [start(), open(start().host)];
    open(host).mutate('put', put('x'), clock.now());
    clock.settle();
    host.closeSpace(room);
    clock.pass(limits.receivedSaveMs);
    expect(host.machine.spaceIds).toEqual([]);
    expect(server.heard.at(-1)).toEqual({ kind: 'leave', space: room });
    other.mutate('put', put('y'), clock.now());
    clock.settle();
    server.heard.length = 0;
    const again = open(host);
    expect(server.heard[0]).toMatchObject({ kind: 'open', summary: { csn: 1 } });
    const receipt = again.mutate('put', put('z'), clock.now());
    clock.settle();
    expect([receipt.stage, receipt.id.seq]).toEqual(['committed', 2]);
    expect(items(again)).toEqual(['x@a', 'y@a', 'z@a']);
  });

  it('still sends its waiting updates, and tells their receipts', () => {
    const { clock, start, open } = world();
    const { host } = start(undefined, { offline: true });
    const receipt = open(host).mutate('put', put('x'), clock.now());
    host.closeSpace(room);
    clock.pass(60_000);
    expect([receipt.stage, host.unshared.unsynced]).toEqual(['saved', 1]);
    host.goOnline();
    clock.pass(1_000);
    expect([receipt.stage, host.machine.spaceIds]).toEqual(['committed', []]);
  });

  it('stays in memory until the disk has its commits, and returns to the link if it is opened meanwhile', () => {
    const { clock, start, open } = world();
    const [{ host, storage }, other] = [start(), open(start().host)];
    const space = open(host);
    clock.pass(1_000);
    storage.isHeld = true;
    other.mutate('put', put('x'), clock.now());
    clock.settle();
    host.closeSpace(room);
    clock.pass(1_000);
    other.mutate('put', put('y'), clock.now());
    clock.settle();
    expect(items(space)).toEqual(['x@a']);
    expect(open(host)).toBe(space);
    expect(items(space)).toEqual(['x@a', 'y@a']);
  });

  it('does not count towards the limit of open spaces, even while updates wait in it', () => {
    const { clock, start, open } = world();
    const { host } = start(undefined, { offline: true });
    open(host).mutate('put', put('x'), clock.now());
    const answers: string[] = [];
    const ask = (name: string): void =>
      host.open(name, (opened) => answers.push(opened.ok ? 'open' : opened.error.code));
    for (let i = 1; i <= limits.spacesOpenMax; i++) ask(`s${i}`);
    clock.settle();
    expect(answers.filter((answer) => answer !== 'open')).toEqual(['too-many-spaces']);
    host.closeSpace(room);
    ask('one-more');
    clock.settle();
    expect(answers.at(-1)).toBe('open');
  });

  it('waits for its turn on the link if updates wait in many closed spaces, the oldest first', () => {
    const { clock, server, start, open } = world();
    const { host } = start(undefined, { offline: true });
    const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g'] as SpaceId[];
    const spaces = names.map((name) => open(host, name));
    const receipts = spaces.toReversed().map((space, i) => space.mutate('put', put('x'), clock.now() + i));
    for (const name of names) host.closeSpace(name);
    clock.settle();
    host.goOnline();
    clock.pass(5_000);
    const onLink = new Set<string>();
    for (const message of server.heard) {
      if (message.kind === 'open') onLink.add(message.space);
      if (message.kind === 'leave') onLink.delete(message.space);
      expect(onLink.size).toBeLessThanOrEqual(limits.unaskedSpacesMax);
    }
    expect(server.heard.flatMap((one) => (one.kind === 'open' ? one.space : [])).slice(0, 3)).toEqual(['e', 'f', 'g']);
    expect(receipts.map(({ stage }) => stage)).toEqual(names.map(() => 'committed'));
    expect(host.machine.spaceIds).toEqual([]);
  });

  it('asks with a higher number when it is opened again, so that it can tell late answers', () => {
    const { clock, server, start, open } = world();
    const { host } = start();
    open(host);
    host.closeSpace(room);
    clock.pass(1_000);
    open(host);
    expect(server.heard.flatMap((one) => (one.kind === 'open' ? one.round : []))).toEqual([1, 2]);
  });

  it('is closed at once if calls have used many other spaces since', () => {
    const { clock, start } = world();
    const { host } = start();
    for (const name of ['a', 'b', 'c'] as SpaceId[]) host.open(name, () => host.closeSpace(name, 'call'), 'call');
    clock.pass(1_000);
    expect(host.machine.spaceIds).toEqual(['b', 'c']);
  });

  it('stays open for a while if a call has used it', () => {
    const { clock, start } = world();
    const { host } = start();
    host.open(room, () => host.closeSpace(room, 'call'), 'call');
    clock.pass(limits.lingerMs - 1);
    expect(host.machine.spaceIds).toEqual([room]);
    clock.pass(1_000);
    expect(host.machine.spaceIds).toEqual([]);
  });
});
