/**
 * Links the API reference to the manual. Doc comments name pages and error codes as plain text,
 * because a relative link would lead nowhere in an editor.
 */
import { readFileSync } from 'node:fs';
import { errorCodes } from './error-codes.js';

const contents = readFileSync(new URL('../../../docs/README.md', import.meta.url), 'utf8');
const titles = new Map([...contents.matchAll(/^- \[(.*?)\]\((.*?)\)$/gm)].map(([, title, page]) => [page, title]));

const REJECTIONS = 'errors.md#rejection-codes';

/** Examples are matched first, so that nothing in them becomes a link. */
const EXAMPLE_PAGE_OR_CODE = /^```[\s\S]*?^```|\bdocs\/([\w/-]+\.md)|(?<!\[)`(\w+(?:-\w+)+|forbidden)`/gm;

/** `toDocs` is the path from the linking page to the folder `docs`. */
export const linkToPage = (page: string, toDocs: string): string =>
  `[${titles.get(page) ?? page}](${toDocs}${page})`;

export function linked(text: string, toDocs: string): string {
  return text.replace(EXAMPLE_PAGE_OR_CODE, (found, page: string | undefined, code: string | undefined, at: number) => {
    if (page !== undefined) return linkToPage(page, toDocs);
    const section = code && sectionFor(code, text.slice(Math.max(0, at - 30), at));
    return section ? `[${found}](${toDocs}${section})` : found;
  });
}

/** The words before a code tell whether it is an error at all, and which of its rows is meant. */
function sectionFor(code: string, before: string): string | undefined {
  // An item of a list defines a value of a union, even if an error has the same name.
  if (before.endsWith('\n- ')) return undefined;
  const sections = errorCodes.filter((row) => row.code === code).map(({ link }) => link);
  const isRejection = /reject(ed|s\s+them)\s+with\s+$/.test(before);
  return isRejection && sections.includes(REJECTIONS) ? REJECTIONS : sections[0];
}
