/**
 * A backend sends the mails and keeps the managers' charts up to date. Start as many as you like:
 * one of them does each of the two tasks, and the others take over if it dies.
 */
import { work } from '@oxbow/sdk/backend';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { inspections } from '../model/app.js';
import { MAIL_JOBS } from '../model/spaces.js';
import { keepCharts } from './charts.js';
import { mailHandlers, type Post } from './mails.js';

export interface BackendOptions {
  readonly name: string;
  readonly url: string;
  /** Returns a token with the right `all`. */
  readonly token: () => Promise<string>;
  readonly post: Post;
  /** When the managers get their summary: a cron pattern, in the time zone of this machine. */
  readonly summaryAt: string;
  readonly signal: AbortSignal;
  /** Gets errors after which the backend tries again, such as a failed job. */
  readonly onError: (error: unknown) => void;
}

/** Runs until `signal` aborts. */
export async function runBackend(options: BackendOptions): Promise<void> {
  const { name: label, url, token, post, summaryAt, signal, onError } = options;
  // A backend needs no disk: its jobs and locks are rows on the server.
  const replica = await openReplica({
    app: inspections, user: 'backend', storage: memory(), dev: false,
    sync: [server(url, { token })], onReport: onError,
  });
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  try {
    await Promise.all([
      work(await replica.open(MAIL_JOBS), mailHandlers(replica, post), {
        label, signal, schedules: { night: { cron: summaryAt, timeZone } },
      }),
      keepCharts(replica, label, signal, onError),
    ]);
  } finally {
    // A job whose end the server hasn't heard of runs again, so this is no reason to fail.
    await replica.close().catch(onError);
  }
}
