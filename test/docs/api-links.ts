/**
 * Links the API reference to the manual. Doc comments name pages and error codes as plain text,
 * because a relative link would lead nowhere in an editor.
 */
import { readFileSync } from 'node:fs';
import { sectionOfCode } from './error-codes.js';

const contents = readFileSync(new URL('../../docs/README.md', import.meta.url), 'utf8');
const titles = new Map([...contents.matchAll(/^\| \[(.*?)\]\((.*?)\) \|/gm)].map(([, title, page]) => [page, title]));

/** Examples are matched first, so that nothing in them becomes a link. */
const EXAMPLE_PAGE_OR_CODE = /^```[\s\S]*?^```|\bdocs\/([\w/-]+\.md)|(?<!\[)`(\w+(?:-\w+)+|forbidden)`/gm;

/** `toDocs` is the path from the linking page to the folder `docs`. */
export const linkToPage = (page: string, toDocs: string): string =>
  `[${titles.get(page) ?? page}](${toDocs}${page})`;

export function linked(text: string, toDocs: string): string {
  return text.replace(EXAMPLE_PAGE_OR_CODE, (found, page?: string, code?: string) => {
    if (page !== undefined) return linkToPage(page, toDocs);
    const section = sectionOfCode.get(code ?? '');
    return section === undefined ? found : `[${found}](${toDocs}errors.md#${section})`;
  });
}
