import { Argument, Command } from "commander";
import { publicCommands } from "./root-command.ts";

const SHELLS = ["bash", "zsh"] as const;

const HELP = `
Example: enable tab completion in this terminal, for bash or for zsh
  eval "$(synod completion bash)"
  eval "$(synod completion zsh)"
`;

export function completionCommand(): Command {
  return new Command("completion")
    .description("print a tab completion script for your shell")
    .addArgument(new Argument("<shell>").choices(SHELLS))
    .addHelpText("after", HELP)
    .action((shell: (typeof SHELLS)[number], _flags: object, self: Command) => {
      process.stdout.write((shell === "zsh" ? FOR_ZSH : "") + completionScript(self.parent as Command));
    });
}

/** Loads zsh's bashcompinit, so that zsh can run the completion script for bash. */
const FOR_ZSH = "autoload -Uz compinit bashcompinit && compinit && bashcompinit\n";

/**
 * The script embeds all commands and options. Running synod on each Tab press would take half a second. Words that are
 * not commands, such as keys and the values of options, do not change what can follow.
 */
function completionScript(program: Command): string {
  const cases = wordsOf(program, program.name()).map(([path, words]) => `    "${path}") echo "${words}" ;;`);
  return `_synod_words() {
  case "$1" in
${cases.join("\n")}
  esac
}
_synod() {
  local at="synod" word words current="\${COMP_WORDS[COMP_CWORD]}"
  for word in "\${COMP_WORDS[@]:1:$((COMP_CWORD - 1))}"; do
    [ -n "$(_synod_words "$at $word")" ] && at="$at $word"
  done
  words="$(_synod_words "$at")"
  case "$current" in
    -*) words="\${words#*/}" ;;
    *) words="\${words%%/*}" ;;
  esac
  COMPREPLY=($(compgen -W "$words" -- "$current"))
}
complete -o default -F _synod synod
`;
}

/** What can follow each command: its subcommands, a slash, and its options. */
function wordsOf(command: Command, path: string): (readonly [path: string, words: string])[] {
  const names = publicCommands(command).map((inner) => inner.name());
  const options = command.createHelp().visibleOptions(command);
  const flags = options.flatMap(({ long }) => (typeof long === "string" ? [long] : []));
  const inner = publicCommands(command).flatMap((child) => wordsOf(child, `${path} ${child.name()}`));
  return [[path, `${names.join(" ")}/${flags.join(" ")}`], ...inner];
}
