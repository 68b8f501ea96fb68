/** The editor for a job's description, in which several people can type at the same time. */
import { bindTextarea, openText } from '@oxbow/sdk/text';
import { useCallback } from 'react';
import type { Space } from './screen.ts';

interface DescriptionProps {
  team: Space;
  id: string;
  canChange: boolean;
}

export default function Description({ team, id, canChange }: DescriptionProps) {
  const bind = useCallback(
    (element: HTMLTextAreaElement) => {
      const text = openText(team, 'describe', id);
      bindTextarea(text, element);
      return () => text.close();
    },
    [team, id],
  );
  return (
    <textarea
      ref={bind}
      aria-label="Description"
      placeholder="Description"
      rows={3}
      readOnly={!canChange}
    />
  );
}
