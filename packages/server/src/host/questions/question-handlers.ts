/**
 * Answers the questions about the spaces that a group has (question-kinds.ts). A primary in a page
 * loads this file, too. So the handlers that only a real node needs are in node.ts.
 */
import { allDone } from '../../clients/all-done.js';
import type { Group } from '../../group/group.js';
import { checkRights } from '../../group/rights/right-check.js';
import type { NamesFound } from '../../space/store/state-store.js';
import type { GroupHost } from '../loop/group-host.js';
import { SEARCH_MS, type Handlers, type NamesOfGroups } from './question-kinds.js';

export type HostOf = (group: number) => GroupHost | undefined;

/** Makes a handler that runs in the group's machine, if this node leads that group. */
export const atLeader = <Question extends { readonly group: number }, Answer>(
  hostOf: HostOf,
  handle: (group: Group, question: Question, done: (answer?: Answer) => void) => void,
) => (question: Question, done: (answer?: Answer) => void): void => {
  const host = hostOf(question.group);
  if (host === undefined) done();
  else host.request(({ group }, answer) => handle(group, question, answer), done);
};

export const searchHandlers = (
  hostOf: HostOf,
): Pick<Handlers, 'names' | 'readable' | 'heads' | 'listed-heads'> => ({
  names: ({ groups, ask }, done) => allDone(groups, (group, next) => {
    const host = hostOf(group);
    if (host === undefined) next(undefined);
    else host.readNames(ask, next);
  }, ifAll(done)),
  readable: ({ groups, user }, done) => allDone(groups, ([group, spaces], next) => {
    const host = hostOf(group);
    if (host === undefined) return next(undefined);
    host.request<NamesFound>(({ group: { watches } }, answer) => (watches === undefined
      ? answer() : checkRights(watches, user, spaces, (names) => answer(names && { names }))
    ), next, SEARCH_MS);
  }, ifAll(done)),
  heads: atLeader(hostOf, (group, { ask }, done) => group.heads.ask(ask, done)),
  'listed-heads': atLeader(hostOf, (group, { ask }, done) => group.heads.askOfList(ask, done)),
});

const ifAll = (done: (all?: NamesOfGroups) => void) =>
  (found: readonly (NamesFound | undefined)[]): void =>
    done(found.every((one) => one !== undefined) ? found : undefined);
