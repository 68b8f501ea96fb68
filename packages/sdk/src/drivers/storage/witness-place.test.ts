import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { StoreWitness } from './store-witness.js';

/** What a browser keeps of a site: items, and cookies with their texts. */
const items = new Map<string, string>();
const cookies = new Map<string, string>();

beforeEach(() => {
  vi.stubGlobal('location', { port: '5173', protocol: 'https:' });
  vi.stubGlobal('window', globalThis);
  vi.stubGlobal('localStorage', {
    getItem: (key: string) => items.get(key) ?? null,
    setItem: (key: string, value: string) => items.set(key, value),
    removeItem: (key: string) => items.delete(key),
  });
  vi.stubGlobal('document', {
    get cookie() {
      return [...cookies].map(([name, value]) => `${name}=${value}`).join('; ');
    },
    set cookie(text: string) {
      const [pair = '', ...attributes] = text.split(';');
      const [name = '', value = ''] = pair.split('=');
      if (attributes.includes('max-age=0')) cookies.delete(name);
      else cookies.set(name, value);
    },
  });
});
afterEach(() => {
  vi.unstubAllGlobals();
  items.clear();
  cookies.clear();
});

test('if the browser deletes a store together with localStorage, the loss is noticed if updates were unsynced', () => {
  const witness = new StoreWitness('oxbow/notes');
  expect(witness.meet(true)).toBeUndefined();
  witness.note('team', true);
  items.clear();
  expect(witness.meet(true)).toEqual(['team']);
  items.clear();
  expect(witness.meet(false)).toBeUndefined();
});

test('there is a cookie only while something is unsynced', () => {
  const witness = new StoreWitness('oxbow/notes');
  witness.meet(true);
  expect(cookies.size).toBe(0);
  witness.note('team', true);
  expect(cookies.size).toBe(1);
  witness.note('team', false);
  expect(cookies.size).toBe(0);
  witness.note('team', true);
  witness.forget();
  expect(cookies.size).toBe(0);
});

test('the cookie stays short, however many spaces have unsynced updates', () => {
  const witness = new StoreWitness('oxbow/notes');
  const spaces = Array.from({ length: 256 }, (_, at) => `${at}`.padEnd(128, '"'));
  for (const space of spaces) witness.note(space, true);
  expect([...cookies.values()].join('').length).toBeLessThan(1_100);
  items.clear();
  expect(spaces).toEqual(expect.arrayContaining([...(witness.meet(true) ?? ['none'])]));
});

test('pages on another port of the host have cookies of their own', () => {
  new StoreWitness('oxbow/notes').note('team', true);
  items.clear();
  vi.stubGlobal('location', { port: '8080', protocol: 'https:' });
  expect(new StoreWitness('oxbow/notes').meet(true)).toBeUndefined();
});
