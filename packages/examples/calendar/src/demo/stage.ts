/** The two devices and the switch of the server, as the acts and the page use them. */
import type { Day } from '../sample/week.js';
import type { Store } from '../stores/store.js';
import type { Device } from './device/device.js';

export const SHOWN = ['ann', 'ben'] as const;
export type Shown = (typeof SHOWN)[number];

/** A device is absent until its frame has opened its replica. */
export interface StageState extends Partial<Record<Shown, Device>> {
  readonly isServerUp: boolean;
}

/** A step gives up after this time, so that the page can say what is wrong. */
const PATIENCE_MS = 20_000;

export class NoAnswer extends Error {}
export class SampleGone extends Error {}

export class Stage implements Store<StageState> {
  readonly on: Day;
  #state: StageState = { isServerUp: true };
  readonly #listeners = new Set<() => void>();
  readonly #filled: Promise<void>;

  constructor(on: Day, filled: Promise<void>) {
    this.on = on;
    this.#filled = filled;
  }

  get = (): StageState => this.#state;

  subscribe = (fn: () => void): (() => void) => {
    this.#listeners.add(fn);
    return () => void this.#listeners.delete(fn);
  };

  report(who: Shown, device: Device): void {
    device.setServer(this.#state.isServerUp);
    // Connections between peers are made through the server, so they must be there before the
    // visitor first uses the switch. If this fails, the last act tries again and says why.
    if (this.#state[who] === undefined) void device.preparePeers();
    this.#change({ [who]: device });
  }

  /** Errors: `NoAnswer` before `reset` has succeeded. */
  device(who: Shown): Device {
    const device = this.#state[who];
    if (device === undefined) throw new NoAnswer();
    return device;
  }

  areBoth(isSo: (device: Device) => boolean): boolean {
    return SHOWN.map((who) => this.#state[who]).every((device) => device && isSo(device));
  }

  setServer(isServerUp: boolean): void {
    for (const who of SHOWN) this.#state[who]?.setServer(isServerUp);
    this.#change({ isServerUp });
  }

  /** Errors: `NoAnswer`. */
  async goOnline(...people: readonly Shown[]): Promise<void> {
    this.setServer(true);
    for (const who of people) this.device(who).setOffline(false);
    await this.until(() => people.every((who) => this.device(who).isInSync));
  }

  async goOffline(...people: readonly Shown[]): Promise<void> {
    for (const who of people) this.device(who).setOffline(true);
    await this.until(() => people.every((who) => this.device(who).isOffline));
  }

  /**
   * Prepares an act: both are online and look at the day, and the bookings of earlier acts are
   * gone. What the visitor has booked stays. Errors: `NoAnswer`, `SampleGone`.
   */
  async reset(): Promise<void> {
    await this.inTime(this.#filled);
    await this.until(() => this.areBoth(() => true));
    await this.goOnline(...SHOWN);
    if (!await this.becomes(() => this.areBoth((each) => each.hasSample))) throw new SampleGone();
    for (const who of SHOWN) this.device(who).tidy();
    await this.until(() => this.areBoth(({ isInSync, bookings, meetings }) =>
      isInSync && bookings.length + meetings.length === 0));
    // The notices go last, because a guest is told of the meetings that were just cancelled.
    for (const who of SHOWN) this.device(who).dismissNotices();
    this.showDay();
  }

  showDay(): void {
    for (const who of SHOWN) this.device(who).show({ view: 'day', date: this.on.day });
  }

  /** Resolves with false if `isSo` does not become true in time. */
  becomes(isSo: () => boolean): Promise<boolean> {
    return new Promise((resolve) => {
      const end = (hasBecome: boolean): void => {
        stop();
        clearTimeout(timer);
        resolve(hasBecome);
      };
      const look = (): void => { if (isSo()) end(true); };
      const stop = this.subscribe(look);
      const timer = setTimeout(() => end(false), PATIENCE_MS);
      look();
    });
  }

  /** Errors: `NoAnswer`. */
  async until(isSo: () => boolean): Promise<void> {
    if (!await this.becomes(isSo)) throw new NoAnswer();
  }

  /** Errors: `NoAnswer`. */
  inTime<T>(promise: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => reject(new NoAnswer()), PATIENCE_MS);
      promise.then(resolve, reject).finally(() => clearTimeout(timer));
    });
  }

  #change(change: Partial<StageState>): void {
    this.#state = { ...this.#state, ...change };
    for (const fn of [...this.#listeners]) fn();
  }
}
