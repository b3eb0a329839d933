import { useState } from "preact/hooks";
import { MAX_LINK_LENGTH, type Place, publicAddress, toHash, withPlace } from "./share.ts";

const SAID_MS = 3_000;

interface Props {
  place(): Place;
  /** The page's HTML before the first render. */
  html: string;
}

/** Copies a link. If the link would work only on this machine, saves the page as a file instead. */
export function ShareButton({ place, html }: Props) {
  const [label, setLabel] = useState("Share");
  const share = async (): Promise<string> => {
    const hash = await toHash(place());
    const address = publicAddress(document, location);
    if (address === null || hash.length > MAX_LINK_LENGTH) {
      save(withPlace(html, hash));
      return "Saved as a file";
    }
    const isCopied = await navigator.clipboard?.writeText(address + hash).then(
      () => true,
      () => false,
    );
    if (isCopied === true) return "Link copied";
    // Copying to the clipboard failed, so show the public link in a dialog. The address bar may have a local one.
    prompt("Copy this link:", address + hash);
    return "Share";
  };
  const onClick = async (): Promise<void> => {
    setLabel(await share());
    setTimeout(() => setLabel("Share"), SAID_MS);
  };
  return (
    <button type="button" class="plain" aria-live="polite" onClick={() => void onClick()}>
      {label}
    </button>
  );
}

function save(text: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "text/html" }));
  link.download = "synod.html";
  link.click();
  URL.revokeObjectURL(link.href);
}
