/**
 * Refuses the options that a function doesn't know. The compiler finds them only in an object
 * literal of a TypeScript program, and a misspelled `unique` or a misplaced `authorize` would
 * otherwise leave its rule out in silence.
 */
import { OxbowError } from './error.js';
import { explain } from './explain.js';

type NameIn<T> = T extends object ? Extract<keyof T, string> : never;
type ValueIn<T, Name> = T extends object ? T[Name & keyof T] : never;

/**
 * Lists every option of the type `T`, so the compiler notices if one is added or removed. An option
 * that holds further options has their list in place of `true`. An `internal` one is accepted, but
 * never suggested.
 */
export type OptionNames<T> = {
  readonly [Name in NameIn<T>]: true | 'internal' | OptionNames<ValueIn<T, Name>>;
};

interface Names {
  readonly [name: string]: true | 'internal' | Names;
}

/**
 * Throws `code` for an option that `known` lacks, unless its value is undefined. `where` names the
 * function that was called. Whether `options` is an object is left to the caller.
 */
export function mustKnowOptions<T>(
  where: string, options: T, known: NoInfer<OptionNames<T>>, code?: string,
): void;
export function mustKnowOptions(
  where: string, options: unknown, known: Names, code = 'bad-argument',
): void {
  if (typeof options !== 'object' || options === null) return;
  for (const name of Object.keys(options)) {
    const value: unknown = Reflect.get(options, name);
    if (value === undefined) continue;
    if (Object.hasOwn(known, name)) {
      const inner = known[name];
      if (typeof inner !== 'object') continue;
      mustKnowOptions<unknown>(explain(() => `\`${name}\` of ${where}`), value, inner, code);
      continue;
    }
    // The search stays inside `explain`, because a bundler would keep a function that it calls.
    throw new OxbowError(code, explain(() => {
      const problem = `${where} has no option \`${name}\`.`;
      const offered = Object.keys(known).filter((option) => known[option] !== 'internal');
      const parents = offered.filter((option) => Object.keys(known[option] ?? {}).includes(name));
      if (parents.length > 0) return `${problem} It belongs under \`${parents.join('` or `')}\`.`;

      const editDistance = (option: string): number => {
        let above = Array.from({ length: option.length + 1 }, (_, at) => at);
        for (const [line, letter] of [...name.toLowerCase()].entries()) {
          const row = [line + 1];
          for (const [at, other] of [...option.toLowerCase()].entries()) {
            const replaced = (above[at] ?? 0) + (letter === other ? 0 : 2);
            row.push(Math.min(replaced, (above[at + 1] ?? 0) + 1, (row[at] ?? 0) + 1));
          }
          above = row;
        }
        return (above.at(-1) ?? 0) / (name.length + option.length);
      };
      const [nearest] = offered.sort((a, b) => editDistance(a) - editDistance(b));
      return `${problem} Correct or remove it. The nearest known name is \`${nearest}\`.`;
    }));
  }
}
