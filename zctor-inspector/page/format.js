// Numbers as text. A dash stands for a figure that was not measured.

/** @typedef {number | null | undefined} Figure */

const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const SHORT = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

/**
 * Formats a count or a rate.
 * @param {Figure} value
 */
export function number(value) {
  if (value == null) return "–";
  if (value > 0 && value < 0.05) return "<0.1";
  if (value < 10) return String(Number(value.toFixed(1)));
  return (value < 1e6 ? WHOLE : SHORT).format(value);
}

/** @param {number} count @param {string} one @param {string} many */
export function plural(count, one, many = `${one}s`) {
  return `${number(count)} ${count === 1 ? one : many}`;
}

/** @param {Figure} seconds */
export function duration(seconds) {
  if (seconds == null) return "–";
  if (seconds <= 0) return "0";
  if (seconds < 0.9995e-6) return `${number(seconds * 1e9)} ns`;
  if (seconds < 0.9995e-3) return `${number(seconds * 1e6)} µs`;
  if (seconds < 0.9995) return `${number(seconds * 1e3)} ms`;
  if (seconds < 120) return `${number(seconds)} s`;
  return seconds < 7200 ? `${number(seconds / 60)} min` : `${number(seconds / 3600)} h`;
}

/** @param {Figure} share from 0 to 1 */
export function percent(share) {
  return share == null ? "–" : `${number(share * 100)} %`;
}

/** @param {Figure} count */
export function bytes(count) {
  if (count == null) return "–";
  const power = clamp(Math.floor(Math.log2(count) / 10), 0, 4);
  return `${number(count / 1024 ** power)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/** @param {number} change @param {(size: number) => string} format */
export function signed(change, format = number) {
  return `${change < 0 ? "−" : "+"}${format(Math.abs(change))}`;
}

/** @param {string} text @param {number} most characters */
export function shorten(text, most) {
  const characters = [...text];
  return characters.length > most ? `${characters.slice(0, most - 1).join("")}…` : text;
}

/** @param {number} value @param {number} least @param {number} most */
export function clamp(value, least, most) {
  return Math.max(least, Math.min(most, value));
}
