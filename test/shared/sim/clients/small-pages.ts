/**
 * Makes pages so small that the tables of a simulated run count as large. Devices then read them
 * from sorted pages, build indexes in slices, and write each transfer page by page, so that crashes
 * and failing disks meet them halfway. Tabs borrow rows from the disk, and stored commits are
 * folded, and read in slices. A run is synchronous, so no other code sees these bounds.
 */
import { PAGE_BOUNDS } from '../../../../packages/sdk/src/protocol/wire/page.js';
import { LAYOUT_BOUNDS } from '../../../../packages/sdk/src/replica/disk/layout.js';
import { COMMIT_BOUNDS } from '../../../../packages/sdk/src/replica/disk/stored-commits.js';

/** Returns a function that restores the real bounds. */
export function useSmallPages(rowsPerPageMax: number): () => void {
  const [page, layout, commits] = [{ ...PAGE_BOUNDS }, { ...LAYOUT_BOUNDS }, { ...COMMIT_BOUNDS }];
  COMMIT_BOUNDS.charsPerSlice = 2_000;
  Object.assign(PAGE_BOUNDS, { rowsPerPageMax });
  Object.assign(LAYOUT_BOUNDS, {
    rowsPerPageMax, largeTablePages: 2, pagesPerWriteMax: 2,
    checkpointEntriesMin: 16, pagesPerCheckpoint: 4, foldEntriesMin: 4,
  });
  return () => {
    Object.assign(PAGE_BOUNDS, page);
    Object.assign(LAYOUT_BOUNDS, layout);
    Object.assign(COMMIT_BOUNDS, commits);
  };
}
