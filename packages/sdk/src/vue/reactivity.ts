/** Vue's reactivity for the hooks. */
import {
  computed, getCurrentInstance, hasInjectionContext, inject, onMounted, shallowRef, ssrContextKey,
  watchEffect,
} from 'vue';
import type { Signals } from '../bindings/signals.js';

export const reactivity: Signals = {
  cell: (value) => shallowRef(value),
  derived(get) {
    const derived = computed(get);
    return () => derived.value;
  },
  effect(run) {
    if (hasInjectionContext() && inject(ssrContextKey, null) !== null) return;
    watchEffect((onCleanup) => {
      // Before Vue 3.5, an effect has only one cleanup.
      const cleanups: (() => void)[] = [];
      onCleanup(() => cleanups.forEach((cleanup) => cleanup()));
      run((cleanup) => cleanups.push(cleanup));
    });
  },
  onMounted(fn) {
    if (getCurrentInstance()?.isMounted === false) onMounted(fn);
    else if (typeof document !== 'undefined') fn();
  },
};
