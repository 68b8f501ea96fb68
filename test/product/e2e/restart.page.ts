/**
 * The page of restart.browser.long.test.ts. At each visit it adds one to a counter in its store,
 * while offline, and sends the number to the test.
 */
import { indexedDb, openReplica } from '@oxbow/sdk';
import { tabsApp } from './tabs-app.js';

const replica = await openReplica({ app: tabsApp, storage: indexedDb('visits'), sync: [] });
const space = await replica.open('team');
await space.mutate.add({ id: 'visit' }).until('saved');
const visits = space.query((tx) => tx.word.get('visit')?.times);
await fetch('/tell', { method: 'POST', body: `${replica.health.storage.kind}: ${visits}` });
