/**
 * The globals of a visible page with one timer, in which an hour passes as fast as its code runs.
 */
let nowMs = 0;
let timer: { readonly atMs: number; run(): void } | undefined;

export const document = { hidden: false };
export const addEventListener = (): void => undefined;
export const removeEventListener = addEventListener;

export function setTimeout<T>(run: (argument: T) => void, ms: number, argument: T): object {
  return timer = { atMs: nowMs + ms, run: () => run(argument) };
}

export function clearTimeout(): void {
  timer = undefined;
}

export function nextFrame(): void {
  nowMs += 1_000 / 60;
  const due = timer;
  if (due === undefined || due.atMs > nowMs + 1) return;
  timer = undefined;
  due.run();
}
