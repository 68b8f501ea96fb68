'use client';
import { forgetPages } from '@oxbow/sdk/pages';
import { useEffect } from 'react';

export default function Layout({ children }: LayoutProps<'/login'>) {
  useEffect(() => void forgetPages().catch(console.warn), []);
  return children;
}
