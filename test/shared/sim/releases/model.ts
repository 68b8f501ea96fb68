/**
 * What users mean by their edits, and what each field must therefore hold. The model has jobs in
 * the form of the last release, and knows nothing of steps, upgrades or the versions of spaces.
 */
import type { Row } from '@oxbow/sdk/internal';
import type { Random } from '../world/random.js';
import { partsOf, SINCE } from './app.js';

export interface Edit {
  readonly name: string;
  readonly args: Row;
  /** The first release that understands the whole call. */
  readonly needs: number;
  readonly meant: (job: Row) => Row;
}

/** Efforts are below 60 hours, so the number shows its unit. */
const HOURS_MAX = 50;

export const NEW_JOBS: readonly Row[] = ['gas,cellar', 'urgent, roof', 'tap'].map((labels, at) =>
  ({ id: `job${at}`, title: 'new', note: `note ${at}`, effort: at + 1, state: 'open', parts: [], labels }));
/** The faulty step fails for this job. */
export const ODD_JOB = 'job1';

/** What a row of any release means. */
export function meaningOf({ note, labels, ...job }: Row): Row {
  const effort = Number(job['effort']);
  return {
    ...job, details: job['details'] ?? note, effort: effort <= HOURS_MAX ? effort * 60 : effort,
    tags: job['tags'] ?? String(labels).match(/\w+/g),
  };
}

/** One of `NEW_JOBS` as this release writes it. */
export function newJobIn(version: number, job: Row): Row {
  const { note, labels, ...rest } = job;
  const { details, effort, tags } = meaningOf(job);
  return {
    ...rest,
    ...(version >= SINCE.rename ? { details } : { note }),
    ...(version >= SINCE.minutes && { effort }),
    ...(version >= SINCE.tags ? { tags } : { labels }),
  };
}

/** An edit that a page of this version computes from the row that it shows. */
export function drawEdit(random: Random, version: number, shown: Row, ticket: number): Edit {
  const text = `text ${ticket}`;
  const isRich = version >= SINCE.optionalFields && random.chance(0.6);
  const needs = isRich ? SINCE.optionalFields : 1;
  const setting = (name: string, args: Row, since: number): Edit =>
    ({ name, args, needs: since, meant: (job) => ({ ...job, ...args }) });
  switch (random.pick(['form', 'form', 'title', 'state', 'part', 'count', version >= SINCE.newMutation ? 'pin' : 'title'])) {
    case 'title': return setting('retitle', { title: text, ...(isRich && { code: text }) }, needs);
    case 'state': return setting('setState', { state: isRich ? 'dropped' : 'done' }, needs);
    case 'count': return setting('countTags', {}, 1);
    case 'pin': {
      const edit = setting('pin', { pin: ticket }, SINCE.newMutation);
      return version < SINCE.last ? edit : { ...edit, args: { place: ticket }, needs: SINCE.last };
    }
    case 'part': {
      const args = { name: text, ...(isRich && { count: ticket }) };
      return { name: 'addPart', args, needs, meant: (job) => ({ ...job, parts: [args, ...partsOf(job)] }) };
    }
    default: return drawForm(random, version, shown, text);
  }
}

/** The form saves all its fields, although the user means to change only one. */
function drawForm(random: Random, version: number, shown: Row, text: string): Edit {
  const field = version >= SINCE.rename ? 'details' : 'note';
  const hours = random.int(1, HOURS_MAX);
  const [typed, change] = random.pick<readonly [Row, Row]>([
    [{ title: text }, { title: text }],
    [{ [field]: text }, { details: text }],
    [{ effort: version >= SINCE.minutes ? hours * 60 : hours }, { effort: hours * 60 }],
  ]);
  const { title, details, effort } = meaningOf(shown);
  return {
    name: 'saveForm', args: { title, [field]: shown[field] ?? '', effort: shown['effort'], ...typed },
    needs: version < SINCE.rename ? 1 : Math.min(version, SINCE.minutes),
    meant: (job) => ({ ...job, title, details, effort, ...change }),
  };
}
