export const MOVED_PAGES: Readonly<Record<string, string>>;
export function forwardingPage(target: string): string;
export function redirectingPage(target: string): string;
