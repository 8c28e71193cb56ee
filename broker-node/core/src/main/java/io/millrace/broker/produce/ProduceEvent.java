package io.millrace.broker.produce;

import io.millrace.broker.metadata.routing.Partitions.Place;
import jdk.jfr.Category;
import jdk.jfr.DataAmount;
import jdk.jfr.Description;
import jdk.jfr.Event;
import jdk.jfr.Label;
import jdk.jfr.Name;
import jdk.jfr.StackTrace;

/**
 * An event of Java Flight Recorder for an appended batch. Use it only during a recording: its first use starts the
 * recorder, which would delay the broker's start.
 */
@Name("millrace.Produce")
@Label("Produce")
@Category("Millrace")
@Description("Time from the arrival of a batch at its leader to its acknowledgement")
@StackTrace(false)
final class ProduceEvent extends Event {
    @Label("Partition")
    String partition = "";

    @Label("Size")
    @DataAmount
    long bytes;

    static ProduceEvent begun() {
        ProduceEvent event = new ProduceEvent();
        event.begin();
        return event;
    }

    void ended(Place of, long size) {
        if (shouldCommit()) {
            partition = of.resource();
            bytes = size;
            commit();
        }
    }
}
