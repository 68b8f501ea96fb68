/**
 * A click often removes a row or a notice, or changes its button. The second half of a double click
 * would then hit whatever has slid under the pointer, so buttons in lists and notices ignore it.
 */
export function ignoreDoubleClicks(): void {
  function ignore(event: MouseEvent) {
    const { detail, target } = event;
    if (detail < 2 || !(target instanceof Element)) return;
    if (!target.closest(':is(li, [role="alert"]) button')) return;
    event.preventDefault();
    event.stopPropagation();
  }
  addEventListener('click', ignore, { capture: true });
}
