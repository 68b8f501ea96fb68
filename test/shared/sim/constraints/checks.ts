/**
 * Checks the commits of a space against the constraints of app.ts, without the product's code. It
 * looks through all rows for duplicates, orphans and shelves with too many or too heavy items, and
 * no commit may add one.
 *
 * A product that refused everything would pass that. So each plan for one space is also followed on
 * plain maps, and must have had the outcome and the rows that this predicts.
 */
import type { CommitEntry } from '@oxbow/sdk/internal';
import { canonical, Violation, type Truth } from '../checks/checkers.js';
import { wishOf } from '../clients/wishes.js';
import { SHELF_ITEMS_MAX, SHELF_WEIGHT_MAX, type Item, type Plan, type Step } from './app.js';

export const HOLDS = 'no commit breaks a constraint';
export const FAIR = 'an update gets the first of its choices that breaks no constraint';
export const CLEAN = 'a refused attempt leaves no rows';

const CODES: ReadonlySet<string> = new Set([
  'not-unique', 'reference-missing', 'still-referenced', 'key-in-use', 'shelf-full', 'shelf-overloaded', 'mutation-failed',
]);

interface Stock {
  readonly items: Map<string, Item>;
  readonly shelves: Set<string>;
}

/** `codes`: the rejections that would be true. Empty if the steps break nothing. */
interface Attempt {
  readonly stock: Stock;
  readonly codes: readonly string[];
}

/** `deeds` counts what the commits have met. */
export function checkConstraints(truth: Truth, space: string, deeds: Record<string, number>): void {
  const count = (deed: string): void => void (deeds[deed] = (deeds[deed] ?? 0) + 1);
  const wishes = new Set<unknown>();
  let stock: Stock = { items: new Map(), shelves: new Set() };
  for (const entry of truth.entries) {
    const { csn, body, outcome } = entry;
    const before = stock;
    stock = afterCommit(before, entry);
    // Only a server of version 2 writes to a space that is migrated.
    const isUnique = csn >= truth.migratedCsn;
    const where = `${space} ${csn}`;
    const [fault] = newFaults(before, stock, isUnique);
    if (fault !== undefined) throw new Violation(HOLDS, `${where} leaves ${fault.text}`);

    const result = outcome.kind === 'rejected' ? outcome.code : outcome.kind;
    if (body?.name === 'deliver') count(`deliveries: ${result}`);
    if (body?.name !== 'arrange' || body.args === null) continue;
    // The server doesn't run an update that is repeated, or that it rejects for other reasons.
    const isRepeated = wishes.has(wishOf(body.args));
    wishes.add(wishOf(body.args));
    if (isRepeated || (outcome.kind === 'rejected' && !CODES.has(outcome.code))) continue;
    // reason: these are the arguments of `arrange`.
    const expected = predict(before, body.args as Plan, isUnique);
    const told = outcome.kind === 'alternative' ? `alternative ${outcome.index}` : result;
    if (!expected.outcomes.includes(told)) {
      throw new Violation(FAIR, `${where} is ${told} instead of ${expected.outcomes.join(' or ')}`);
    }
    if (textOf(expected.stock) !== textOf(stock)) {
      throw new Violation(CLEAN, `${where} leaves ${textOf(stock)} instead of ${textOf(expected.stock)}`);
    }
    count(`plans: ${result}`);
    if (isUnique && faultsIn(before, true).length > 0) count('plans among older duplicates');
  }
}

function predict(
  before: Stock, { steps, orElse, merge, after }: Plan, isUnique: boolean,
): { readonly outcomes: readonly string[]; readonly stock: Stock } {
  const attempt = (chosen: readonly Step[]): Attempt => follow(before, [...chosen, ...after], isUnique);
  for (const [at, chosen] of [steps, ...orElse].entries()) {
    const { stock, codes } = attempt(chosen);
    if (codes.length === 0) return { outcomes: [at === 0 ? 'applied' : `alternative ${at - 1}`], stock };
  }
  const { stock, codes } = attempt(merge ?? steps);
  return codes.length === 0 ? { outcomes: ['merged'], stock } : { outcomes: codes, stock: before };
}

function follow(before: Stock, steps: readonly Step[], isUnique: boolean): Attempt {
  const stock = copyOf(before);
  const { items, shelves } = stock;
  for (const step of steps) {
    if (step.kind === 'insert' && items.has(step.item.id)) return { stock, codes: ['key-in-use'] };
    const old = 'id' in step ? items.get(step.id) : undefined;
    if ('item' in step) items.set(step.item.id, step.item);
    if (step.kind === 'edit' && old !== undefined) items.set(step.id, { ...old, ...step.patch });
    if (step.kind === 'delete') items.delete(step.id);
    if (step.kind === 'addShelf') shelves.add(step.id);
    if (step.kind === 'deleteShelf') shelves.delete(step.id);
  }
  return { stock, codes: newFaults(before, stock, isUnique).flatMap(({ codes }) => codes) };
}

interface Fault {
  readonly text: string;
  readonly codes: readonly string[];
}

const heldCode = ({ code, isRemoved }: Item): string | null =>
  (code === null || isRemoved === true ? null : code.replace('é', 'e').toLowerCase());

function faultsIn({ items, shelves }: Stock, isUnique: boolean): Fault[] {
  const all = [...items.values()];
  const faults: Fault[] = [];
  for (const item of all) {
    const { id, shelf } = item;
    const code = heldCode(item);
    if (shelf !== null && !shelves.has(shelf)) {
      faults.push({ text: `${id} without its shelf ${shelf}`, codes: ['reference-missing', 'still-referenced'] });
    }
    if (shelf !== null && all.filter((other) => other.shelf === shelf).length > SHELF_ITEMS_MAX) {
      faults.push({ text: `${id} on the full shelf ${shelf}`, codes: ['shelf-full'] });
    }
    const load = all.reduce((sum, other) => sum + (other.shelf === shelf ? other.weight ?? 0 : 0), 0);
    if (shelf !== null && load > SHELF_WEIGHT_MAX) {
      faults.push({ text: `${id} on the overloaded shelf ${shelf}`, codes: ['shelf-overloaded'] });
    }
    for (const twin of all.filter((other) => isUnique && code !== null && heldCode(other) === code && other.id > id)) {
      faults.push({ text: `${id} and ${twin.id} with the code ${code}`, codes: ['not-unique'] });
    }
  }
  return faults;
}

function newFaults(before: Stock, after: Stock, isUnique: boolean): Fault[] {
  const older = new Set(faultsIn(before, isUnique).map(({ text }) => text));
  return faultsIn(after, isUnique).filter(({ text }) => !older.has(text));
}

function afterCommit(before: Stock, { effects }: CommitEntry): Stock {
  const stock = copyOf(before);
  for (const { table, key, row } of effects) {
    // reason: this is a row of that table.
    if (table === 'item' && row !== null) stock.items.set(key, row as unknown as Item);
    if (table === 'item' && row === null) stock.items.delete(key);
    if (table === 'shelf' && row !== null) stock.shelves.add(key);
    if (table === 'shelf' && row === null) stock.shelves.delete(key);
  }
  return stock;
}

const copyOf = ({ items, shelves }: Stock): Stock => ({ items: new Map(items), shelves: new Set(shelves) });

const textOf = ({ items, shelves }: Stock): string => canonical([Object.fromEntries(items), [...shelves].sort()]);
