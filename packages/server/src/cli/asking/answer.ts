/** A node's answer to an operator: a code of docs/errors.md, and a sentence. */
export interface Answer {
  readonly code: string;
  readonly message: string;
}

export function isAnswer(value: unknown): value is Answer {
  return typeof value === 'object' && value !== null &&
    'code' in value && typeof value.code === 'string' &&
    'message' in value && typeof value.message === 'string';
}
