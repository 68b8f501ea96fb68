export const PROGRAMS: readonly string[];
export function withVersion(folder: string, version: string): Map<string, string>;
export function requireCleanSweep(folder: string, commit: string): void;
export function addRelease(folder: string, version: string, build: string): Promise<void>;
