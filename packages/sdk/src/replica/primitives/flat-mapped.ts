/**
 * A quick `flatMap`, for the few places that every write passes. V8's own takes about a microsecond
 * even for one item.
 */

export function flatMapped<T, Part>(
  items: readonly T[], partsOf: (item: T) => Iterable<Part>,
): Part[] {
  const parts: Part[] = [];
  for (const item of items) for (const part of partsOf(item)) parts.push(part);
  return parts;
}
