import { describe, expect, it } from 'vitest';
import type { SpaceId } from '../protocol/index.js';
import * as limits from '../protocol/limits.js';
import { items, put, world } from './testing/world.js';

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
