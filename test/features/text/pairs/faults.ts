/** Judges the merge of two actions. It sees only documents, so it treats both libraries alike. */
import type { Node } from 'prosemirror-model';

/** The gravest first. The last two concern only the form, and the others the content. */
export const FAULTS = ['lost', 'fused', 'doubled', 'revived', 'format', 'shape'] as const;
export type Fault = typeof FAULTS[number];

interface Word {
  readonly name: string;
  /** The words of its block, including itself. */
  readonly line: readonly string[];
  /** Its marks, its block's type, its list's type and depth, and its tick, quotes and tables. */
  readonly format: readonly unknown[];
}

interface Page {
  readonly words: Word[];
  /** How many lists and tables it has. */
  groups: number;
  hasUnevenTable: boolean;
}

const pages = new WeakMap<Node, Page>();
const namesIn = (text: string): string[] => text.match(/[A-Z][a-z]+/g) ?? [];

function pageOf(doc: Node): Page {
  const page = pages.get(doc) ?? { words: [], groups: 0, hasUnevenTable: false };
  const visit = (node: Node, path: readonly Node[]): void => {
    const around = (kind: string): Node[] => path.filter(({ type }) => type.name.endsWith(kind));
    const block = (node.isText && path.at(-1)) || node;
    for (const name of namesIn(node.text ?? node.attrs['src'] ?? '')) {
      const format = [
        node.marks.length, `${block.type.name} ${block.attrs['level']}`, around('List').at(-1)?.type.name, around('List').length,
        around('Item').at(-1)?.attrs['checked'] === true, around('quote').length, around('table').length,
      ];
      page.words.push({ name, line: node.isText ? namesIn(block.textContent) : [name], format });
    }
    if (/List$|^table$/.test(node.type.name)) page.groups++;
    page.hasUnevenTable ||= node.type.name === 'table' && new Set(node.children.map(({ childCount }) => childCount)).size > 1;
    node.forEach((child) => visit(child, [...path, node]));
  };
  if (!pages.has(doc)) visit(doc, []);
  pages.set(doc, page);
  return page;
}

const wordIn = ({ words }: Page, name: string): Word | undefined => words.find((word) => word.name === name);

export function faultsOf(baseDoc: Node, versions: readonly Node[], mergedDoc: Node): Fault[] {
  const [base, authors, merged] = [pageOf(baseDoc), versions.map(pageOf), pageOf(mergedDoc)];
  const known = [base, ...authors].flatMap(({ words }) => words);
  const isDeleted = ({ name }: Word): boolean => wordIn(base, name) !== undefined && !authors.every((one) => wordIn(one, name));

  /** Words may share a block if they, or their neighbours, did so for somebody. */
  function isFused({ name, line }: Word): boolean {
    const company = new Set([name]);
    for (const one of company) for (const word of known) if (word.line.includes(one)) company.add(word.name);
    return !line.every((one) => company.has(one));
  }

  /** An old word gets what an author has chosen. A new one may also follow the old ones. */
  const hasWrongFormat = ({ name, format }: Word): boolean => format.some((value, at) => {
    const choices = known.filter((word) => word.format[at] !== wordIn(base, word.name)?.format[at] || !wordIn(base, word.name));
    const old = wordIn(base, name);
    const meant = choices.filter((word) => word.name === name || (!old && wordIn(base, word.name)));
    return !(meant.length > 0 ? meant : [old]).some((word) => word?.format[at] === value);
  });

  const groupsMax = authors.reduce((sum, { groups }) => sum + Math.max(groups - base.groups, 0), base.groups);
  const has: Record<Fault, boolean> = {
    lost: known.some((word) => !isDeleted(word) && !wordIn(merged, word.name)),
    fused: merged.words.some(isFused),
    doubled: merged.words.some((word) => wordIn(merged, word.name) !== word),
    revived: merged.words.some(isDeleted),
    format: merged.words.some(hasWrongFormat),
    shape: merged.hasUnevenTable || merged.groups > groupsMax,
  };
  return FAULTS.filter((fault) => has[fault]);
}

/** Compares two merges by the gravest fault of each. */
export function compared(own: readonly Fault[], other: readonly Fault[]): 'better' | 'level' | 'worse' {
  const gravest = FAULTS.find((fault) => fault === own[0] || fault === other[0]);
  if (own[0] === other[0]) return 'level';
  return gravest === own[0] ? 'worse' : 'better';
}
