/**
 * Joins the pages that TypeDoc writes for each export into one page for their entry. TypeDoc can
 * write such a page itself, but it numbers equal headings, so a link to `table` would lead
 * somewhere else as soon as any interface gets a method of that name.
 */
import { posix } from 'node:path';
import { anchorOf } from './anchors.js';

/** TypeDoc's folders in the order of the page, each with a title and the word before a name. */
const KINDS = new Map([
  ['functions', { title: 'Functions', prefix: '' }],
  ['variables', { title: 'Constants', prefix: '' }],
  ['classes', { title: 'Classes', prefix: 'class ' }],
  ['interfaces', { title: 'Interfaces', prefix: 'interface ' }],
  ['type-aliases', { title: 'Types', prefix: 'type ' }],
]);

/** Headings whose content is clear without them. */
const NEEDLESS = /^(Accessors|Call Signature|Constructors?|Methods|Parameters|Properties|Type Literal)$/;

/** Examples are matched first, so that nothing in them counts as a heading or a link. */
const EXAMPLE_OR_HEADING = /^```[\s\S]*?^```|^(#+) (.*)\n\n|^\*\*\*\n\n/gm;
const EXAMPLE_OR_LINK = /^```[\s\S]*?^```|\]\(((?![a-z]+:)[^)#\s]*)(?:#([^)\s]+))?\)/gm;

interface Export {
  readonly entry: string;
  readonly kind: string;
  readonly name: string;
}

/** `path` is that of TypeDoc's page, such as `sdk/functions/table.md`. */
function exportAt(path: string): Export {
  const [entry = '', kind = '', file = ''] = path.split('/');
  if (!KINDS.has(kind)) throw new Error(`${path} is not the page of an export.`);
  return { entry, kind, name: file.replace(/\.md$/, '') };
}

const headingOf = ({ kind, name }: Export): string =>
  `${KINDS.get(kind)?.prefix}${name}${kind === 'functions' ? '()' : ''}`;

/** `pages` has the text of each of the entry's exports, by the path that TypeDoc gave it. */
export function joinedExports(pages: ReadonlyMap<string, string>): string {
  const groups = [...KINDS].map(([kind, { title }]) =>
    ({ title, paths: [...pages.keys()].filter((path) => exportAt(path).kind === kind) }));
  const contents = groups.filter(({ paths }) => paths.length > 0).map(({ title, paths }) => {
    const links = paths.map(exportAt).map((one) => `[${one.name}](#${anchorOf(headingOf(one))})`);
    return `- **${title}:** ${links.join(', ')}\n`;
  });
  const sections = groups.flatMap(({ paths }) => paths).map((path) =>
    withLinks(withHeadings(pages.get(path) ?? '', exportAt(path)), path));
  return [contents.join(''), ...sections].join('\n');
}

/** Only an export and its members keep a heading, which no other heading on the page has. */
function withHeadings(page: string, one: Export): string {
  return page.replaceAll(/<a id="[^"]*"><\/a> /g, '')
    .replace(EXAMPLE_OR_HEADING, (found, level: string | undefined, title: string | undefined) => {
      if (found.startsWith('```')) return found;
      if (title === undefined || NEEDLESS.test(title)) return '';
      if (level === '#') return `## ${headingOf(one)}\n\n`;
      if (/^[A-Z]/.test(title)) return `**${title}**\n\n`;
      return `### ${one.name}.${title}\n\n`;
    });
}

function withLinks(page: string, path: string): string {
  return page.replace(EXAMPLE_OR_LINK, (found, file: string | undefined, member: string | undefined) => {
    if (file === undefined) return found;
    const target = exportAt(file === '' ? path : posix.join(posix.dirname(path), file));
    // Properties are rows of a table, so their links lead to the interface.
    const hasHeading = member !== undefined && !member.startsWith('property-');
    const anchor = anchorOf(hasHeading ? `${target.name}.${member}` : headingOf(target));
    return `](${target.entry === exportAt(path).entry ? '' : `${target.entry}.md`}#${anchor})`;
  });
}
