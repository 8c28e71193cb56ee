package io.millrace.storage.file;

import java.nio.file.Path;
import jdk.jfr.Category;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;

/**
 * A JFR event: a file was forced. Use it only while a recording exists. Its first use starts the flight recorder, which
 * delays the start of the broker.
 */
@Name("millrace.Force")
@Label("Fsync")
@Category("Millrace")
@Description("An fsync of a shard's log")
@StackTrace(false)
final class ForceEvent extends Event {
    @Label("File")
    String file = "";

    static ForceEvent begun() {
        ForceEvent event = new ForceEvent();
        event.begin();
        return event;
    }

    void ended(Path of) {
        if (shouldCommit()) {
            file = of.toString();
            commit();
        }
    }
}
