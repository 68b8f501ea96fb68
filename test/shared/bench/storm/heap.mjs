/**
 * Makes a server collect its garbage at SIGUSR2, and print how much of its heap is still in use.
 */
process.on('SIGUSR2', () => {
  globalThis.gc();
  process.stdout.write(`heap ${process.memoryUsage().heapUsed}\n`);
});
