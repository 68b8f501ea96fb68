/** What an agenda can contain. It has no links and images, so nothing in it leads off the page. */
import { Schema } from 'prosemirror-model';
import { marks, nodes } from 'prosemirror-schema-basic';
import { bulletList, listItem, orderedList } from 'prosemirror-schema-list';

const list = { group: 'block', content: 'list_item+' };

export const schema = new Schema({
  nodes: {
    doc: nodes.doc,
    paragraph: nodes.paragraph,
    // The panel has the heading of level 2.
    heading: {
      group: 'block', content: 'inline*', defining: true,
      parseDOM: [{ tag: 'h1, h2, h3, h4, h5, h6' }], toDOM: () => ['h3', 0],
    },
    bullet_list: { ...bulletList, ...list },
    ordered_list: { ...orderedList, ...list },
    list_item: { ...listItem, content: 'paragraph block*' },
    text: nodes.text,
    hard_break: nodes.hard_break,
  },
  marks: { strong: marks.strong, em: marks.em },
});
