/**
 * What any node can ask the leader of a space about its files. The leader answers when everything
 * that it has read or written for the answer is chosen. Requests and answers travel as JSON, and
 * each request may be repeated.
 */
import type { FileCode, FileId, FileRow, SpaceId } from '@oxbow/sdk/internal';

export type FileRequest =
  | { readonly kind: 'find'; readonly id: FileId }
  /** Makes the row, unless there is one. `knownCsn`: see `Grant.csn`. */
  | {
    readonly kind: 'begin'; readonly id: FileId; readonly user: string | null;
    readonly random: string; readonly knownCsn: number;
  }
  /** Does nothing if the row has another place by now. */
  | {
    readonly kind: 'set'; readonly id: FileId; readonly place: string;
    readonly state: FileRow['state'];
  }
  /** The next rows in the order of their keys. An empty answer is the end. */
  | { readonly kind: 'list'; readonly after?: FileId | undefined }
  /** Which of these folders may be deleted? Read the places from the store before you ask. */
  | { readonly kind: 'unused'; readonly places: readonly string[] }
  /**
   * Garbage collection: marks the files that no row names, and deletes those with an old mark. With
   * `isAtOnce`, it deletes all that no row names. The answer has the first files that are `coming`.
   */
  | { readonly kind: 'collect'; readonly isAtOnce: boolean };

export interface FileRefusal {
  readonly code: FileCode;
  readonly message: string;
}

export interface FileFacts {
  /** For a request about one file: its row afterwards, if it has one. */
  readonly files: readonly FileRow[];
  /** For `unused`. */
  readonly places?: readonly string[];
  /** For `collect`: when the oldest mark will be old enough, in ms since 1970. */
  readonly dueAt?: number | undefined;
  /** For `collect`: see `FileSearch.absent`. */
  readonly absent?: readonly FileId[];
}

export type FileAnswer = FileFacts | FileRefusal;

/** What a ticket allows. */
export interface Grant {
  readonly space: SpaceId;
  readonly user: string | null;
  readonly right: 'r' | 'rw';
  /** In ms since 1970. */
  readonly endsAt: number;
  /**
   * The last commit of the space when the ticket was made. A ticket from before a deletion begins
   * no upload, or a device that has not heard of the deletion would bring its files back.
   */
  readonly csn: number;
}

/** The number of the commit that made the row with this place. */
export const csnOfPlace = (place: string): number => parseInt(place, 10);
