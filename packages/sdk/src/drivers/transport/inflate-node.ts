/** Reads the binary frames of a server with Node's zlib, which needs no promise. */
import { inflateSync } from 'node:zlib';
import * as limits from '../../protocol/data/limits.js';
import { binaryReader, type ReadBinary } from './inflate.js';

export const zlibReader = (): ReadBinary =>
  binaryReader((data) => inflateSync(data, { maxOutputLength: limits.frameBytesMax }).toString());
