/**
 * Shows the typing of a form that the page had to close, for example because the user was removed
 * from its workspace, or because the page is out of date.
 */
import { useEffect, useRef, useSyncExternalStore } from 'react';
import { useLeaveWarning, useWholeHash } from './hash.ts';
import { Notice } from './Notice.tsx';

let closed: readonly { form: string; typed: string }[] = [];
const listeners = new Set<() => void>();

function subscribe(listener: () => void) {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

export function keep(form: string, typed?: string): void {
  closed = [...closed.filter((one) => one.form !== form), ...(typed ? [{ form, typed }] : [])];
  for (const listener of listeners) listener();
}

export function useKeptIfClosed(form: string, typed: string | undefined): void {
  const hash = useWholeHash();
  const latest = useRef({ typed, hash });
  useEffect(() => void (latest.current = { typed, hash }));
  useEffect(() => {
    // A hot reload ends this effect without closing the form.
    if (latest.current.typed) keep(form);
    return () => {
      const last = latest.current;
      // If a new URL has closed the form, the user has saved their typing or agreed to leave it.
      if (last.typed && location.hash === last.hash) keep(form, last.typed);
    };
  }, [form]);
}

export function ClosedForms() {
  const forms = useSyncExternalStore(subscribe, () => closed);
  useLeaveWarning(forms.length > 0, 'page');
  return forms.map(({ form, typed }) => (
    <Notice key={form} button="Discard my typing" onClick={() => keep(form)}>
      A form had to be closed, so copy what you need. {typed}
    </Notice>
  ));
}
