/**
 * If a part of the page fails to render, shows a message with a way to continue instead of an empty
 * page. A plain reload would return to the same day and form, and fail again.
 */
import { Component, type ReactNode } from 'react';
import { withPlace } from '../stores/address-place.js';
import { forgetUnfinished } from './booking/unfinished.js';
import { BrokenPage } from './pages.js';

function openAnew(): void {
  forgetUnfinished();
  history.replaceState(undefined, '', withPlace(location.href, {}));
  location.reload();
}

interface Props {
  readonly children: ReactNode;
}

export class Boundary extends Component<Props, { readonly isBroken: boolean }> {
  override state = { isBroken: false };
  static getDerivedStateFromError = () => ({ isBroken: true });

  override render(): ReactNode {
    return this.state.isBroken ? <BrokenPage onAnew={openAnew} /> : this.props.children;
  }
}
