import type ts from 'typescript';

type Names = Map<string, string[]>;

export function namesIn(checker: ts.TypeChecker, entries: Map<string, ts.SourceFile | undefined>): Names;
export function lostSinceRelease(folder: string, present: Names, changelog: string): string[];
export function recordRelease(folder: string, present: Names): void;
