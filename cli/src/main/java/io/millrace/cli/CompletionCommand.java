package io.millrace.cli;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;

@Command(
        name = "completion",
        header = "Print a completion script for bash and zsh.",
        footer = {
            "",
            "Examples:",
            "  source <(millrace completion)                       # enable it in the current shell",
            "  millrace completion > ~/.local/share/bash-completion/completions/millrace"
        })
final class CompletionCommand extends TerminalCommand {
    /**
     * Adds the names of topics and groups to picocli's function. A name is quoted and never expanded, because other users
     * choose it. The names come from the cluster of the context, so a line that names a broker gets none.
     */
    private static final String NAMES = """

            function _complete_millrace_with_names() {
              local word="${COMP_WORDS[COMP_CWORD]}" kind='' name quoted rest i
              local -a scope=()
              case "${COMP_WORDS[*]:1:$((COMP_CWORD - 1))}" in
                @TOPIC@ | *" --topic" | *" -t") kind=topic ;;
                @GROUP@ | *" --group" | *" -g") kind=group ;;
              esac
              for ((i = 1; i < COMP_CWORD; i++)); do
                case "${COMP_WORDS[i]}" in
                  --context | --namespace) scope+=("${COMP_WORDS[i]}" "${COMP_WORDS[i + 1]}") ;;
                  -b | --bootstrap) kind='' ;;
                esac
              done
              if [[ -z "$kind" || "$word" == -* ]]; then
                _complete_millrace "$@"
                return
              fi
              COMPREPLY=()
              while read -r name rest; do
                if [[ "$name" == "$word"* ]]; then
                  printf -v quoted %q "$name"
                  COMPREPLY+=("$quoted")
                fi
              done < <("${COMP_WORDS[0]}" "$kind" list --timeout 2 "${scope[@]}" 2>/dev/null | tail -n +2)
            }
            complete -F _complete_millrace_with_names -o default millrace
            """;

    @Override
    public Integer call() {
        CommandLine root = spec.root().commandLine();
        terminal.out().print(AutoComplete.bash("millrace", root));
        terminal.out()
                .print(NAMES.replace("@TOPIC@", patterns(root, "TOPIC")).replace("@GROUP@", patterns(root, "GROUP")));
        return ExitCode.OK.number();
    }

    private static String patterns(CommandLine root, String label) {
        return commands(root, "", label).map(words -> '"' + words.strip() + '"').collect(Collectors.joining(" | "));
    }

    /** Returns the words of each command whose first parameter has this label. */
    private static Stream<String> commands(CommandLine command, String words, String label) {
        Stream<String> own = command.getCommandSpec().positionalParameters().stream()
                .limit(1)
                .filter(first -> first.paramLabel().equals(label))
                .map(first -> words);
        return Stream.concat(
                own,
                command.getSubcommands().entrySet().stream()
                        .flatMap(each -> commands(each.getValue(), words + " " + each.getKey(), label)));
    }
}
