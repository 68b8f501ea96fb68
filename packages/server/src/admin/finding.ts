/** One line of `oxbow cluster doctor`. */
export interface Finding {
  readonly level: 'ok' | 'warning' | 'error';
  readonly code: string;
  readonly message: string;
}
