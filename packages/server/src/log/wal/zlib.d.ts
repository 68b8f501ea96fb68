/** For crc32.ts, because the machines are compiled without the types of Node. */
declare module 'node:zlib' {
  function crc32(bytes: Uint8Array, before?: number): number;
}
