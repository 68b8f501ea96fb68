import { createRoot } from 'react-dom/client';
import { keepFinishingSignOut, openSession, rememberedUser } from './account/session.ts';
import { orGuest } from './guest/setup.ts';
import { ignoreDoubleClicks } from './kit/double-click.ts';
import { Page } from './Page.tsx';
import './style.css';

const root = createRoot(document.getElementById('root') ?? document.body);

async function start() {
  ignoreDoubleClicks();
  if (rememberedUser() === null) keepFinishingSignOut();
  const user = orGuest(rememberedUser());
  if (user === null) {
    root.render(<Page session={null} />);
  } else {
    const session = await openSession(user);
    root.render(<Page session={session} />);
    // The first screen does not need this code, so it loads afterwards.
    import('./workspaces/offline.ts').then(
      ({ keepWorkspacesOffline }) => keepWorkspacesOffline(session),
      reportError,
    );
  }
}

start().catch((error: Error) => {
  root.render(<p role="alert">The app cannot start: {error.message}</p>);
});
