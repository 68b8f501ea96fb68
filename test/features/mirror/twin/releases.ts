/**
 * Draws releases of the twin's app and backend. Each step migrates all of the devices' tables, but
 * only `tickets` changes its table and columns, so that the team's other SQL can stay as it is.
 */
import type { MirrorOptions } from '@oxbow/sdk/mirror';
import type { Random } from '../../../shared/sim/world/random.js';
import { appOf, OPTIONS, type Row, type Step } from './schema.js';

export interface Release {
  readonly steps: readonly Step[];
  /** True: the steps fail for the `ODD_TICKETS`. */
  readonly isFaulty: boolean;
  readonly table: string;
  readonly titleColumn: string;
  /** The fields that steps have added, each with a column of its name. */
  readonly fields: readonly string[];
  readonly tax: number;
  readonly copiesAssignee: boolean;
  /** The team has filled `note` before it first enters `row`. */
  readonly copiesNote: boolean;
  readonly copiesLabels: boolean;
  /** Which of two source texts `row` has. */
  readonly isReworded: boolean;
}

export const ODD_TICKETS = ['t1', 't2', 't3'];

export const FIRST_RELEASE: Release = {
  steps: [], isFaulty: false, table: 'tickets', titleColumn: 'title', fields: [], tax: 0,
  copiesAssignee: true, copiesNote: false, copiesLabels: false, isReworded: false,
};

/** Returns the release with the SQL that the team runs for it. */
export function nextRelease(random: Random, old: Release): { release: Release; sql: string } {
  let [release, sql] = [old, ''];
  const maybe = (change: Partial<Release>, text = ''): void => {
    if (random.chance(0.35)) [release, sql] = [{ ...release, ...change }, sql + text];
  };
  const field = `field_${old.fields.length}`;
  const [table, titleColumn] = [old.table === 'tickets' ? 'issues' : 'tickets', `${old.titleColumn}_new`];
  maybe({ steps: [...old.steps, (row) => ({ ...row, [field]: 'none' })], fields: [...old.fields, field] },
    `alter table ${old.table} add ${field} text;`);
  maybe({ steps: [...release.steps, (row) => (Number(row.cents) % 2 === 0 ? { ...row, cents: Number(row.cents) * 10 } : row)] });
  maybe({ titleColumn }, `alter table ${old.table} rename ${old.titleColumn} to ${titleColumn};`);
  maybe({ table }, `alter table ${old.table} rename to ${table};`);
  maybe({ copiesAssignee: !old.copiesAssignee });
  if (random.chance(0.6)) release = { ...release, copiesNote: !old.copiesNote };
  maybe({ copiesLabels: !old.copiesLabels });
  maybe({ isReworded: !old.isReworded, tax: old.tax + random.int(0, 1) });
  // The manual asks for a new version or source text whenever `row` returns other columns.
  const hasOtherColumns = (['titleColumn', 'copiesAssignee', 'copiesNote'] as const).some((name) => release[name] !== old[name]);
  if (hasOtherColumns && isSameVersion(release, old)) release = { ...release, isReworded: !old.isReworded };
  const isFaulty = old === FIRST_RELEASE && release.steps.length > 0 && random.chance(0.5);
  return { release: { ...release, isFaulty }, sql };
}

export const isSameVersion = (a: Release, b: Release): boolean =>
  a.steps.length === b.steps.length && a.isReworded === b.isReworded;

export const columnsAt = (release: Release, ticket: Row): Readonly<Record<string, unknown>> => ({
  [release.titleColumn]: ticket.title,
  cents: Number(ticket.cents) + release.tax,
  ...Object.fromEntries(release.fields.map((field) => [field, ticket[field] ?? null])),
  ...(release.copiesAssignee && ticket.assignee !== null && { assignee: ticket.assignee }),
  ...(release.copiesNote && { note: `about ${ticket.title}` }),
});

export function deploymentOf(release: Release) {
  const app = appOf(release.steps.map((step) => (old) => {
    if (release.isFaulty && ODD_TICKETS.includes(old.id)) throw new Error('an odd ticket');
    return step(old);
  }));
  const row = release.isReworded ? (one: Row) => columnsAt(release, one) : (ticket: Row) => columnsAt(release, ticket);
  const common = { key: 'id', spaceColumn: 'space' };
  const options: MirrorOptions<typeof app> = {
    ...OPTIONS,
    write: {
      ...OPTIONS.write, tickets: { ...common, table: release.table, row },
      ...(release.copiesLabels && { labels: { ...common, table: 'labels', row: () => ({}) } }),
    },
  };
  return { app, options };
}
