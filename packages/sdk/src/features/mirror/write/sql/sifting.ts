/**
 * Writes as much of a change as the database takes, so that one refused row does not stop its
 * space. Trying each row alone is not enough, because rows that swap a value or refer to each other
 * fit only together.
 */
import { isAboutTable, type Queries } from '../../base/database.js';
import { only, Refusal, rowNameOf, textOf, type Entry, type RowName, type Work } from '../rows/changes.js';
import { isConflict, type Target } from './target.js';
import { blaming, type Writing } from './writing.js';

/** A row or a deletion that the database has refused. */
export interface LeftOut extends RowName {
  readonly isPut: boolean;
  readonly refusal: Refusal;
}

/** Each attempt takes a dozen statements, during which the written rows stay locked. */
const ATTEMPTS_MAX = 500;
const FEW_ROWS = 12;

/** Takes the arguments of `Writing.write`. Throws a `Refusal` if a whole table is refused. */
export async function writeWhatFits(
  db: Queries, writing: Writing, given: readonly Work[], commits?: () => readonly Work[][],
): Promise<LeftOut[]> {
  const targets = await writing.dueTargets(given);
  const works = targets.map(({ work }) => work);
  const places = new Map([
    ...[...works].reverse().flatMap((work) => work.deleted.map((entry) => [entry, work] as const)),
    ...works.flatMap((work) => work.kept.map((entry) => [entry, work] as const)),
  ]);
  const [open, reasons] = [new Set(places.keys()), new Map<Entry, Refusal>()];
  let attempts = 0;

  async function write(entries: readonly Entry[]): Promise<boolean> {
    if (entries.length === 0) return true;
    const texts = new Set(entries.map((entry) => textOf({ table: places.get(entry)?.name ?? '', key: entry.key })));
    const part = (all: readonly Work[]): Work[] => all.map((work) =>
      only(work, ({ key }) => texts.has(textOf({ table: work.name, key }))));
    const refusal = await writing.tried(
      works, () => writing.write(part(works), commits && (() => commits().map(part))));
    if (refusal !== undefined && isAboutTable(refusal.cause)) throw refusal;
    for (const entry of entries) {
      if (refusal === undefined) open.delete(entry);
      else if (entries.length === 1 || !reasons.has(entry)) reasons.set(entry, refusal);
    }
    return refusal === undefined;
  }

  async function writeHalves(entries: readonly Entry[]): Promise<void> {
    if (++attempts > ATTEMPTS_MAX || await write(entries) || entries.length === 1) return;
    await writeHalves(entries.slice(0, entries.length >> 1));
    await writeHalves(entries.slice(entries.length >> 1));
  }

  if (!await write([...open])) {
    const { refused, hopeless } = await sift(db, targets);
    for (const [entry, refusal] of refused) reasons.set(entry, refusal);
    const hopeful = (): Entry[] => [...open].filter((entry) => !hopeless.has(entry));
    const puts = hopeful().filter(({ source }) => source !== null);
    if (!await write(hopeful()) && !await write(puts)) {
      await write(puts.filter((entry) => !refused.has(entry)));
    }
    // A trigger may take a row's commits one by one, although it refuses their sum.
    if (commits !== undefined && hopeless.size <= FEW_ROWS) await writeHalves([...hopeless]);
    for (let size = Infinity; open.size < size;) {
      size = open.size;
      await writeHalves(hopeful());
      const rest = hopeful();
      for (const culprit of rest.length > 2 && rest.length <= FEW_ROWS ? rest : []) {
        if (await write(rest.filter((entry) => entry !== culprit))) break;
      }
    }
  }
  return [
    ...given.flatMap((work) => work.unfit
      .map(({ key, refusal }) => ({ ...rowNameOf(work, key), isPut: true, refusal }))),
    ...[...places].flatMap(([entry, work]) => {
      const refusal = open.has(entry) ? reasons.get(entry) : undefined;
      if (refusal === undefined) return [];
      return { ...rowNameOf(work, entry.key), isPut: entry.source !== null, refusal };
    }),
  ];
}

/**
 * Finds the rows that cannot be written one by one, and undoes its writes. Those that are not
 * `hopeless` may only be waiting for each other.
 */
async function sift(db: Queries, targets: readonly Target[]) {
  const [refused, hopeless] = [new Map<Entry, Refusal>(), new Set<Entry>()];
  await db.query('savepoint sift; set constraints all immediate');
  for (const target of targets) {
    for (const [entry, error] of await blaming(target.work, () => target.upsertWhatFits())) {
      refused.set(
        entry, error instanceof Refusal ? error : new Refusal(target.work, entry.key, error));
      const parent = target.violatedKey(error)?.parent;
      const mayPass = isConflict(error) || targets.some(({ relation }) => relation === parent);
      if (!mayPass) hopeless.add(entry);
    }
  }
  const waitingIn = ({ work }: Target): Entry[] =>
    work.kept.filter((entry) => refused.has(entry) && !hopeless.has(entry));
  for (let size = -1; size < hopeless.size;) {
    size = hopeless.size;
    for (const target of targets) {
      const orphans = await blaming(target.work, () => target.orphans(targets, waitingIn));
      for (const entry of orphans) hopeless.add(entry);
    }
  }
  await db.query('rollback to sift; release sift');
  return { refused, hopeless };
}
