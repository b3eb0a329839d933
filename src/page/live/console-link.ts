const KEY = "synod-console-link";

/**
 * The link to the web console, or null if this tab has no token for it. The server passes that token in the URL
 * fragment. This function moves it from the address bar to session storage, where it survives a reload.
 */
export function takeConsoleLink(): string | null {
  const given = /^#token=[\w-]+$/.test(location.hash) ? `/console${location.hash}` : null;
  if (given !== null) history.replaceState(null, "", location.pathname);
  try {
    if (given !== null) sessionStorage.setItem(KEY, given);
    return sessionStorage.getItem(KEY);
  } catch {
    // The browser forbids session storage, so the link lasts only until a reload.
    return given;
  }
}
