// A ring buffer for outgoing payloads. Allocating memory for each payload would cost as much as sending it.

export interface SendRingBuffer {
  /**
   * Returns space for `length` int16 values. It is safe to overwrite, provided that at most `waitingBytes` are still
   * waiting to be sent.
   */
  next(length: number): Int16Array;
}

/** `waitingBytes` is the maximum of unsent bytes when next() is called; `largestBytes` is the largest payload size. */
export function sendRingBuffer(waitingBytes: number, largestBytes: number): SendRingBuffer {
  // Allow for one payload being written to the socket, and one payload of unused space before wrapping around.
  const ring = new ArrayBuffer(waitingBytes + 2 * largestBytes);
  let at = 0;
  return {
    next(length) {
      const bytes = length * Int16Array.BYTES_PER_ELEMENT;
      if (at + bytes > ring.byteLength) at = 0;
      const room = new Int16Array(ring, at, length);
      // Copies from shared memory are quick where both sides are aligned to 8 bytes.
      at += Math.ceil(bytes / 8) * 8;
      return room;
    },
  };
}
