/** People who edit one text through a real server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server, type OpenOptions, type OxbowError, type Replica, type Space } from '@oxbow/sdk/node';
import { openText, textOf, type OpenTextOptions, type SharedText } from '@oxbow/sdk/text';
import { createServer, silentLogger, type OxbowServer } from '@oxbow/server';
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest';
import { notes } from './notes-app.js';

type Notes = typeof notes;

const ADMIN_TOKEN = 'a-token-for-the-operator-of-this-test';

export interface Person {
  readonly replica: Replica<Notes>;
  readonly space: Space<Notes>;
  readonly text: SharedText;
  readonly reports: OxbowError[];
}

export type PersonOptions = OpenTextOptions<Notes> & Partial<Pick<OpenOptions<Notes>, 'storage' | 'sync'>>;

/** Starts a server for the tests of a file. Each call of the result gives people in a new space. */
export function useServer() {
  let [url, spaces] = ['', 0];
  let node: OxbowServer;
  const rights = new Map<string, 'r' | 'rw'>();
  let stop = (): Promise<void> => Promise.resolve();
  beforeAll(async () => {
    const data = mkdtempSync(join(tmpdir(), 'oxbow-text-'));
    const authorize = (user = '') => ({ user, spaces: { '*': rights.get(user) ?? 'rw' } });
    node = createServer({ app: notes, data, port: 0, auth: { authorize }, adminToken: ADMIN_TOKEN, logger: silentLogger });
    ({ url } = await node.listen());
    stop = () => node.close().then(() => rmSync(data, { recursive: true }));
  });
  afterAll(() => stop());
  const newTeam = (options: PersonOptions = {}) => {
    const name = `team-${++spaces}`;
    return async (user: string, own: PersonOptions = {}): Promise<Person> => {
      const { storage = memory(), sync = [], ...rest } = { ...options, ...own };
      const reports: OxbowError[] = [];
      const replica = await openReplica({
        app: notes, user, storage, dev: true, onReport: (error) => reports.push(error),
        sync: [server(url, { token: user }), ...sync],
      });
      onTestFinished(() => replica.close({ discard: true }));
      const space = await replica.open(name);
      await space.read(() => undefined, { timeoutMs: 60_000 });
      return { replica, space, text: openText(space, 'write', 'n', rest), reports };
    };
  };
  return Object.assign(newTeam, {
    setRight(user: string, right: 'r' | 'rw'): Promise<void> {
      rights.set(user, right);
      return node.reauthorize(user);
    },
    async deleteSpace(name: string): Promise<void> {
      const address = `${url.replace('ws', 'http').replace('/sync', '')}/cluster/space/delete?name=${name}`;
      const answer = await fetch(address, { method: 'POST', headers: { authorization: `Bearer ${ADMIN_TOKEN}` } });
      expect(answer.ok, await answer.text()).toBe(true);
    },
  });
}

/** The people go online one after the other, so their edits are committed in this order. */
export async function settle(...people: readonly Person[]): Promise<void> {
  for (const { replica, space, text } of people) {
    text.flush();
    replica.goOnline();
    await space.pending().findLast(({ own }) => own)?.receipt?.until('decided');
  }
  for (const { space, text } of people) {
    await space.read(() => undefined, { timeoutMs: 60_000 });
    text.flush();
  }
}

export function part(...people: readonly Person[]): void {
  for (const { replica } of people) replica.goOffline();
}

/** Types each character by itself, and makes an update of each. */
export function type({ text }: Pick<Person, 'text'>, at: number, chars: string): void {
  let position = at;
  for (const char of chars) {
    text.splice(position, 0, char);
    text.flush();
    position += char.length;
  }
}

export const storedOf = ({ space }: Pick<Person, 'space'>, id = 'n'): string | undefined =>
  space.query((tx) => textOf(tx.body, id));

export function expectAll(people: readonly Person[], text: string): void {
  expect(people.flatMap((one) => [one.text.toString(), storedOf(one)])).toEqual(people.flatMap(() => [text, text]));
  expect(people.flatMap(({ reports }) => reports)).toEqual([]);
}
