package io.millrace.cli;

import io.millrace.cli.command.ConnectionOptions;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.HelpSections;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The help of a command. It lists the command's own options, and refers to the help that all commands share. */
final class CommandHelp extends Help {
    CommandHelp(CommandSpec command, ColorScheme colors) {
        super(command, colors);
    }

    private boolean isCommon(OptionSpec option) {
        return option.inherited()
                || commandSpec().mixins().values().stream()
                        .anyMatch(mixin -> mixin.userObject() instanceof ConnectionOptions
                                && mixin.options().contains(option));
    }

    @Override
    protected Ansi.Text createDetailedSynopsisOptionsText(
            Collection<ArgSpec> done, Comparator<OptionSpec> order, boolean clustersFlags) {
        List<ArgSpec> omitted = new ArrayList<>(done);
        commandSpec().options().stream().filter(this::isCommon).forEach(omitted::add);
        return super.createDetailedSynopsisOptionsText(omitted, order, clustersFlags);
    }

    @Override
    public String optionList() {
        List<OptionSpec> own = new ArrayList<>(commandSpec().options());
        own.removeIf(option -> option.hidden() || option.group() != null || isCommon(option));
        return optionListExcludingGroups(own) + optionListGroupSections();
    }

    @Override
    public String commandList() {
        Map<String, String> headings =
                commandSpec().userObject() instanceof HelpSections command ? command.headings() : Map.of();
        StringBuilder text = new StringBuilder();
        Map<String, Help> section = new LinkedHashMap<>();
        subcommands().forEach((name, help) -> {
            if (headings.containsKey(name)) {
                text.append(commandList(section)).append(createHeading("%n%s:%n", headings.get(name)));
                section.clear();
            }
            section.put(name, help);
        });
        return text + commandList(section);
    }

    @Override
    public String exitCodeList() {
        if (commandSpec().parent() != null) {
            return "";
        }
        Map<Integer, String> meanings = new LinkedHashMap<>();
        for (ExitCode code : ExitCode.values()) {
            meanings.put(code.number(), code.meaning());
        }
        return createHeading("%nExit codes:%n") + createTextTable(meanings);
    }

    @Override
    public String footer(Object... parameters) {
        String exitCodes = commandSpec().parent() == null ? "" : " Exit codes: 'millrace help'.";
        return super.footer(parameters)
                + createHeading("%nCommon options, such as --bootstrap: 'millrace help options'.%s%n", exitCodes);
    }
}
