/**
 * Labels with which an operator says where a node stands. The data of a partition is copied to
 * several nodes. The labels say which nodes may fail together, so that the copies are kept apart.
 */
import { OxbowError } from '@oxbow/sdk/internal';

/** Where a node is located, so that copies of data can be kept apart. */
export interface NodeLabels {
  /** Nodes with the same label run on one machine, and fail together. */
  readonly machine?: string;
  /** Nodes with the same label share a data center, a rack or a power supply. */
  readonly zone?: string;
}

/** What a node says about its place. */
export interface NodePlace extends NodeLabels {
  /** True: it stands in the zone that it prefers for leaders. */
  readonly isPreferred?: boolean;
}

/**
 * Each node says only of itself that it should lead. So nodes with different flags never hand a
 * group back and forth.
 */
export function placeOf(
  { labels, preferZone }: {
    readonly labels?: NodeLabels | undefined; readonly preferZone?: string | undefined;
  },
): NodePlace {
  return { ...labels, isPreferred: preferZone !== undefined && preferZone === labels?.zone };
}

const NAMES = ['machine', 'zone'] as const;
const VALUE = /^[A-Za-z0-9]([A-Za-z0-9._:-]{0,62}[A-Za-z0-9])?$/;

/** Checks labels from a file, an option or another node. Undefined: some are not valid. */
export function labelsIn(value: unknown): NodeLabels | undefined {
  if (typeof value !== 'object' || value === null) return undefined;
  const labels: Record<string, string> = {};
  for (const [name, text] of Object.entries(value)) {
    const isKnown = NAMES.some((known) => known === name);
    if (!isKnown || typeof text !== 'string' || !VALUE.test(text)) return undefined;
    labels[name] = text;
  }
  return labels;
}

/** Errors: `config-invalid`. */
export function mustBeLabels(value: unknown): NodeLabels {
  const labels = labelsIn(value);
  if (labels !== undefined) return labels;
  throw new OxbowError('config-invalid', `Cannot use the labels ${JSON.stringify(value)}: a label is machine=… or zone=…, ` +
    'with up to 64 letters, digits, dots, colons, hyphens and underscores.');
}

/** Reads `machine=m1`, as given with `--label`. Errors: `config-invalid`. */
export function parseLabels(texts: readonly string[]): NodeLabels {
  const pairs = texts.map((text): [string, string] => {
    const at = text.indexOf('=');
    return at < 0 ? [text, ''] : [text.slice(0, at), text.slice(at + 1)];
  });
  if (new Set(pairs.map(([name]) => name)).size < pairs.length) {
    throw new OxbowError('config-invalid', `Cannot use the labels ${texts.join(', ')}: a node has one machine and one zone.`);
  }
  return mustBeLabels(Object.fromEntries(pairs));
}
