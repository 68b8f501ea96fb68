import { Suspense, useState, type ReactNode } from 'react';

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

/** Renders its children only while it is open, because they may be many, or open a space. */
export function Unfold({ summary, children }: { summary: string; children: ReactNode }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{summary}</summary>
      <Suspense>{isOpen && children}</Suspense>
    </details>
  );
}

/** Returns "1 change" or "2 changes". */
export function countOf(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
