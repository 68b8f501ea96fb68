/** Checks each answer that a server sends to a named query against the chosen commits. */
import { decodeAnswer, decodeQueryValue, kindOf } from '@oxbow/sdk/internal';
import { canonical, rowsAfter, Violation, type Truth } from '../checks/checkers.js';
import type { Booking } from '../clients/app.js';
import { OWNER } from '../members.js';
import { truthOf, type Setting } from '../setting.js';
import { isShared, plainIds, type Asked, type Found } from './app.js';

/** What the query finds after this many commits. */
export const idsAt = ({ entries }: Truth, csn: number, asked: Asked): string[] =>
  // reason: these are rows of the simulated app's table of bookings.
  plainIds((rowsAfter(entries.slice(0, csn))['booking'] ?? []).map(([, row]) => row as Booking), asked);

export function checkAnswer(setting: Setting, user: string, frame: string): void {
  if (kindOf(frame) !== 'answer') return;
  const [, answer] = decodeAnswer(frame);
  if ('code' in answer) return;
  const { space } = JSON.parse(frame) as { space: string };
  const { csn, history } = answer;
  // reason: this is what the queries of app.ts return.
  const found = decodeQueryValue(answer.value) as Found;
  const truth = truthOf(setting, space).of(history);
  const where = `${user} gets ${canonical(found)} at commit ${csn} of ${space}`;
  if (csn > truth.entries.length) throw new Violation('an answer shows only chosen commits', where);
  const ids = idsAt(truth, csn, found);
  if (found.user !== user || canonical(found.ids) !== canonical(ids)) {
    throw new Violation('an answer equals the query on the rows of its commit', `${where}, not ${canonical(ids)}`);
  }
  const { access, rights } = setting;
  const isForWriters = found.name === 'sharedRoom' && isShared(ids);
  const mayHave = access === undefined || user === OWNER
    ? isForWriters || !rights.hasNeverRead(user, space)
    : access.rightsSince(user, space, csn).some((right) => right.includes('r') || (right === 'w' && isForWriters));
  if (!mayHave) throw new Violation('no answer shows a commit after the end of a right', where);
}
