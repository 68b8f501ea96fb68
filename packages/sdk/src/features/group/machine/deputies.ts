/**
 * Decides who the deputies of the next view are. A newly named deputy can't take over before it has
 * the key and the spaces, and it may drop off at any moment. So the deputies before it stay in the
 * view as *outgoing* ones, and keep the key, until the primary has heard that it has everything.
 */
import { OUTGOING_MAX, type Deputies, type GroupDevice } from './view.js';

/** The named deputy comes first, and then the outgoing ones from the oldest to the newest. */
export const deputiesOf = ({ deputy, outgoing = [] }: Deputies): readonly GroupDevice[] =>
  (deputy === undefined ? [] : [deputy, ...outgoing]);

export const isDeputyIn = (view: Deputies, device: string): boolean =>
  deputiesOf(view).some((one) => one.device === device);

/** Returns undefined if the device is the named deputy already. */
export function afterNaming(view: Deputies, named: GroupDevice): Deputies | undefined {
  const { deputy, outgoing = [] } = view;
  if (deputy?.device === named.device) return undefined;
  // Only the oldest one may have had everything, so the limit drops the newest.
  const others = [...outgoing, ...(deputy === undefined ? [] : [deputy])]
    .filter(({ device }) => device !== named.device);
  return fromList([named, ...others.slice(0, OUTGOING_MAX)]);
}

export interface DeputyFacts {
  /** False if the device was removed, or its user was invited again with fewer rights. */
  readonly mayStay: (device: string) => boolean;
  /** True if the device has said that it has the key and all spaces. */
  readonly hasAll: (device: string) => boolean;
}

/** Returns undefined if nobody has to leave. */
export function afterDismissals(view: Deputies, facts: DeputyFacts): Deputies | undefined {
  const all = deputiesOf(view);
  const allowed = all.filter(({ device }) => facts.mayStay(device));
  const [first] = allowed;
  const staying = first !== undefined && facts.hasAll(first.device) ? [first] : allowed;
  return staying.length === all.length ? undefined : fromList(staying);
}

const fromList = ([deputy, ...outgoing]: readonly GroupDevice[]): Deputies =>
  ({ deputy, outgoing: outgoing.length === 0 ? undefined : outgoing });
