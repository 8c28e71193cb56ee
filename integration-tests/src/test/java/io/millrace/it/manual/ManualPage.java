package io.millrace.it.manual;

import io.millrace.testing.Checkout;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.util.regex.Pattern;

/** A page of the manual, for tests that run its commands. */
public record ManualPage(String name, String text) {
    private static final Pattern BLOCK = Pattern.compile("```\\w*\n(.*?) *```", Pattern.DOTALL);

    /** @param name a path below {@code docs} */
    public static ManualPage of(String name) {
        try {
            return new ManualPage(name, Files.readString(Checkout.root().resolve("docs/" + name)));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the content of a code block. The first after the heading has the number 1. */
    public String block(String heading, int number) {
        int start = text.indexOf("# " + heading + "\n");
        if (start < 0) {
            throw new AssertionError(name + " has no heading '" + heading + "'");
        }
        return BLOCK.matcher(text.substring(start))
                .results()
                .skip(number - 1)
                .findFirst()
                .orElseThrow(() -> new AssertionError(name + " has no block " + number + " after '" + heading + "'"))
                .group(1);
    }
}
