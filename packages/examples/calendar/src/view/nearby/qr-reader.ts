/**
 * Finds QR codes in the picture of a camera. Scanner.tsx loads this module when the user scans. The
 * service worker keeps it and its WebAssembly, because people scan when they have no internet.
 */
import { BarcodeDetector, prepareZXingModule, purgeZXingModule } from 'barcode-detector/ponyfill';
// The file must have the version that barcode-detector was built with, so package.json pins both.
import wasm from 'zxing-wasm/reader/zxing_reader.wasm?url';

/** By default, the library would get its WebAssembly from a CDN. */
const overrides = { locateFile: (): string => wasm };

export async function qrReader(): Promise<BarcodeDetector> {
  try {
    await prepareZXingModule({ overrides, fireImmediately: true });
  } catch (error) {
    // The library would remember the failure, and not load the file at the next attempt.
    purgeZXingModule();
    throw error;
  }
  return new BarcodeDetector({ formats: ['qr_code'] });
}
