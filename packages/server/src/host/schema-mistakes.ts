/**
 * Refuses the mistakes in an app that show only in the JSON Schemas of its arguments and rows.
 * `defineApp` doesn't look for them, because every page would then carry the code and pay for the
 * conversion. Only what a schema proves is refused, so a schema without a JSON Schema passes.
 */
import {
  OxbowError, type AnySchema, type AppDefinition, type TableShape, type UniqueIndex,
} from '@oxbow/sdk/internal';
import { fieldsOnPath, jsonSchemaOf, variantsOf } from '../calls/json-schema.js';
import { isObject, type JsonObject } from '../calls/reply.js';

/** Errors: `bad-app`. */
export function mustHaveSoundSchemas(app: AppDefinition): void {
  const { definitions, shapes, constraintsByTable } = app;
  const mistakes = [
    ...[...definitions].flatMap(([name, { args }]) => (args ? defaultsOfOptional(name, args) : [])),
    ...[...shapes].flatMap(([name, shape]) =>
      missingFields(shape, constraintsByTable?.get(name)?.unique ?? [])),
  ];
  if (mistakes.length > 0) throw new OxbowError('bad-app', mistakes.join('\n'));
}

interface ZodDefinition {
  readonly type: string;
  readonly shape?: Readonly<Record<string, ZodSchema>>;
}

interface ZodSchema {
  readonly _zod: {
    readonly def: ZodDefinition;
    readonly constr: new (definition: ZodDefinition) => ZodSchema;
  };
  safeParse(value: unknown): { readonly data?: unknown };
}

interface ZodPart {
  readonly zodSchema: ZodSchema;
  readonly path: readonly unknown[];
}

/**
 * The keyword `default` proves nothing: Zod also writes it for `catch()`, which leaves a missing
 * field alone, and Valibot writes the same for a plain default as for its harmless `partial()`. So
 * the conversion only leads us to each object of a Zod schema, whose optional fields we then try.
 */
function defaultsOfOptional(mutation: string, args: AnySchema): string[] {
  if (args['~standard'].vendor !== 'zod') return [];
  const found = new Set<string>();
  const override = ({ zodSchema, path }: ZodPart): void => {
    for (const [name, field] of Object.entries(zodSchema._zod.def.shape ?? {})) {
      if (field._zod.def.type !== 'optional') continue;
      const alone = new zodSchema._zod.constr({ type: 'object', shape: { [name]: field } });
      const { data } = alone.safeParse({});
      if (isObject(data) && data[name] !== undefined) {
        found.add([...fieldsOnPath(path), name].join('.'));
      }
    }
  };
  // A pipe shows its first schema as the input, and its last one as the output.
  describe(args, 'input', { override });
  describe(args, 'output', { override });
  return [...found].map((field) =>
    `The argument '${field}' of mutation '${mutation}' is optional but has a default, as after ` +
    'partial(), so an edit that leaves it out would reset the stored field. Take it from a schema ' +
    "without the default. If the mutation creates a row, keep the default and don't make it optional.");
}

function missingFields(
  { name: table, key, indexes, schema }: TableShape, unique: readonly UniqueIndex[],
): string[] {
  const root = schema && describe(schema, 'output');
  const variants = root ? variantsOf(root, root) : [];
  if (variants.length === 0 || !variants.every(isClosed)) return [];
  const declared = new Set(variants.flatMap(({ properties }) => Object.keys(properties ?? {})));
  const usedBy = new Map([[key, 'The key']]);
  for (const { name, fields, list } of indexes) {
    for (const field of [...fields, ...list?.fields ?? []]) {
      if (!usedBy.has(field)) usedBy.set(field, `The index '${name}'`);
    }
  }
  for (const { name, unless } of unique) {
    if (unless !== undefined) usedBy.set(unless, `The \`unless\` of the index '${name}'`);
  }
  return [...usedBy].filter(([field]) => !declared.has(field)).map(([field, user]) =>
    `${user} of table '${table}' names the field '${field}', which its schema lacks. Add it to ` +
    `the schema, or choose one of its fields: ${[...declared].join(', ')}.`);
}

/** True if a row has no other fields than those in `properties`. */
const isClosed = (row: JsonObject): boolean =>
  row['additionalProperties'] === false && row['patternProperties'] === undefined;

/** Returns undefined if the library can't describe the schema, which is no mistake of the app. */
function describe(
  schema: AnySchema, side: 'input' | 'output', zodOptions: object = {},
): JsonObject | undefined {
  try {
    return jsonSchemaOf(schema, side, {
      zod: { unrepresentable: 'any', ...zodOptions },
      arktype: { fallback: { date: () => ({}) } },
      valibot: { overrideSchema: anyValueForDate },
    });
  } catch {
    return undefined;
  }
}

const anyValueForDate = (
  { valibotSchema }: { readonly valibotSchema: { readonly type: string } },
): object | undefined => (valibotSchema.type === 'date' ? {} : undefined);
