// Fractions as whole numbers. The node computes only with those, so that every machine gets the same result.

/** Counts in parts of one, for bids, amounts and the values of documents: `new Scale(100).whole(0.93)` is 93. */
export class Scale {
  constructor(readonly parts: number) {}

  /** Returns the nearest number of parts; a half is rounded away from zero. */
  whole(number: number): number {
    // 1.005 * 100 is a little less than 100.5.
    const size = Math.round(Number((Math.abs(number) * this.parts).toPrecision(15)));
    return number < 0 && size ? -size : size;
  }

  /** Returns the number that so many parts stand for. */
  fraction(whole: number): number {
    return whole / this.parts;
  }
}
