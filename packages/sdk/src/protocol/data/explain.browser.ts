/**
 * Takes the place of explain.ts in a page, through the `browser` field of package.json. In a build
 * for production the function is empty, so the bundler removes its calls with their arguments.
 * Any further statement, or a call of another function, would prevent that.
 */

declare const process: { readonly env: { readonly NODE_ENV?: string } };

export function explain(text: string | (() => string)): string | undefined {
  try {
    if (process.env.NODE_ENV !== 'production') return typeof text === 'string' ? text : text();
  } catch {
    // Some bundlers don't replace `process.env.NODE_ENV`, and browsers have no `process`.
    return typeof text === 'string' ? text : text();
  }
  return undefined;
}
