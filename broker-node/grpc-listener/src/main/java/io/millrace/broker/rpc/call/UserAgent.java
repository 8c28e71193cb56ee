package io.millrace.broker.rpc.call;

import io.grpc.Metadata;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** How a gRPC client introduces itself. Either part may be empty. */
record UserAgent(String program, String library) {
    private static final Metadata.Key<String> HEADER = Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

    /** What gRPC appends to the name of the program. */
    private static final Pattern LIBRARY = Pattern.compile("(?<!\\S)grpc-[\\w+-]+/");

    static UserAgent of(Metadata headers) {
        String text = Objects.requireNonNullElse(headers.get(HEADER), "");
        Matcher library = LIBRARY.matcher(text);
        int start = library.find() ? library.start() : text.length();
        return new UserAgent(text.substring(0, start).strip(), text.substring(start));
    }

    String name() {
        return program.isEmpty() ? library : program;
    }
}
