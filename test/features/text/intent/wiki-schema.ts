/** The schema of a wiki page: a required title, task lists, tables, links and comments. */
import { Schema, type Node } from 'prosemirror-model';
import { tableNodes } from 'prosemirror-tables';

const align = { default: null };

export const wikiSchema = new Schema({
  nodes: {
    doc: { content: 'title block*' },
    title: { content: 'text*', marks: '', toDOM: () => ['header', 0] },
    paragraph: { group: 'block', content: 'inline*', attrs: { align }, toDOM: () => ['p', 0] },
    heading: { group: 'block', content: 'inline*', attrs: { align, level: { default: 1, validate: 'number' } }, toDOM: () => ['h2', 0] },
    quote: { group: 'block', content: 'block+', toDOM: () => ['blockquote', 0] },
    tasks: { group: 'block', content: 'task+', attrs: { owner: { default: null } }, toDOM: () => ['ul', 0] },
    task: { content: 'paragraph block*', defining: true, attrs: { isDone: { default: false } }, toDOM: () => ['li', 0] },
    ...tableNodes({ tableGroup: 'block', cellContent: 'paragraph+', cellAttributes: { color: { default: null } } }),
    text: { group: 'inline' },
  },
  marks: {
    link: { attrs: { href: { validate: 'string' } }, inclusive: false, toDOM: () => ['a', 0] },
    comment: { attrs: { id: {} }, inclusive: false, excludes: '', toDOM: () => ['mark', 0] },
    strong: { toDOM: () => ['b', 0] },
  },
});

export const wikiNode = (name: string, ...content: (Node | string)[]): Node =>
  wikiSchema.node(name, null, content.map((one) => (typeof one === 'string' ? wikiSchema.text(one) : one)));

/** A page with each kind of block. `words` gives the text of a block. */
export function wikiPage(words: () => string): Node {
  const paragraph = (): Node => wikiNode('paragraph', words());
  const task = (...more: Node[]): Node => wikiNode('task', paragraph(), ...more);
  const row = (): Node => wikiNode('table_row', ...[1, 2, 3].map(() => wikiNode('table_cell', paragraph())));
  return wikiNode(
    'doc', wikiNode('title', words()), paragraph(), wikiNode('heading', words()),
    wikiNode('tasks', task(), task(wikiNode('tasks', task(), task())), task(paragraph())),
    paragraph(), wikiNode('table', row(), row(), row()), paragraph(),
  );
}
