/**
 * `replica.spaces`. One question costs the server a bounded amount of work, so it may find few
 * names or none. A page therefore takes several questions, and may still be short.
 *
 * The server remembers how far it has looked, because that place may be a name that the user must
 * not learn. A cursor is only the last name, with a blank at its end if the server has looked
 * further. On another connection the server looks at these names again.
 */
import type { CallParts, SpacesOptions, SpacesPage } from '../../api/features.js';
import { mustBeOptions } from '../../api/arguments.js';
import type { AppDefinition } from '../../model/index.js';
import { isSpaceId, OxbowError } from '../../protocol/index.js';
import {
  LISTED_NAMES_MAX, type ListAnswer, type ListQuestion,
} from '../../protocol/wire/listing.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { askForNames } from '../../replica/list-questions.js';

const USAGE = "replica.spaces('team/*', { after: page.next, limit: 100 })";
const QUESTIONS_PER_PAGE = 8;
const RETRY_MS = 200;

export async function listSpaces<A extends AppDefinition>(
  parts: CallParts<A>, pattern: string, options: SpacesOptions = {},
): Promise<SpacesPage> {
  mustBeOptions(options, USAGE);
  mustKnowOptions('replica.spaces', options, {
    after: true, limit: true, timeoutMs: true, signal: true,
  });
  const { after: cursor = '', limit = 100 } = options;
  if (!isSpaceId(pattern)) throw badArgument('the name of a space, or its start and *');
  if (!Number.isInteger(limit) || limit < 1 || limit > LISTED_NAMES_MAX) {
    throw badArgument(`a limit from 1 to ${LISTED_NAMES_MAX}`);
  }
  if (typeof cursor !== 'string' || (cursor.trim() !== '' && !isSpaceId(cursor.trim()))) {
    throw badArgument('the name of a space, or `next` of a page, as `after`');
  }
  const names: string[] = [];
  let after = cursor.trim();
  for (let asked = 0; asked < QUESTIONS_PER_PAGE; asked++) {
    const resumes = asked > 0 || after !== cursor;
    const question = { pattern, after, resumes, limit: limit - names.length };
    const found = await answerTo(parts, question, options);
    names.push(...found.names);
    after = names.at(-1) ?? after;
    if (found.isEnd) return { names, next: undefined };
    if (names.length >= limit) return { names, next: after };
  }
  return { names, next: `${after} ` };
}

/** Asks again and again until the time is over, because a connection or a leader may come. */
function answerTo<A extends AppDefinition>(
  { closing, clock, page }: CallParts<A>, question: ListQuestion, options: SpacesOptions,
): Promise<Extract<ListAnswer, { isEnd: boolean }>> {
  const { timeoutMs = 5_000 } = options;
  closing.check();
  return closing.race((resolve, reject) => {
    let isOver = false;
    let why = 'no answer';
    let cancelRetry = (): void => undefined;
    const ask = (): void => {
      const { machine } = page.present;
      if (!machine.isOnline) return reject(unavailable('offline on purpose', 'Call goOnline().'));
      askForNames(machine, question, (answer) => {
        if (isOver) return;
        if (!('code' in answer)) return resolve(answer);
        why = answer.code;
        cancelRetry = clock.after(RETRY_MS, ask);
      });
    };
    const cancel = clock.after(timeoutMs, () => reject(unavailable(
      `${why}, for ${timeoutMs} ms`, 'Try again, or use replica.stored() for those on this device.',
    )));
    ask();
    return () => {
      isOver = true;
      cancel();
      cancelRetry();
    };
  }, options);
}

const badArgument = (wanted: string): OxbowError =>
  new OxbowError('bad-argument', `Expected ${wanted}. Write: ${USAGE}.`);

const unavailable = (why: string, cure: string): OxbowError =>
  new OxbowError('list-unavailable', `Cannot get the spaces from the server (${why}). ${cure}`);
