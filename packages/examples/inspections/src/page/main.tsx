import { createRoot } from 'react-dom/client';
import { followOtherTabs, rememberedAccount } from './session/account.js';
import { DeviceContext, openDevice } from './session/device.js';
import { Shell } from './screens/Shell.js';
import { SignIn } from './screens/SignIn.js';

const root = createRoot(document.getElementById('root') ?? document.body);
const showFailure = (error: unknown): void =>
  root.render(<main><h1>The app cannot start</h1><p role="alert">{String(error)}</p></main>);

followOtherTabs();
addEventListener('hashchange', () => scrollTo(0, 0));
const account = rememberedAccount();
if (account === undefined) root.render(<SignIn />);
else {
  openDevice(account).then(
    (device) => root.render(<DeviceContext value={device}><Shell /></DeviceContext>),
    showFailure,
  );
}
void navigator.serviceWorker.register('/worker.js');
