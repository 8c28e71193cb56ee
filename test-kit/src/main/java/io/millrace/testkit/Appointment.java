package io.millrace.testkit;

import java.util.Comparator;

/**
 * A scheduled event.
 *
 * @param number distinguishes events of the same time; the lowest number is first
 * @param aheadNanos time between the scheduling and the event
 * @param isOfClient whether a timer of a client has scheduled it
 * @param event must not block
 */
record Appointment(long dueNanos, long number, long aheadNanos, boolean isOfClient, Runnable event) {
    static final Comparator<Appointment> ORDER =
            Comparator.comparingLong(Appointment::dueNanos).thenComparingLong(Appointment::number);
}
