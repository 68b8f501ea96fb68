/**
 * The binary format of records and messages. Each consists of the basic fields below: numbers,
 * texts and byte arrays. The code that encodes a message runs twice: first with a `FieldSizer`,
 * which counts the bytes, then with a `FieldWriter`, which writes them into a buffer of exactly
 * that size. So nothing is copied, and the size is always right.
 *
 * Numbers are written as float64, which is exact up to 2^53 and fast. Texts are written as UTF-16
 * code units in groups of seven bits, so an ASCII character takes one byte.
 */
import { invariant } from '@oxbow/sdk/internal';

export interface Fields {
  u8(value: number): void;
  u32(value: number): void;
  /** A whole number, 0 or more. */
  number(value: number): void;
  text(value: string): void;
  bytes(value: Uint8Array): void;
}

/**
 * The longest text that may be written, in UTF-16 code units. The texts are addresses and names,
 * which are much shorter.
 */
export const TEXT_UNITS_MAX = 4_096;

export class FieldSizer implements Fields {
  size = 0;

  u8(): void {
    this.size += 1;
  }

  u32(): void {
    this.size += 4;
  }

  number(): void {
    this.size += 8;
  }

  text(value: string): void {
    this.size += 2;
    for (let i = 0; i < value.length; i++) {
      const unit = value.charCodeAt(i);
      this.size += unit < 0x80 ? 1 : unit < 0x4000 ? 2 : 3;
    }
  }

  bytes(value: Uint8Array): void {
    this.size += 4 + value.length;
  }
}

export class FieldWriter implements Fields {
  #target: Uint8Array = new Uint8Array(0);
  #view: DataView = new DataView(this.#target.buffer);
  #at = 0;

  /** The position in the buffer at which the next field is written. */
  get offset(): number {
    return this.#at;
  }

  /**
   * Continues at another position, usually in the same buffer. This lets one writer write many
   * records.
   */
  moveTo(target: Uint8Array, offset: number): void {
    if (this.#target !== target) {
      this.#target = target;
      this.#view = new DataView(target.buffer, target.byteOffset, target.byteLength);
    }
    this.#at = offset;
  }

  u8(value: number): void {
    this.#view.setUint8(this.#at, value);
    this.#at += 1;
  }

  u32(value: number): void {
    this.#view.setUint32(this.#at, value, true);
    this.#at += 4;
  }

  number(value: number): void {
    invariant(Number.isSafeInteger(value) && value >= 0, 'counts are whole numbers from 0 on');
    this.#view.setFloat64(this.#at, value, true);
    this.#at += 8;
  }

  text(value: string): void {
    invariant(value.length <= TEXT_UNITS_MAX, 'names and addresses are not too long');
    this.#view.setUint16(this.#at, value.length, true);
    this.#at += 2;
    for (let i = 0; i < value.length; i++) {
      let rest = value.charCodeAt(i);
      for (; rest >= 0x80; rest >>>= 7) this.u8((rest & 0x7f) | 0x80);
      this.u8(rest);
    }
  }

  bytes(value: Uint8Array): void {
    this.u32(value.length);
    this.#target.set(value, this.#at);
    this.#at += value.length;
  }
}
