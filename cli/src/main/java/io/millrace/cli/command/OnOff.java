package io.millrace.cli.command;

/** The value of a switch on the command line. */
public enum OnOff {
    ON,
    OFF
}
