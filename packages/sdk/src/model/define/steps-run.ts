/**
 * Remembers which `migrate` steps have converted the rows of a space. An app that has dropped a
 * step has no trace of it, so only this record can tell that a row of the past would be shown in
 * its old form.
 */
import type { Row } from '../../protocol/index.js';
import type { AppDefinition } from './definition.js';
import { hasSteps } from './form.js';

/** The field `ran` of the row that records the form of a space. */
export interface StepsRun {
  /** The record has all steps to versions above this one. Servers before 0.3.0 recorded none. */
  readonly above: number;
  readonly steps: readonly (readonly [table: string, version: number])[];
}

const isStep = (step: unknown): step is readonly [string, number] =>
  Array.isArray(step) && typeof step[0] === 'string' && typeof step[1] === 'number';

function stepsRunIn(formRow: Row | undefined): StepsRun | undefined {
  const { above, steps }: { above?: unknown; steps?: unknown } = { ...Object(formRow?.['ran']) };
  return typeof above === 'number' && Array.isArray(steps)
    ? { above, steps: steps.filter(isStep) } : undefined;
}

/** The record after the app has converted rows of version `from` to version `to`. */
export function stepsRunAfter(
  formRow: Row | undefined, app: AppDefinition, from: number, to: number,
): StepsRun {
  const { above = from, steps = [] } = stepsRunIn(formRow) ?? {};
  const isNew = (table: string, version: number): boolean => version > from && version <= to
    && !steps.some(([other, its]) => other === table && its === version);
  const added = [...app.shapes].flatMap(([table, shape]) => [...shape.steps.keys()]
    .filter((version) => isNew(table, version)).map((version) => [table, version] as const));
  return { above, steps: [...steps, ...added] };
}

/**
 * The version of a step that rows of this table have gone through since version `from`, and that
 * the app no longer has. Undefined if the app has all of them. `formRow` is the present one.
 */
export function droppedStep(
  formRow: Row | undefined, app: AppDefinition, table: string, from: number,
): number | undefined {
  const { above = formRow?.['version'], steps = [] } = stepsRunIn(formRow) ?? {};
  const isNeeded = (version: number): boolean => version > from && version <= app.version;
  // Without a record, we know only that some table had a step up to that version.
  if (typeof above === 'number' && isNeeded(above) && !hasSteps({ ...app, version: above }, from)) {
    return above;
  }
  const kept = app.shapes.get(table)?.steps;
  return steps.filter(([name]) => name === table).map(([, version]) => version)
    .find((version) => isNeeded(version) && kept?.has(version) === false);
}
