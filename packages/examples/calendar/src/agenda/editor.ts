/** A ProseMirror editor on the shared text of an agenda, with its keys and the tools of its bar. */
import type { SharedText } from '@oxbow/sdk/text';
import { proseMirrorText } from '@oxbow/sdk/text/prosemirror';
import { baseKeymap, setBlockType, toggleMark } from 'prosemirror-commands';
import { history, redo, undo } from 'prosemirror-history';
import { inputRules, textblockTypeInputRule, wrappingInputRule } from 'prosemirror-inputrules';
import { keymap } from 'prosemirror-keymap';
import type { MarkType, NodeType } from 'prosemirror-model';
import { liftListItem, sinkListItem, splitListItem, wrapInList } from 'prosemirror-schema-list';
import { EditorState, type Command } from 'prosemirror-state';
import { EditorView, type DirectEditorProps } from 'prosemirror-view';
import 'prosemirror-view/style/prosemirror.css';
import { schema } from './schema.js';

const { paragraph, heading, bullet_list: bullets, ordered_list: numbers, list_item: item } =
  schema.nodes;
const { strong, em } = schema.marks;

export interface Tool {
  readonly name: string;
  readonly sign: string;
  readonly toggle: Command;
  isOn(state: EditorState): boolean;
}

const markTool = (mark: MarkType): Pick<Tool, 'toggle' | 'isOn'> => ({
  toggle: toggleMark(mark),
  isOn: ({ selection: { empty, $from, from, to }, storedMarks, doc }) => (empty
    ? mark.isInSet(storedMarks ?? $from.marks()) !== undefined : doc.rangeHasMark(from, to, mark)),
});

function blockTool(type: NodeType, on: Command, off: Command): Pick<Tool, 'toggle' | 'isOn'> {
  const isOn = ({ selection: { $from } }: EditorState): boolean =>
    $from.parent.type === type || ($from.depth > 2 && $from.node(-2).type === type);
  return { isOn, toggle: (state, dispatch) => (isOn(state) ? off : on)(state, dispatch) };
}

export const TOOLS: readonly Tool[] = [
  { name: 'Bold', sign: 'B', ...markTool(strong) },
  { name: 'Italic', sign: 'I', ...markTool(em) },
  { name: 'Heading', sign: 'H', ...blockTool(heading, setBlockType(heading), setBlockType(paragraph)) },
  { name: 'List', sign: '•', ...blockTool(bullets, wrapInList(bullets), liftListItem(item)) },
  { name: 'Numbered list', sign: '1.', ...blockTool(numbers, wrapInList(numbers), liftListItem(item)) },
];

export interface EditorOptions extends Omit<DirectEditorProps, 'state'> {
  /** Called with true while the text has something that only a newer page can show. */
  readonly onUnknown?: (isUnknown: boolean) => void;
}

export function createEditor(
  host: HTMLElement, text: SharedText, { onUnknown, ...props }: EditorOptions = {},
): EditorView {
  const plugins = [
    inputRules({
      rules: [
        wrappingInputRule(/^[-*] $/, bullets), wrappingInputRule(/^1\. $/, numbers),
        textblockTypeInputRule(/^# $/, heading),
      ],
    }),
    // Tab is left to the browser, so that it leads out of the editor.
    keymap({
      'Mod-z': undo, 'Mod-y': redo, 'Shift-Mod-z': redo,
      'Mod-b': toggleMark(strong), 'Mod-i': toggleMark(em),
      'Mod-]': sinkListItem(item), 'Mod-[': liftListItem(item), Enter: splitListItem(item),
    }),
    keymap(baseKeymap),
    history(),
    proseMirrorText(text, { onUnknown }),
  ];
  return new EditorView(host, { ...props, state: EditorState.create({ schema, plugins }) });
}
