package io.millrace.cli.command;

import java.util.Map;

/** A command whose help lists its many subcommands in sections. */
public interface HelpSections {
    /** Returns the heading of each section after the first, by the name of the subcommand that begins it. */
    Map<String, String> headings();
}
