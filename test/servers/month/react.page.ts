/** A React page that shows the team's list, and mounts a component for each space it visits. */
import { indexedDb, openReplica, server, tabs } from '@oxbow/sdk';
import { useHealth, useLive, usePresence, useSpace } from '@oxbow/sdk/react';
import { createElement, Suspense, useEffect, type ReactNode } from 'react';
import { createRoot } from 'react-dom/client';
import { app, taskOf } from './app.js';
import { newSpaces, reconnect, SPACES_AT_ONCE, until, type Device } from './device.js';

const HERE = { isHere: true };
const url = new URLSearchParams(location.search).get('url') ?? '';
const replica = await openReplica({
  app, user: 'ann', storage: indexedDb('month'), sync: [server(url, { token: 'dev:ann' }), tabs()],
});

function List({ name }: { readonly name: string }): ReactNode {
  const space = useSpace(replica, name);
  const tasks = useLive(space, (tx) => tx.task.index('byRank').reverse().limit(20).all(), []);
  const { pending } = useHealth(space);
  usePresence(space, HERE);
  useEffect(() => {
    if (name !== 'team') space.mutate.put(taskOf('first', 1));
  }, [space, name]);
  const className = tasks.length > 0 && pending === 0 ? 'synced' : '';
  return createElement('ul', { id: name, className }, tasks.map(({ id, title }) => createElement('li', { key: id }, title)));
}

const root = createRoot(document.body.appendChild(document.createElement('main')));
const render = (names: readonly string[]): void => root.render(['team', ...names].map((name) =>
  createElement(Suspense, { key: name }, createElement(List, { name }))));

const device: Device = {
  async visit(count) {
    for (let left = count; left > 0; left -= SPACES_AT_ONCE) {
      const names = newSpaces(left);
      render(names);
      await until(() => names.every((name) => document.getElementById(name)?.className === 'synced'));
    }
    render([]);
  },
  reconnect: (count) => reconnect(replica, count),
  shows: (rank) => until(() => document.querySelector('#team li')?.textContent === `Task ${rank}`),
};
render([]);
Object.assign(window, { device });
