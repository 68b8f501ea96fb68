/**
 * A click often removes a row or a notice, opens a form, or changes its button. The second half of
 * a double click would then hit whatever has slid under the pointer. So a button or a link ignores
 * it unless it also got the first half, and the buttons in lists and notices always do.
 */
export function ignoreDoubleClicks(): void {
  let first: Element | null = null;

  function ignore(event: MouseEvent) {
    const { detail, target } = event;
    const control = target instanceof Element ? target.closest('a, button') : null;
    if (detail < 2) first = control;
    if (detail < 2 || control === null) return;
    if (control === first && !control.matches(':is(li, [role="alert"]) button')) return;
    event.preventDefault();
    event.stopPropagation();
  }
  addEventListener('click', ignore, { capture: true });
}
