/** Svelte's reactivity for the hooks. The name of this file makes the app's bundler compile it. */
import type { Signals } from '../bindings/signals.js';

type Effect = (run: () => void | (() => void)) => void;
declare const $state: { raw<T>(value: T): T };
declare const $derived: { by<T>(get: () => T): T };
declare const $effect: Effect & { readonly pre: Effect };

export const runes: Signals = {
  cell(first) {
    let value = $state.raw(first);
    return {
      get value() {
        return value;
      },
      set value(next) {
        value = next;
      },
    };
  },
  derived(get) {
    const value = $derived.by(get);
    return () => value;
  },
  effect(run) {
    $effect.pre(() => {
      const cleanups: (() => void)[] = [];
      const cleanUp = (): void => cleanups.forEach((cleanup) => cleanup());
      try {
        run((cleanup) => cleanups.push(cleanup));
      } catch (error) {
        cleanUp();
        throw error;
      }
      return cleanUp;
    });
  },
  onMounted(fn) {
    $effect(fn);
  },
};
