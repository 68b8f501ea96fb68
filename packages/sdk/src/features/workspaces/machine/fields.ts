/** Checks the arguments of the mutations, without a library for schemas. */
import type { StandardSchemaV1 } from '@standard-schema/spec';

const NAME_CHARS_MAX = 100;
const TOKEN_CHARS_MAX = 256;

export const isName = (name: unknown): boolean =>
  typeof name === 'string' && name.trim() !== '' && name.length <= NAME_CHARS_MAX;
export const isToken = (text: unknown): boolean =>
  typeof text === 'string' && text !== '' && text.length <= TOKEN_CHARS_MAX;

/** A schema for an object whose fields pass these tests. */
export const fields = <Args>(
  tests: Record<keyof Args & string, (value: unknown) => boolean>,
): StandardSchemaV1<Args, Args> => ({
  '~standard': {
    version: 1,
    vendor: 'oxbow',
    validate(value) {
      const issues = Object.entries<(value: unknown) => boolean>(tests)
        .filter(([field, test]) => !test(Object(value)[field]))
        .map(([field]) => ({ path: [field], message: 'is missing, empty, too long or unknown' }));
      // reason: each field has passed its test.
      return issues.length > 0 ? { issues } : { value: value as Args };
    },
  },
});
