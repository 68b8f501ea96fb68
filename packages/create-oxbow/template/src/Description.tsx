/** The editor for a job's description, in which several people can type at the same time. */
import { bindTextarea, openText } from '@oxbow/sdk/text';
import { useCallback } from 'react';
import type { Space } from './session.ts';

export default function Description({ team, id }: { team: Space; id: string }) {
  const bind = useCallback(
    (element: HTMLTextAreaElement) => {
      const text = openText(team, 'describe', id);
      bindTextarea(text, element);
      return () => text.close();
    },
    [team, id],
  );
  return <textarea ref={bind} aria-label="Description" placeholder="Description" rows={3} />;
}
