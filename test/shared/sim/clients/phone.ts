/**
 * What phones do to a leader tab, one fault at a time. Each lasts longer than the other tabs may
 * wait, so they cannot pass the checks by sitting it out.
 */
import { Violation } from '../checks/checkers.js';
import type { Random } from '../world/random.js';
import type { Turmoil } from '../world/turmoil.js';
import type { World } from '../world/world.js';
import type { SimTab } from './sim-tab.js';

const FAULTS = ['is suspended', 'is told that it is frozen', 'is frozen, but still answers', 'can never save again'] as const;
const FAULT_MS = 25_000;
const CALM_MS = 5_000;
const LOOK_MS = 250;
/** An update is saved within this time, or within the shorter one if the fault is easy to see. */
const SAVED_MS = 16_000;
const SAVED_SOON_MS = 2_000;
/** After this time, `health` must say why an update is not saved. */
const EXPLAINED_MS = 7_000;

export function liveOnPhone(world: World, turmoil: Turmoil, random: Random, tabsOf: () => readonly SimTab[]): void {
  const next = (): void => turmoil.at(CALM_MS, () => {
    const tabs = tabsOf().filter(({ isReady }) => isReady);
    const leader = tabs.find(({ isLeaderTab }) => isLeaderTab);
    if (leader === undefined || tabs.length < 2) return next();
    const fault = random.pick(FAULTS);
    const isStopped = fault !== 'can never save again';
    const shown = random.pick(tabs.filter((tab) => tab !== leader || !isStopped));
    for (const tab of tabs) tab.setState(tab === shown ? 'visible' : 'hidden');

    world.trace(`${leader.name} ${fault}`);
    leader.write();
    if (fault === 'is told that it is frozen') leader.setState('frozen');
    leader.answersWhilePaused = isStopped && fault !== 'is suspended';
    if (isStopped) leader.process.pause();
    else leader.disk.cutOff = leader.process;

    const boundMs = fault === 'is suspended' || fault === 'is told that it is frozen' ? SAVED_SOON_MS : SAVED_MS;
    for (let ms = LOOK_MS; ms < FAULT_MS; ms += LOOK_MS) turmoil.at(ms, () => checkSaving(shown, boundMs));
    // An app shows each change of `health`, even one that lasts only while the leader tab changes.
    const stopWatching = shown.host.machine.onHealthChange(() => turmoil.at(0, () => checkSaving(shown, boundMs)));
    world.after(FAULT_MS, () => {
      stopWatching();
      leader.answersWhilePaused = false;
      leader.disk.cutOff = undefined;
      leader.process.resume();
      if (isStopped) leader.setState('hidden');
      next();
    });
  });
  next();
}

function checkSaving({ name, unsavedMs, host }: SimTab, boundMs: number): void {
  const detail = `${name} has waited for ${unsavedMs} ms`;
  if (unsavedMs > boundMs) throw new Violation('a visible tab saves in time', detail);
  if (unsavedMs > EXPLAINED_MS && host.storage.failing === undefined) {
    throw new Violation('health says why an update is not saved', detail);
  }
}
