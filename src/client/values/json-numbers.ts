// Finds the numbers in valid JSON that JavaScript cannot hold. `JSON.parse` rounds them, and does not say so.

/** Matches each string and each number. It captures a number. */
const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|(-?\d[\d.eE+-]*)/g;
/** Quick tests that spare most JSON the search. A number without an exponent needs 16 digits to be rounded. */
const MAY_LOSE_DIGITS = /(?:^|[\s:,[])-?(?:[\d.]{16}|[\d.]+[eE])/;
const MAY_BE_LARGE = /(?:^|[\s:,[])-?(?:\d{16}|[\d.]+[eE][+\d])/;
/** This many digits identify any floating-point number, so C's `%.17g` prints no more. */
const FLOAT_DIGITS = 17;

/** Whether JavaScript would write a number of this JSON back with other digits. */
export function losesDigits(json: string): boolean {
  return MAY_LOSE_DIGITS.test(json) && replaceNumbers(json, isRounded) !== json;
}

/** Puts another number in place of each integer that JavaScript would round, such as 9007199254740993. */
export function replaceRoundedIntegers(json: string): string {
  if (!MAY_BE_LARGE.test(json)) return json;
  return replaceNumbers(
    json,
    (text) => Math.abs(Number(text)) > Number.MAX_SAFE_INTEGER && isRounded(text) && !isFloat(text),
  );
}

/** The replacement is next to the number, so that a schema is likely to accept it too. */
function replaceNumbers(json: string, test: (text: string) => boolean): string {
  return json.replaceAll(STRING_OR_NUMBER, (match, text?: string) => {
    if (text === undefined || !test(text)) return match;
    return Number.isFinite(Number(text)) ? String(Number(text) * (1 - Number.EPSILON)) : "0";
  });
}

function isRounded(text: string): boolean {
  return digitsOf(String(Number(text))) !== digitsOf(text);
}

/** Whether a number is a floating-point number with an exponent, which was printed with more digits than it needs. */
function isFloat(text: string): boolean {
  const digits = digitsOf(text);
  return (
    /e/i.test(text) && digits.length <= FLOAT_DIGITS && digitsOf(Number(text).toPrecision(digits.length)) === digits
  );
}

/** The significant digits, so that 0.250 and 25e-2 have the same. */
function digitsOf(text: string): string {
  return /^-?0*(\d*[1-9])?/.exec(text.replace(".", ""))?.[1] ?? "";
}
