/** A binary search, for lists of other things than texts (for those, see ordered-map.ts). */

/** The first position below `size` that is not before what is searched, or else `size`. */
export function seek(size: number, isBefore: (position: number) => boolean): number {
  let low = 0;
  let high = size;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}
