// Light or dark. The choice is remembered for all inspectors at this origin.

const KEY = "zctor-theme";

export function restoreTheme() {
  try {
    document.documentElement.style.colorScheme = localStorage.getItem(KEY) ?? "";
  } catch {
    // Without storage the page follows the system.
  }
}

export function toggleTheme() {
  const { style } = document.documentElement;
  const dark = style.colorScheme ? style.colorScheme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
  style.colorScheme = dark ? "light" : "dark";
  try {
    localStorage.setItem(KEY, style.colorScheme);
  } catch {
    // Without storage the choice lasts until the next reload.
  }
}
