import { createRoot } from 'react-dom/client';
import { Page } from './Page.tsx';
import { finishSignOutWhenOnline, openSession, rememberedUser } from './session.ts';
import './style.css';

const root = createRoot(document.getElementById('root') ?? document.body);

async function start() {
  const user = rememberedUser();
  if (user === null) {
    finishSignOutWhenOnline();
    root.render(<Page session={null} />);
  } else {
    root.render(<Page session={await openSession(user)} />);
  }
}

start().catch((error: Error) => {
  root.render(<p role="alert">The app cannot start: {error.message}</p>);
});
