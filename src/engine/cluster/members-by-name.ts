interface Named {
  readonly name: string;
  readonly role: "voter" | "learner";
}

/** The members with that name. A voter and a learner can share a name; `role` then selects one of them. */
export function membersNamed<Member extends Named>(
  members: readonly Member[],
  name: string,
  role?: Named["role"],
): readonly Member[] {
  const named = members.filter((member) => member.name === name);
  return named.length > 1 && role !== undefined ? named.filter((member) => member.role === role) : named;
}
