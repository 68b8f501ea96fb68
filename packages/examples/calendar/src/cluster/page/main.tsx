/** Starts the page of the cluster's demo, which keeps asking the guide what to show. */
import { createRoot } from 'react-dom/client';
import '../../styles.css';
import '../../demo/demo.css';
import type { Chapter, Snapshot } from '../snapshot.js';
import './cluster.css';
import { ClusterDemo } from './ClusterDemo.js';

const POLL_MS = 250;
/** The pause while the cluster is stopped. */
const RETRY_MS = 3_000;

const host = document.getElementById('root');
if (host === null) throw new Error('The page has no element #root.');
const root = createRoot(host);
let snapshot: Snapshot | undefined;
/** The turn in which the visitor last pressed a button, so that the page reacts immediately. */
let pressedTurn: string | undefined;

function draw(isConnected: boolean): void {
  if (!isConnected) pressedTurn = undefined;
  if (snapshot === undefined) return;
  const isBusy = snapshot.isBusy || snapshot.turn === pressedTurn;
  root.render(<ClusterDemo snapshot={{ ...snapshot, isBusy }} {...{ isConnected, press }} />);
}

async function ask(path: string, method = 'GET'): Promise<Response> {
  const answer = await fetch(path, { method });
  if (!answer.ok) throw new Error(await answer.text());
  return answer;
}

function press(chapter?: Chapter): void {
  if (snapshot === undefined) return;
  pressedTurn = snapshot.turn;
  draw(true);
  const query = new URLSearchParams({ turn: pressedTurn, ...(chapter && { chapter }) });
  ask(`press?${query.toString()}`, 'POST').catch(() => draw(false));
}

async function poll(): Promise<void> {
  try {
    snapshot = await (await ask('snapshot')).json();
    draw(true);
    setTimeout(poll, POLL_MS);
  } catch {
    draw(false);
    setTimeout(poll, RETRY_MS);
  }
}

void poll();
