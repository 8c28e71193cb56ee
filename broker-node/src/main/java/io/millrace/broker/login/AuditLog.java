package io.millrace.broker.login;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.access.Audit;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.name.Namespace;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Writes one JSON object for each login, refusal and change. Equal refusals within ten seconds give one line, and at the
 * end a second one with their number. Never contains a secret or a record. Thread safe.
 */
public final class AuditLog implements Audit {
    private static final long QUIET_MILLIS = 10_000;
    private static final int MAX_REMEMBERED = 1_000;

    /** Clients choose the names, also before their login. Legal ones are shorter. */
    private static final int MAX_NAME = 300;

    private final int broker;
    private final InstantSource clock;
    private final Consumer<String> lines;
    private final JsonFactory json = new JsonFactory();

    /** The refusals of the last ten seconds, the oldest first. */
    @GuardedBy("this")
    private final Map<Event, Repeats> recent = new LinkedHashMap<>();

    private record Event(
            String user, String address, String action, Namespace namespace, String resource, String outcome) {
        Event {
            user = cut(user);
            resource = cut(resource);
        }

        private static String cut(String name) {
            if (name.length() <= MAX_NAME) {
                return name;
            }
            return name.substring(0, Character.isLowSurrogate(name.charAt(MAX_NAME)) ? MAX_NAME - 1 : MAX_NAME) + "...";
        }
    }

    private static final class Repeats {
        private final long sinceMillis;
        private int unwritten;

        private Repeats(long sinceMillis) {
            this.sinceMillis = sinceMillis;
        }
    }

    /** @param lines writes a line; any thread calls it */
    public AuditLog(int broker, InstantSource clock, Consumer<String> lines) {
        this.broker = broker;
        this.clock = clock;
        this.lines = lines;
    }

    @Override
    public void decided(Caller caller, Operation operation, Resource resource, boolean isAllowed) {
        write(new Event(
                caller.user(),
                caller.address(),
                operation.name(),
                caller.namespace(),
                resource.path(),
                isAllowed ? "allowed" : "refused"));
    }

    void login(String user, String address, boolean isRight) {
        write(new Event(user, address, "LOGIN", Namespace.DEFAULT, "user/" + user, isRight ? "allowed" : "refused"));
    }

    /** Records a client without a valid login, which is served only until the broker requires one. */
    void missing(String address) {
        write(new Event("", address, "LOGIN", Namespace.DEFAULT, "", "missing"));
    }

    private void write(Event event) {
        if (event.outcome().equals("allowed") || isFirst(event)) {
            lines.accept(line(event, 0));
        }
    }

    /** Returns whether there was no equal refusal in the last ten seconds. Otherwise it is counted. */
    private boolean isFirst(Event event) {
        Map.Entry<Event, Repeats> oldest = null;
        synchronized (this) {
            Repeats known = recent.get(event);
            if (known != null) {
                known.unwritten++;
                return false;
            }
            recent.put(event, new Repeats(clock.millis()));
            if (recent.size() > MAX_REMEMBERED) {
                oldest = recent.entrySet().iterator().next();
                recent.remove(oldest.getKey());
            }
        }
        if (oldest != null) {
            writeRepeats(List.of(oldest));
        }
        return true;
    }

    /** Writes the numbers of refusals whose ten seconds are over. To be called once a second. */
    public void writeRepeats() {
        List<Map.Entry<Event, Repeats>> over = new ArrayList<>();
        synchronized (this) {
            long now = clock.millis();
            for (Map.Entry<Event, Repeats> one : recent.entrySet()) {
                if (one.getValue().sinceMillis <= now - QUIET_MILLIS) {
                    over.add(Map.entry(one.getKey(), one.getValue()));
                }
            }
            for (Map.Entry<Event, Repeats> one : over) {
                recent.remove(one.getKey());
                if (one.getValue().unwritten > 0) {
                    recent.put(one.getKey(), new Repeats(now)); // further refusals give their next line in ten seconds
                }
            }
        }
        writeRepeats(over);
    }

    private void writeRepeats(List<Map.Entry<Event, Repeats>> over) {
        for (Map.Entry<Event, Repeats> one : over) {
            if (one.getValue().unwritten > 0) {
                lines.accept(line(one.getKey(), one.getValue().unwritten));
            }
        }
    }

    /** @param repeats the number of refusals that the line is for; 0: it is for a single event */
    private String line(Event event, int repeats) {
        StringWriter line = new StringWriter();
        try (JsonGenerator out = json.createGenerator(line)) {
            out.writeStartObject();
            out.writeStringField("time", clock.instant().toString());
            out.writeNumberField("broker", broker);
            out.writeStringField("user", event.user());
            out.writeStringField("address", event.address());
            out.writeStringField("action", event.action());
            if (!event.namespace().isDefault()) {
                out.writeStringField("namespace", event.namespace().name());
            }
            out.writeStringField("resource", event.resource());
            out.writeStringField("outcome", event.outcome());
            if (repeats > 0) {
                out.writeNumberField("repeats", repeats);
            }
            out.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // a StringWriter does not throw it
        }
        return line.toString();
    }
}
