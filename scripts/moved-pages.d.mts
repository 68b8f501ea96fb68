export const MOVED_PAGES: Readonly<Record<string, string>>;
export function forwardingPage(path: string): string;
export function redirectingPage(path: string): string;
