import { createRoot } from 'react-dom/client';
import { Frame } from './Frame.tsx';
import { openSession, rememberedUser } from './session.ts';
import { SignIn } from './SignIn.tsx';
import { Workspaces } from './Workspaces.tsx';
import './style.css';

const root = createRoot(document.getElementById('root') ?? document.body);
const user = rememberedUser();

if (user === null) root.render(<SignIn />);
else openSession(user).then(
  (session) => root.render(<Frame {...session}><Workspaces {...session} /></Frame>),
  (error: Error) => root.render(<p role="alert">The app cannot start: {error.message}</p>),
);
