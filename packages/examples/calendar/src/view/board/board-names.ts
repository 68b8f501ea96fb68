/**
 * Corrects what the board component tells screen readers. It has the role of a table, but its
 * bookings are in a layer above the table and not in its cells. It also makes each booking both an
 * article and a button, which is not allowed. Without these roles, screen readers find headings and
 * a button in each card (card.ts).
 */
const ROLES = '[role="table"], [role="rowgroup"], [role="row"], [role="cell"], '
  + '[role="columnheader"]';

function rename(host: Element): void {
  for (const element of host.querySelectorAll(ROLES)) {
    element.removeAttribute('role');
    for (const name of ['aria-colindex', 'aria-colspan', 'aria-label'])
      element.removeAttribute(name);
  }
  for (const event of host.querySelectorAll('.ec-event')) {
    event.removeAttribute('role');
    event.removeAttribute('tabindex');
  }
  // Let the board take the focus, so that users without a mouse can scroll it.
  host.querySelector('.ec-main')?.setAttribute('tabindex', '0');
}

/**
 * Corrects the roles now and whenever the board is drawn again. The returned function ends that.
 */
export function nameBoard(host: Element): () => void {
  rename(host);
  const observer = new MutationObserver(() => rename(host));
  observer.observe(host, { childList: true, subtree: true });
  return () => observer.disconnect();
}
