import { render } from "preact";
import { useEffect } from "preact/hooks";
import { type Address, linkTo, parseAddress } from "./address.ts";
import { keepToken, useAnswer } from "./api.ts";
import { Notices } from "./parts/notices.tsx";
import { showKey } from "../base/text/byte-text.ts";
import { Keys } from "./views/keys.tsx";
import { Leases } from "./views/leases.tsx";
import { Locks } from "./views/locks.tsx";
import { Members } from "./views/members.tsx";
import { Usage } from "./views/usage.tsx";
import { Watches } from "./views/watches.tsx";

const VIEWS = Object.entries({ Members, Keys, Locks, Leases, Watches, Usage });

function Console({ address }: { readonly address: Address }) {
  const polled = useAnswer("viewer");
  const viewer = polled.data;
  const [title = "No such view", View] = VIEWS.find(([name]) => name.toLowerCase() === address.view) ?? [];
  useEffect(() => void (document.title = `${title} · synod console`), [title]);
  return (
    <>
      <header>
        <p class="brand">
          synod <span>console</span>
        </p>
        <nav aria-label="Views">
          {VIEWS.map(([name]) => (
            <a href={linkTo({ view: name.toLowerCase() })} aria-current={name === title && "page"}>
              {name}
            </a>
          ))}
        </nav>
        <p class="viewer">{[viewer?.cluster, viewer?.principal, "read-only"].filter(Boolean).join(" · ")}</p>
      </header>
      <main>
        <h1>{title}</h1>
        {viewer?.read.includes("") === false && (
          <p class="hint">
            You may read{" "}
            {viewer.read.length === 0
              ? "no keys"
              : `only keys that start with ${viewer.read.map(showKey).join(" or ")}`}
          </p>
        )}
        {viewer === undefined ? <Notices of={polled} /> : View && <View address={address} viewer={viewer} />}
      </main>
    </>
  );
}

const root = document.body.appendChild(document.createElement("div"));

function show(): void {
  keepToken();
  render(<Console address={parseAddress(location.hash)} />, root);
}

addEventListener("hashchange", show);
show();
