/**
 * Checks arguments and rows with the schemas of the app. Any schema library works that implements
 * Standard Schema, as long as its checks are synchronous.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { OxbowError } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import type { Value } from '../../protocol/index.js';
import * as modelLimits from './limits.js';
import { isPromise } from './synchronous.js';

export type AnySchema = StandardSchemaV1<unknown, unknown>;

/** One problem that a schema found. `path` is the path to the value, joined with dots. */
export interface Issue {
  readonly path: string;
  readonly message: string;
}

export type Validation<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly issues: readonly Issue[] };

/** The result as the schema's library gives it. Errors: `schema-async` for a promise. */
export function resultOf<T>(
  schema: StandardSchemaV1<unknown, T>, value: Value,
): StandardSchemaV1.Result<T> {
  const result = schema['~standard'].validate(value);
  if (isPromise(result)) {
    throw new OxbowError(
      'schema-async',
      explain('A schema returned a promise. Use one without async checks.'),
    );
  }
  return result;
}

/** Errors: `schema-async` if the schema returns a promise. */
export function validate<T>(schema: StandardSchemaV1<unknown, T>, value: Value): Validation<T> {
  const result = resultOf(schema, value);
  if (result.issues) {
    return { ok: false, issues: result.issues.slice(0, modelLimits.issuesMax).map(toIssue) };
  }
  return { ok: true, value: result.value };
}

function toIssue(issue: StandardSchemaV1.Issue): Issue {
  const path = (issue.path ?? []).map((part) => String(typeof part === 'object' ? part.key : part));
  return { path: path.join('.'), message: issue.message.slice(0, modelLimits.messageCharsMax) };
}

/** The issues in one line, for an error's message. */
export const issuesText = (issues: readonly Issue[]): string =>
  issues.map(({ path, message }) => (path === '' ? message : `${path}: ${message}`)).join('; ');
