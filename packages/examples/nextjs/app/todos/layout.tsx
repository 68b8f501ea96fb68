import { Suspense } from 'react';
import { currentUser } from '@/lib/auth';
import { Menu } from './menu';

async function UserMenu() {
  const user = await currentUser();
  return user && <Menu user={user} />;
}

export default function Layout({ children }: LayoutProps<'/todos'>) {
  return (
    <>
      {children}
      <Suspense>
        <UserMenu />
      </Suspense>
    </>
  );
}
