'use client';
import { useEffect } from 'react';
import { keepPage } from '@/lib/pages';

export function KeepOffline({ user }: { user: string }) {
  useEffect(() => {
    if (process.env.NODE_ENV !== 'production') return;
    keepPage(user).catch(console.warn);
    navigator.serviceWorker
      ?.register('/serwist/sw.js', { scope: '/' })
      .catch(console.warn);
  }, [user]);
  return null;
}
