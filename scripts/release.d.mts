export function withVersion(folder: string, version: string): Map<string, string>;
