/** `JSON.parse` keeps only the last of two fields with the same name, and doesn't say so. */
import { exactJson } from '@oxbow/sdk/internal';

const TOKEN = /("[^"]*")(\s*:)?|[{}]/g;

/** Returns a name that one object in this valid JSON has twice. */
export function repeatedFieldIn(json: string): string | undefined {
  // Now no string contains a quote. A pattern that skipped escapes would overflow on a long one.
  const plain = json.replaceAll('\\\\', '\\u005c').replaceAll('\\"', '\\u0022');
  const objects: Set<string>[] = [];
  for (const [token, text = '', colon] of plain.matchAll(TOKEN)) {
    if (token === '{') objects.push(new Set());
    if (token === '}') objects.pop();
    if (colon === undefined) continue;
    const name = String(exactJson(text));
    if (objects.at(-1)?.has(name)) return name;
    objects.at(-1)?.add(name);
  }
  return undefined;
}
