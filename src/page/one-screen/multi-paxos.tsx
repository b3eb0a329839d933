import markdown from "../../../docs/explanation/multi-paxos.md?raw";
import { docsUrl } from "../app/page-data.ts";

/** Renders the docs' article on Multi-Paxos inside the page. Supports only headings, paragraphs and code spans. */
export function MultiPaxos() {
  const blocks = markdown.replaceAll(/\[([^\]]+)\]\([^)]+\)/g, "$1").split("\n\n");
  return (
    <main class="article">
      {blocks.map((block) => {
        if (block.startsWith("# ")) return <h1 tabIndex={-1}>{block.slice(2)}</h1>;
        if (block.startsWith("## ")) return <h2>{block.slice(3)}</h2>;
        return <p>{block.split("`").map((piece, index) => (index % 2 === 0 ? piece : <code>{piece}</code>))}</p>;
      })}
      <p class="row">
        <a class="button main" href="#/learn">
          Back to the overview
        </a>
        {docsUrl !== "" && location.protocol !== "file:" && (
          <a class="button" href={`${docsUrl}explanation/multi-paxos/`}>
            Open it with links to the files
          </a>
        )}
      </p>
    </main>
  );
}
