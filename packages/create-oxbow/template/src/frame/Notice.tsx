import type { ReactNode } from 'react';

interface NoticeProps {
  button?: string;
  onClick: () => unknown;
  children: ReactNode;
}

export function Notice({ button = 'OK', onClick, children }: NoticeProps) {
  return (
    <p role="alert">
      <span>{children}</span>
      <button onClick={() => onClick()}>{button}</button>
    </p>
  );
}

/** Returns "1 change" or "2 changes". */
export function countOf(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
