/** How the editors draw the cursor of another user. An app may restyle the two classes. */
import type { TextCursor } from './cursors.js';

export function cursorElement({ name, color }: TextCursor): HTMLElement {
  const [caret, label] = [document.createElement('span'), document.createElement('span')];
  caret.className = 'oxbow-cursor';
  caret.ariaHidden = 'true';
  caret.style.cssText =
    `position:relative;margin:0 -1px;border:solid ${color};border-width:0 1px;pointer-events:none`;
  label.textContent = name;
  label.style.cssText = `position:absolute;left:-1px;bottom:100%;padding:0 3px;background:${color};`
    + 'color:#fff;font:600 10px/1.3 system-ui,sans-serif;white-space:nowrap;user-select:none;'
    + 'border-radius:3px 3px 3px 0';
  caret.append(label);
  return caret;
}

export const selectionAttributes = ({ color }: TextCursor): Record<string, string> =>
  ({ class: 'oxbow-selection', style: `background:color-mix(in srgb,${color} 25%,transparent)` });
