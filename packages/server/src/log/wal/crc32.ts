/** The one function of Node that machines may use, because its result depends only on its input. */
// oxlint-disable-next-line no-restricted-imports
export { crc32 } from 'node:zlib';
