import type { ComponentChild } from "preact";

interface TableProps {
  readonly label: string;
  readonly head: readonly string[];
  /** The cells of each row. The first cell is the row's heading. */
  readonly rows: readonly (readonly ComponentChild[])[];
  readonly empty?: string;
}

export function Table({ label, head, rows, empty }: TableProps) {
  if (rows.length === 0) return <p class="empty">{empty}</p>;
  return (
    <div class="box" role="group" aria-label={label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {head.map((title) => (
              <th scope="col">{title}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(([name, ...cells]) => (
            <tr>
              <th scope="row">{name}</th>
              {cells.map((cell) => (
                <td>{cell}</td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
