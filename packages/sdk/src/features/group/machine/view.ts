/**
 * A *view* (as in primary-backup replication) says which device is the primary of a group, which
 * one is its deputy, and in which history the primary commits. The group's key signs it.
 *
 * A view lists the ids of the views from which it descends. A chain of hashes would prove the same,
 * but every device would have to keep, send and check all of its links. With the list, one
 * signature proves all, and a view can have several parents, which ends a split.
 */
import {
  BadField, fieldsOf, integer, list, replicaId, text,
} from '../../../protocol/data/check.js';
import * as limits from '../../../protocol/data/limits.js';
import type { SignatureCheck, Signed } from '../../../protocol/index.js';
import { parsed } from '../../../protocol/wire/record-codec.js';

/** One device of a member of a group. */
export interface GroupDevice {
  readonly user: string;
  /** Unlike the id of a replica, it stays the same in a new history. */
  readonly device: string;
}

export interface Deputies {
  readonly deputy?: GroupDevice | undefined;
  /** Earlier deputies, the oldest first, who stay until `deputy` can take over (deputies.ts). */
  readonly outgoing?: readonly GroupDevice[] | undefined;
}

export interface View extends Deputies {
  /** Random. */
  readonly id: string;
  /** 1 for the first view, and higher than those of all its ancestors. It is only for people. */
  readonly number: number;
  readonly history: string;
  readonly primary: GroupDevice;
  /** The ids of earlier views, the parents first. */
  readonly ancestors: readonly string[];
}

export interface SignedView {
  readonly view: View;
  /** To be passed on unchanged. */
  readonly signed: Signed;
}

/**
 * Older ancestors are left out. A device that has missed more views than these reports a split,
 * which a person can end like any other.
 */
export const ANCESTORS_MAX = 256;
export const OUTGOING_MAX = 4;
export const VIEW_CHARS_MAX = 32 * 1024;

/** Only the group's key signs views. Each group has its own, so the text need not name it. */
const signable = (content: string): string => `["view"]${content}`;

export const viewCheck = (key: string, { text: content, signature }: Signed): SignatureCheck =>
  ({ key, text: signable(content), signature });

/** `parents`: none for the first view of a group. `sign`: with the group's key. */
export function signView(
  parents: readonly View[],
  { id, history, primary, deputy, outgoing }: Omit<View, 'number' | 'ancestors'>,
  sign: (text: string) => string,
): SignedView {
  const number = 1 + Math.max(0, ...parents.map((parent) => parent.number));
  const content = JSON.stringify({
    id, number, history, primary, deputy, outgoing, ancestors: ancestorsFrom(parents),
  });
  const signed = { text: content, signature: sign(signable(content)) };
  return readView(signed);
}

/** Takes from all parents in turn, so that each side of a split keeps its newest views. */
function ancestorsFrom(parents: readonly View[]): readonly string[] {
  const ids = new Set(parents.map(({ id }) => id));
  for (let age = 0; age < ANCESTORS_MAX; age++) {
    for (const { ancestors: { [age]: id } } of parents) if (id !== undefined) ids.add(id);
  }
  return [...ids].slice(0, ANCESTORS_MAX);
}

export const descends = (later: View, from: View): boolean => later.ancestors.includes(from.id);

/** Does not check the signature. Errors: `bad-message`, `message-too-large`. */
export const readView = (signed: Signed): SignedView => ({
  signed,
  view: parsed(signed.text, 'a view', VIEW_CHARS_MAX, (value): View => {
    const fields = fieldsOf(value, '');
    const id = replicaId(fields.id, 'id');
    const ancestors = list(fields.ancestors, 'ancestors', ANCESTORS_MAX, (one) =>
      replicaId(one, ''));
    if (ancestors.includes(id)) throw new BadField('ancestors', 'has the view itself');
    return {
      id, ancestors,
      number: integer(fields.number, 'number', 1),
      history: replicaId(fields.history, 'history'),
      primary: readDevice(fields.primary, 'primary'),
      deputy: fields.deputy === undefined ? undefined : readDevice(fields.deputy, 'deputy'),
      outgoing: fields.outgoing === undefined
        ? undefined : list(fields.outgoing, 'outgoing', OUTGOING_MAX, (one) => readDevice(one, '')),
    };
  }),
});

function readDevice(value: unknown, path: string): GroupDevice {
  const fields = fieldsOf(value, path);
  return {
    user: text(fields.user, `${path}.user`, limits.userCharsMax),
    device: text(fields.device, `${path}.device`, limits.publicKeyCharsMax),
  };
}
