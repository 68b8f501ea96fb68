import { describe, expect, it } from 'vitest';
import { RESERVED_MS } from './reservations.js';
import { spaceOf, TestServer } from './testing/test-server.js';

function scene(right: 'all' | 'rw' = 'all') {
  const server = new TestServer().start();
  const backend = server.client('b1', 'backend', { spaces: { '*': right } }).open('shop');
  const ann = server.client('a1').open('shop').open('home');
  let id = 0;
  const reserve = (reserves = true): void => {
    backend.say({ kind: 'barrier', space: spaceOf('shop'), id: ++id, reserves });
    server.settle();
  };
  const add = (client: typeof ann): void => {
    client.bring('shop', client.update('add', { id: 'c', by: 1 }));
    server.settle();
  };
  const authors = (): string[] => backend.entries('shop').map(({ id: { replica } }) => replica);
  return { server, backend, ann, reserve, add, authors };
}

describe('a space that a backend has reserved', () => {
  it('takes the backend\'s update first, and those of others when the backend releases it', () => {
    const { backend, ann, reserve, add, authors } = scene();
    reserve();
    add(ann);
    add(backend);
    expect(authors()).toEqual(['b1']);
    reserve(false);
    expect(authors()).toEqual(['b1', 'a1']);
  });

  it('also holds back updates of other spaces that write to it', () => {
    const { server, ann, reserve, authors } = scene();
    reserve();
    ann.bring('home', ann.update('give', { to: 'shop', amount: 1 }));
    server.settle();
    expect(authors()).toEqual([]);
    reserve(false);
    expect(authors()).toHaveLength(1);
  });

  it('is free again after a second, and cannot be reserved again at once', () => {
    const { server, ann, reserve, add, authors } = scene();
    reserve();
    add(ann);
    server.pass(RESERVED_MS + server.limits.tickMs);
    expect(authors()).toEqual(['a1']);
    reserve();
    add(ann);
    expect(authors()).toEqual(['a1', 'a1']);
  });

  it('holds back nobody if the client lacks the right `all`', () => {
    const { ann, reserve, add, authors } = scene('rw');
    reserve();
    add(ann);
    expect(authors()).toEqual(['a1']);
  });
});
