/** Joins names as in a sentence: "Ann", "Ann and Bob", "Ann, Bob and 3 others". */
const SHOWN = 3;

export function listed(names: readonly string[]): string {
  const hidden = names.length > SHOWN ? names.length - SHOWN + 1 : 0;
  const shown = names.slice(0, names.length - hidden);
  const last = hidden > 0 ? `${hidden} others` : shown.pop() ?? '';
  return shown.length === 0 ? last : `${shown.join(', ')} and ${last}`;
}
