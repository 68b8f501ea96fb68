/** The page and the service worker of a site that takes none of the precautions of the guides. */
import { defineClient } from '@oxbow/sdk';
import { clearDevice, keepPages, loadPage } from '@oxbow/sdk/pages';
import { useQuery } from '@oxbow/sdk/queries/react';
import { useReplica } from '@oxbow/sdk/react';
import { createElement } from 'react';
import { createRoot } from 'react-dom/client';
import { app } from '../../features/frameworks/todo-app.js';

if (typeof document === 'undefined') {
  addEventListener('activate', () => Object(self).clients.claim());
  addEventListener('fetch', (event) => {
    const { request } = Object(event);
    if (request.mode === 'navigate') Object(event).respondWith(loadPage(request));
  });
} else {
  const { user = '', url } = document.body.dataset;
  const reports: string[] = [];
  const client = defineClient({ app, url, tokenUrl: '/token', onReport: ({ code }) => reports.push(code) });
  const server = [`secret of ${user}`];
  const List = () => createElement('output', null, useQuery(useReplica(client, user), 'list', { spaces: [user], server }).value?.join());
  createRoot(document.body).render(createElement(List));
  Object.assign(self, { reports, client, keepPages, clearDevice });
}
