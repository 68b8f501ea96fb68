/** Only the visitors of a link need Visit.tsx, so the other pages don't load it. */
import { lazy, Suspense } from 'react';

const Visit = lazy(() => import('./Visit.tsx'));

export function LazyVisit({ code }: { code: string }) {
  return (
    <Suspense>
      <Visit code={code} />
    </Suspense>
  );
}
