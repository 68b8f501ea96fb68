/** Checks which views and histories the devices of a group follow. */
import type { DeviceGroupHost } from '../../../../packages/sdk/src/features/group/device-group-host.js';
import type { SignedView, View } from '../../../../packages/sdk/src/features/group/machine/view.js';
import { viewsOf } from '../../../../packages/sdk/src/features/group/machine/views.js';
import type { ReplicaMachine } from '../../../../packages/sdk/src/replica/machine.js';
import { Violation } from '../checks/checkers.js';
import type { World } from '../world/world.js';
import { ONE_PRIMARY } from './histories.js';

/** The user whom forged views name as the primary. */
export const FORGER = 'forger';
const NOT_BACK = 'a device never goes back to an earlier view';

export const viewOf = ({ record }: DeviceGroupHost): View | undefined => viewsOf(record?.views ?? [])?.own.view;

export class ViewChecks {
  /** All views that any device has followed, by their ids. */
  readonly all = new Map<string, SignedView>();
  readonly #world: World;
  /** For each device, the views that it has followed since it last lost writes. */
  readonly #followed = new Map<string, View[]>();
  /** For each open space, the place in that list of the view whose history it has. */
  readonly #places = new WeakMap<object, { readonly of: readonly View[]; readonly place: number }>();
  /** The devices whose record has said that they are members, since they last lost writes. */
  readonly #members = new Set<string>();
  readonly #checked = new WeakSet<object>();

  constructor(world: World) {
    this.#world = world;
  }

  /** The views that have no descendant. There are several while the group is split. */
  get newest(): readonly View[] {
    const views = Array.from(this.all.values(), ({ view }) => view);
    return views.filter(({ id }) => !views.some(({ ancestors }) => ancestors.includes(id)));
  }

  /** The device has lost its last writes, or its whole store. */
  forgot(device: string): void {
    this.#followed.delete(device);
    this.#members.delete(device);
  }

  /**
   * A tab has taken over the store. As after a reload, it goes on from the rows on disk, which lack
   * a new history if that could not be saved.
   */
  rose({ spaces }: ReplicaMachine): void {
    for (const { replica } of spaces.values()) this.#places.delete(replica);
  }

  /** Call this for the tab that acts for the device, whenever something has changed. */
  look(device: string, { record }: DeviceGroupHost, machine: ReplicaMachine): void {
    if (record?.isMember === true) this.#members.add(device);
    // A newcomer whose invitation is refused is in no group again, and may join at any primary.
    if (record === undefined && !this.#members.has(device)) this.#followed.delete(device);
    const texts = record?.views;
    const views = texts === undefined || this.#checked.has(texts) ? undefined : viewsOf(texts);
    if (texts !== undefined && views !== undefined) {
      this.#checked.add(texts);
      for (const { view } of [views.own, ...views.rivals]) {
        if (view.primary.user === FORGER) throw new Violation('nobody accepts a forged view', `${device} has ${view.id}`);
      }
      this.#follows(device, views.own);
    }
    this.#checkSpaces(device, machine);
  }

  #follows(device: string, signed: SignedView): void {
    const { view } = signed;
    const followed = this.#followed.get(device) ?? [];
    this.#followed.set(device, followed);
    const last = followed.at(-1);
    if (last?.id === view.id) return;
    this.#world.trace(`${device} follows ${nameOf(view)}`);
    if (last !== undefined && !view.ancestors.includes(last.id)) {
      throw new Violation(NOT_BACK, `${device} goes from ${nameOf(last)} to ${nameOf(view)}`);
    }
    followed.push(view);
    const other = [...this.all.values()]
      .find((one) => one.view.history === view.history && one.view.primary.device !== view.primary.device);
    if (other !== undefined) throw new Violation(ONE_PRIMARY, `${nameOf(other.view)}, and ${nameOf(view)}`);
    this.all.set(view.id, signed);
  }

  /** The rows of a device must go from history to history in the order of its views. */
  #checkSpaces(device: string, { spaces }: ReplicaMachine): void {
    const followed = this.#followed.get(device) ?? [];
    for (const [space, { replica }] of spaces) {
      const { history } = replica.head;
      const known = this.#places.get(replica);
      const from = known?.of === followed ? known.place : undefined;
      const place = followed.findIndex((view, at) => at >= (from ?? 0) && view.history === history);
      if (place >= 0) this.#places.set(replica, { of: followed, place });
      else if (from !== undefined && history !== '') {
        throw new Violation(NOT_BACK, `${space} at ${device} goes from ${followed[from]?.history} to ${history}`);
      }
    }
  }
}

const nameOf = ({ number, id, history, primary, deputy }: View): string =>
  `view ${number} (${id.slice(0, 6)}: ${primary.user} in ${history.slice(0, 6)}, deputy ${deputy?.user ?? 'nobody'})`;
