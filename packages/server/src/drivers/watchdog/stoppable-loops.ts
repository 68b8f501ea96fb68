/**
 * Code can only be stopped where V8 checks for interrupts, which it does once in each round of a
 * loop. When its optimizer unrolls loops, it removes that check from the short ones. But the hidden
 * loop in `new Array(100)` has no check, so the loop around it loses its own, and can never be
 * stopped. The watchdog would then have to end the whole process.
 */
import { setFlagsFromString } from 'node:v8';

/** Applies to all code that the process optimizes from now on. */
export function keepLoopsStoppable(): void {
  setFlagsFromString('--no-turboshaft-loop-unrolling');
}
