import { describe, expect, test } from 'vitest';
import { classify, type AbsentFacts, type PresentFacts, type TableFacts } from './classification.js';

const TABLE: TableFacts = {
  isAdopting: false, wasCopied: false, isInherited: false, hasUnrecordedRows: false, isRequested: false,
  isConfirmed: false, isInDoubt: false, isErased: false, isComplete: true, seesAllSpaces: true, restore: undefined,
};
const COMMON = { isRecorded: true, isUnwritten: false, isNewWork: false };
const PRESENT: PresentFacts = {
  ...COMMON, kind: 'present', presence: undefined, hasChanged: false, mayBeEdited: false, isInCommits: false,
  isEditedSinceInstallation: false,
};
const ABSENT: AbsentFacts = {
  ...COMMON, kind: 'absent', isInTable: true, wasInOxbow: true, removal: undefined, isDeletionRefused: false,
  hasTombstone: false,
};

function said(table: Partial<TableFacts>, row: PresentFacts | AbsentFacts): string {
  const { fate, evidence, report, differs, holdsSpace } = classify({ ...TABLE, ...table }, row);
  return [fate, evidence, report, differs && 'differs', holdsSpace && 'holds'].filter(Boolean).join(' ');
}

const adopting = { isAdopting: true };
const trimmed = { isAdopting: true, isComplete: false };

describe('a review classifies a row of the space', () => {
  const unrecorded = (presence: PresentFacts['presence']) => ({ isRecorded: false, hasChanged: true, presence });
  const missed = { mayBeEdited: true, presence: 'missing' } as const;
  test.each<[string, Partial<TableFacts>, Partial<PresentFacts>, string]>([
    ['that has a record', {}, { hasChanged: true }, 'decide'],
    ['that is new', {}, unrecorded(undefined), 'decide'],
    ['that the team has deleted and a device may have edited', {}, missed, 'decide withheld'],
    ['that a request brings back', { isRequested: true }, missed, 'decide'],
    ['that a confirmation reverts', { isConfirmed: true }, missed, 'decide'],
    ['that the table already has', trimmed, unrecorded('equal'), 'adopt'],
    ['that the team has edited', adopting, unrecorded('unequal'), 'adopt'],
    ['that either side may have edited', trimmed, unrecorded('unequal'), 'adopt unexplained'],
    ['that a commit has edited', trimmed, { ...unrecorded('unequal'), isInCommits: true }, 'decide'],
    ['that the database has refused', trimmed, { ...unrecorded('unequal'), isUnwritten: true }, 'decide'],
    ['in its first copy', adopting, unrecorded('missing'), 'decide'],
    ['that 0.6 has copied', { ...adopting, wasCopied: true, hasUnrecordedRows: true }, unrecorded('missing'), 'adopt withheld'],
    ['of a table that 0.6 has not filled', { ...adopting, wasCopied: true }, unrecorded('missing'), 'decide'],
    ['that an earlier mirror may have copied', { ...adopting, isInherited: true }, unrecorded('missing'), 'adopt withheld'],
    ['that is newer than the installation', { ...adopting, isInherited: true }, { ...unrecorded('missing'), isEditedSinceInstallation: true }, 'decide'],
    ['that a restore has left alone', { restore: 'awaited' }, {}, 'decide'],
    ['that a restore has changed', { restore: 'back' }, { hasChanged: true }, 'decide differs holds'],
    ['with new work before the lost work is back', { restore: 'awaited' }, { hasChanged: true, isNewWork: true }, 'decide differs holds'],
    ['with new work after that', { restore: 'back' }, { hasChanged: true, isNewWork: true }, 'decide differs'],
    ['that is equal after a restore', { ...adopting, restore: 'awaited' }, unrecorded('equal'), 'adopt'],
  ])('%s', (_, table, row, expected) => expect(said(table, { ...PRESENT, ...row })).toBe(expected));
});

describe('a review classifies a row that the space lacks', () => {
  const stranger = { isRecorded: false, wasInOxbow: false };
  test.each<[string, Partial<TableFacts>, Partial<AbsentFacts>, string]>([
    ['for no known reason', {}, {}, 'lacking none differs'],
    ['and the table too', { restore: 'awaited' }, { isInTable: false }, 'lacking none'],
    ['after a deletion', {}, { removal: 'deletion' }, 'lacking deletion differs'],
    ['after a possible move, even in a deleted space', { isErased: true }, { removal: 'departure' }, 'lacking departure differs'],
    ['after a confirmation', { isConfirmed: true }, { removal: 'departure' }, 'lacking operator differs'],
    ['because it was deleted as a whole', { isErased: true }, {}, 'lacking operator differs'],
    ['after a refused deletion', {}, { isDeletionRefused: true }, 'lacking deletion differs'],
    ['with a tombstone', {}, { hasTombstone: true }, 'lacking tombstone differs'],
    ['after a request, if it may be in an archive', { isRequested: true }, {}, 'lacking none differs'],
    ['after a restore', { restore: 'back' }, {}, 'lacking none differs holds'],
    ['after a restore, if it was waiting already', { restore: 'back' }, { isUnwritten: true, hasTombstone: true }, 'lacking tombstone differs'],
    ['and never had', {}, stranger, 'leave'],
    ['and never had, after a request', { isRequested: true }, stranger, 'lacking operator'],
    ['and never had, if spaces are hidden', { isRequested: true, seesAllSpaces: false }, stranger, 'lacking none'],
    ['and never had, in a deleted space', { isErased: true }, stranger, 'leave'],
    ['without a record, in a deleted space that 0.6 has copied', { ...adopting, isErased: true, wasCopied: true }, stranger, 'lacking operator differs'],
    ['without a record, after a deletion', trimmed, { ...stranger, removal: 'deletion' }, 'lacking deletion differs'],
    ['without a record or its commits', trimmed, stranger, 'leave unexplained differs'],
    ['without a record, on another server', { ...trimmed, isInDoubt: true }, stranger, 'leave unexplained differs holds'],
  ])('%s', (_, table, row, expected) => expect(said(table, { ...ABSENT, ...row })).toBe(expected));
});
