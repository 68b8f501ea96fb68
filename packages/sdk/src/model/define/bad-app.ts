/** How `defineApp` refuses a definition. Errors: `bad-app`. */
import { explain } from '../../protocol/data/explain.js';
import { OxbowError } from '../../protocol/index.js';

export function mustBeRecord(value: object, where: string, max: number): void {
  must(typeof value === 'object' && value !== null && !Array.isArray(value), explain(() => `${where} must be an object`));
  must(Object.keys(value).length <= max, explain(() => `${where} has more than ${max} entries`));
}

export function must(condition: boolean, sentence: string): asserts condition {
  if (!condition) throw new OxbowError('bad-app', explain(() => `Cannot define the app: ${sentence}.`));
}
