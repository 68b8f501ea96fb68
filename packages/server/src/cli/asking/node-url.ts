import { OxbowError } from '@oxbow/sdk/internal';

/**
 * Turns what an operator typed into the HTTP address of a node. The address for clients works, too,
 * because both use one port. Errors: `config-invalid`.
 */
export function nodeUrl(text: string): string {
  const url = text.replace(/^ws/, 'http');
  if (/^https?:\/\//.test(url) && URL.canParse(url)) return url;
  throw new OxbowError(
    'config-invalid', `'${text}' is no address of a node. Give one like http://127.0.0.1:8787.`,
  );
}
